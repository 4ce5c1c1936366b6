# Queries and statements for group replication. Sourced by the hook before a stop and by the membership job.
# shellcheck shell=bash

# Selects the server's state and role, 1 when it can reach a majority of the view, and the number of members in the view. The query uses
# performance_schema only: a new primary delays every other query until it has applied the backlog of the previous one.
# shellcheck disable=SC2034 # the scripts that source this file use it
readonly OWN_STATE="SELECT COALESCE(NULLIF(m.member_state, ''), 'OFFLINE'), COALESCE(NULLIF(m.member_role, ''), '-'),
  (SELECT SUM(member_state <> 'UNREACHABLE') * 2 > COUNT(*) FROM performance_schema.replication_group_members),
  (SELECT COUNT(*) FROM performance_schema.replication_group_members)
  FROM performance_schema.replication_group_members m
  RIGHT JOIN (SELECT 1) one ON m.member_id = @@server_uuid"

# Prints statements with which a server communicates with its group by MySQL's own protocol. That protocol asks for a password and verifies
# the other server. The default, XCOM, accepts every client that can reach its port.
communication_settings() { # OWN-ADDRESS
  cat <<SQL
SET GLOBAL group_replication_communication_stack='MYSQL';
SET GLOBAL group_replication_local_address='$1:3306';
SET GLOBAL group_replication_recovery_ssl_ca='$CERTIFICATES/ca.crt';
SET GLOBAL group_replication_recovery_ssl_verify_server_cert=ON;
SQL
}

# Prints a statement that sets the account with which a server logs in to other members of its group. The server stores it, and accepts a
# new password while it is in its group. Do not name the account in START GROUP_REPLICATION: that one would be used until the group stops,
# and a new password would have no effect.
recovery_account() {
  echo "CHANGE REPLICATION SOURCE TO SOURCE_USER='replication', SOURCE_PASSWORD='$(secret replication-password)'" \
    "FOR CHANNEL 'group_replication_recovery';"
}

# Prints statements that start a group which others can join. The caller has made sure that there is no other group.
begin_group() { # ADDRESS NAME
  cat <<SQL
$(communication_settings "$1")
SET GLOBAL group_replication_group_name='$2';
$(recovery_account)
SET GLOBAL group_replication_bootstrap_group=ON;
START GROUP_REPLICATION;
SET GLOBAL group_replication_bootstrap_group=OFF;
SQL
}

# Prints the state of a member as the member itself sees it, and nothing when it does not answer.
state_at() { # MEMBER
  sql_at "$(address_of "$1")" 2>/dev/null <<<"SELECT COALESCE((SELECT NULLIF(member_state, '')
    FROM performance_schema.replication_group_members WHERE member_id=@@server_uuid), 'OFFLINE')"
}
