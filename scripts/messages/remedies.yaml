# Remedies for the messages that do not have one themselves. docs/messages.md shows them. Prefer a remedy in the message.
#
# for:     the first ten words of each message, with … for each value. test/unit/docs/messages.test.ts prints them.
# remedy:  what to do, in Markdown. Links start from docs/.
# kind:    in place of a remedy, if the text is no problem: announcement, wait, progress, part (of another message) or none (no message).

- remedy: Install [Pulumi's CLI](https://www.pulumi.com/docs/install/), and put it on `PATH`.
  for:
    - "A rehearsal needs Pulumi's CLI on PATH: https://www.pulumi.com/docs/install/"

- remedy:
    The rehearsal has shown that the change breaks something. The database itself was not touched. Correct the change or the query, and
    run `quorum rehearse` again. Preview refuses the change until then, and prints the entry of `allowChanges` that [overrides the
    result](rehearse.md#the-result-decides).
  for:
    - "the query … [fails: … / [gives another answer /"
    - the data differs in … [and … more]
    - … acknowledged writes were lost
    - "the update failed: …"
    - "the copy accepts no writes any more: …"
    - "the data cannot be read any more: …"
    - the rehearsal of … failed … ago on a copy

- remedy:
    The rehearsal has ended without a result, and the database itself was not touched. Correct the cause that the message quotes, and
    run `quorum rehearse` again.
  for:
    - "The copy's client has ended without its result: [… /"
    - "The copy accepts no writes before the change: …."
    - The copy in namespace … was removed.
    - "The copy could not be made: …."
    - There is no result, because the change has not reached
    - "The copy's client fails before the change: …."

- remedy: The rest of the message says why. [Rehearsals](rehearse.md#limits) have a list of what cannot be rehearsed.
  for:
    - "… cannot be rehearsed: …."

- remedy:
    The copy is [closed](rehearse.md#the-copy-is-closed), so a change of only these settings cannot be rehearsed. Apply it without a
    rehearsal.
  for:
    - … would act outside of the copy, so the copy

- remedy:
    Quorum cannot rehearse a change of this cluster. Remove `quorum:rehearse` and `quorum:rehearsalQueries`, and try the change in a
    second stack.
  for:
    - Quorum rehearses changes of MySQL and PostgreSQL, not of …
    - a copy needs all members in one Kubernetes cluster, and
    - the node pools of platform gke have no machines for
    - a copy cannot have disks of the driver gce-disk

- remedy:
    The rehearsal does not cover this query. Give each [query](rehearse.md#your-queries) a fixed answer and a unique order, and run
    `quorum rehearse` again.
  for:
    - "not compared: the answer changes by itself"
    - no query was compared (quorum:rehearsalQueries)
    - the rows of … came in another order
    - … could not be compared, because the answer also changes

- remedy: Run `quorum rehearse` again.
  for:
    - is … old
    - did not run … of quorum:rehearsalQueries
    - That rehearsal ….

- remedy: The next rehearsal tries again. To stop the copy's pods at once, [delete its namespace](rehearse.md#ctrl-c-and-crashes).
  for:
    - "… stays: …"

- remedy: Somebody has deleted the job before its end. Run the command again.
  for:
    - its job was deleted

- remedy: Leave `--console` out. Without it, the command forwards the database's own port.
  for:
    - … has no web console.

- remedy: Connect again. Each new connection goes to the member that accepts writes then. If it fails again, follow `quorum status`.
  for:
    - A connection has failed. …

- remedy: Name another Kubernetes cluster with `--context`, or a namespace with `--namespace`.
  for:
    - Found no cluster in the context ….

- remedy:
    The rest of the message says why. `quorum restart` [is refused](cli.md#restart) while a restart could stop the database. Correct the
    cause, and run it again.
  for:
    - "… is not restarted: …"

- remedy: The session is on a member that may be read-only. `quorum status` says why no member accepts writes.
  for:
    - No member says that it accepts writes. This is ….

- remedy: Correct the cause that the message quotes, and run the command again. If the pod has just ended, `quorum status` says why.
  for:
    - "The client could not run: …"

- remedy: Log in again, or use a login with [the role that the command needs](cli.md).
  for:
    - . Reading needs Kubernetes' role view in that namespace, and
    - "Kubernetes refuses: ……."

- remedy: Write the command as the message shows. `--help` prints the usage of each command.
  for:
    - Arguments for the engine's client go after --.
    - "Usage: quorum backup [cluster], or quorum backup verify [cluster]."

- remedy: Name one of the members that the message lists.
  for:
    - … has no member …. It has ….

- remedy:
    'This explains a "no" of `quorum status`. Follow the remedies after "Needs a person", from the first one. If the answer there is
    "not yet", a restart or a failover is under way: look again in a minute.'
  for:
    - … does not count
    - no … counts (…)
    - … of … …s [counts / count], and writes need
    - Service … does not lead to …
    - no member takes them
    - it accepts no writes now
    - … does not report

- remedy: "`pulumi destroy` runs, or was interrupted. Repeat it, or open the database again with `pulumi up --refresh`."
  for:
    - the database is closed for its removal
    - "the database is closed until the next update: … takes"

- remedy: The first `pulumi up` has not formed the cluster. Wait for it, or run it again.
  for:
    - the cluster is not formed yet
    - it has no members

- remedy: Recreate the object with `pulumi up --refresh`.
  for:
    - Service … is missing
    - it has no StatefulSet

- remedy:
    "Nothing is broken: the configuration has no reserve. To survive the loss of a member, set `quorum:replicas` to 3 or more.
    Asynchronous MySQL [never fails over by itself](engines/mysql.md#asynchronous-replication)."
  for:
    - by design, …
    - it has one …
    - only a person replaces a lost primary
    - writes need all … …s

- remedy: Members on one node are lost together. Add nodes, and set `quorum:spread` to `required`.
  for:
    - … share node …[, whose loss stops writes]

- remedy:
    The member is down or does not answer. That is normal for the time of a restart. Otherwise `quorum status` has the cause and a
    remedy after "Needs a person", and `quorum logs` has the member's log.
  for:
    - "its server does not answer: …"
    - its agent does not report
    - its node is lost
    - it is scaled to 0
    - its server has ended
    - it has no node yet
    - "… does not answer: …"
    - no member answers
    - its node is not live
    - … does not answer
    - Patroni at … does not answer
    - "HTTP … from Patroni at …: …"
    - "its SQL does not answer: …"
    - … runs, and the masters do not list it
    - … answers with status …
    - … does not say its version
    - "does not answer: …"
    - … is down or has not caught up.
    - … has no metric …
    - it says "…"
    - the connection to the server was closed
    - … has not reported its disk

- remedy: Wait for `pulumi up` to end. If it has failed, correct what it names, and run it again.
  for:
    - does not follow … yet

- remedy: To get backups, [turn the add-on `backup` on](backup.md#turn-it-on).
  for:
    - "none: the add-on backup takes them"

- remedy: Export the data with the engine's own tools. [The page on backups](backup.md) says why Quorum cannot.
  for:
    - "none: Quorum cannot back … up"

- remedy:
    The status cannot see the archive of a database that was destroyed. The archive is still in its bucket, and [a new stack can start
    from it](backup.md#a-lost-cluster).
  for:
    - "unknown: an archive outlives its database"

- remedy:
    This should not happen. It is a defect of Quorum, or somebody has changed its pods or run its programs by hand. Run `quorum report`,
    and send the file with a bug report.
  for:
    - "… does not support Kine: the specification was not validated"
    - … imports …, which pods do not have
    - '"…" is not a version'
    - the command has no arguments
    - the … database was not closed
    - "mysqld does not say its version: …"
    - pg_controldata does not print "…"
    - pg_upgrade has given … another name
    - the masters' health check says …
    - yb-admin … has printed no table
    - there is no …, only quorum:index:DatabaseCluster
    - this agent has no such hook
    - an agent seems to run in this pod (…)
    - the environment lacks …
    - the commands are …
    - the program waits for an answer that cannot come
    - … has no valid pid
    - the replicas of node … are not counted
    - the list of nodes is empty
    - the last BSON document is incomplete
    - … has no event at byte …

- remedy: "Pass the argument `kubernetes`, with the result of `openPlatform`: [as a component](library.md#kubernetes)."
  for:
    - needs the argument kubernetes, from openPlatform

- remedy:
    Set `quorum:version` and `quorum:image` back to the version that runs. To get the older version anyway, start a new stack with it,
    from [a backup](backup.md#recipes) of that time or from [a dump](import.md).
  for:
    - the cluster is finalized at … and cannot go back
    - KaiwuDB cannot go back from … to …
    - "MongoDB cannot go back from … to …: the vendor"
    - "MySQL cannot go back from … to …: the data"
    - "PostgreSQL cannot go back from … to …: an older"
    - "… is finalized: its data cannot be read by …."
    - node … (…) runs …, and there is no upgrade

- remedy:
    "If the upgrade was not finalized, going back is possible: allow it with the entry of `allowChanges` that the refusal prints.
    Otherwise set `quorum:version` back."
  for:
    - CockroachDB goes back from … to … only while the

- remedy: Write a release that exists into `quorum:version`, such as 26.2.1.
  for:
    - "is no release: a year has four series, .1 to"

- remedy: Choose another name for the database or the user.
  for:
    - is a database or an account of …'s own
    - is a name that … reserves
    - is a database of MongoDB's own, and its owner administrates
    - is an account that Quorum uses
    - "is a schema of MySQL itself: an account that may"
    - is the beginning of performance_schema, on which the application would
    - is an account of Quorum, which has another password
    - is a database or an account of PostgreSQL's own
    - is an account that Quorum uses, with a password of
    - is a name that PostgreSQL allows for no role
    - is an SQL keyword, which every statement would have to
    - is a database or an account of YugabyteDB's own
    - is a name of YugabyteDB's own roles
    - begins with quorum_, as Quorum's own do
    - is that of an add-on

- remedy:
    The member is catching up, and gets no clients meanwhile. Wait. If the lag does not shrink, follow [the
    runbook](alerts.md#quorumreplicationlag).
  for:
    - some ranges may have too few replicas since the restart
    - it is … s behind
    - is … s behind the primary
    - more than 30 seconds behind
    - is still behind the primary
    - it is more than 16 MB of WAL behind
    - its replay of the WAL is paused or far behind
    - the masters' leader does not list it as alive and

- remedy: Correct the cause that the message quotes, and run `pulumi up` again. It [continues where it stopped](day-2.md#when-an-update-fails).
  for:
    - the client has failed
    - it is unknown whether node … (…) has left (…).
    - … No member was touched.
    - "the upgrade to PostgreSQL … would fail: …. No member"
    - "…: no member was restarted, because the check before a"
    - "the cluster record could not be written in … attempts:"
    - "…: [… does not take this stack's password / …]."
    - … lacks privileges on …
    - the primary refuses it
    - the new server does not start within 120 s
    - "gave up: ……"

- remedy:
    The dump or its load has not succeeded. `SHOW JOBS` in `quorum sql --admin` has CockroachDB's error. Correct it, and repeat `quorum
    backup`, or `pulumi up` for a restore.
  for:
    - the status of CockroachDB's job is [… / unknown]

- remedy: The other members have no place for the data of those that leave. Set `quorum:replicas` back, and run `pulumi up`.
  for:
    - "… nodes would stay, and every range has … replicas:"
    - "… cannot leave: …. Nothing was removed."
    - fewer than 3 tservers would stay, and each tablet has

- remedy: Raise `quorum:resources.memory`, or `quorum:storage.size` if the message names that key.
  for:
    - MongoDB needs at least 1Gi
    - MongoDB needs at least 4Gi, because its journal and oplog
    - MySQL needs at least …

- remedy:
    The member's server has not joined the replica set. A new member gets there when `pulumi up` adds it. If the state stays, read
    `quorum logs`, and see [MongoDB's recipes](engines/mongodb.md#recipes).
  for:
    - it does not find itself in the replica set on
    - it is in no replica set
    - it cannot catch up
    - its state is [… / STARTUP2]
    - is not PRIMARY or SECONDARY

- remedy: Run the member on a node whose processor has AVX, or is ARMv8.2-A or newer. `quorum:pod.nodeSelector` chooses the nodes.
  for:
    - "the processor of this machine …, which MongoDB needs: mongod"
    - has no AVX
    - is older than ARMv8.2-A

- remedy:
    The members changed or lagged during the copy. When `quorum status` shows that all members are ready, repeat `quorum backup`. If the
    copy was for a new cluster, repeat `pulumi up`.
  for:
    - no majority of the members has confirmed the writes of
    - the replica set has changed, or has elected a primary,
    - a failover has taken writes of the copy back
    - no member that answers has caught up
    - the copy lacks writes that the member had before it
    - the member follows no primary
    - too few replicas confirm the primary's writes

- remedy:
    The base backup cannot be used, because the archive did not get the log after it. Correct what `quorum status` says about the
    archive, and repeat `quorum backup`.
  for:
    - the base backup is stored, but the archive's log does

- remedy:
    The new cluster's configuration must fit the backup. Set `quorum:version` and the other keys that the message names to those of the
    original, and run `pulumi up` again. Upgrade afterwards.
  for:
    - the data and the oplog of MongoDB … need a
    - the data and the logs of MySQL … need a
    - PostgreSQL … cannot read the data of PostgreSQL …
    - dump … is of another release series
    - it needs quorum:settings.… …
    - … does not fit; …

- remedy:
    The server that opens the backup has ended. Correct the cause that the message quotes. Without one, raise `quorum:resources.memory`.
    Then repeat the command.
  for:
    - mongod has ended without an answer
    - "mongod has failed: [… / it has left no message,"

- remedy:
    "The archive has a gap: times within it cannot be restored. A new base backup starts by itself, and new writes are safe when it has
    ended. `quorum status` shows the recovery window. If the store was away, [correct that](backup.md#how-it-works)."
  for:
    - a failover has lost writes that the archive has. They
    - the primary's oplog no longer has entries that were not
    - the primary no longer has binary logs that were not
    - the primary has removed WAL that was not archived yet
    - a major upgrade has begun a new WAL
    - the database was upgraded, and a server of … could
    - "GAP in the log: …. The log begins again, and"
    - Last gap

- remedy:
    The restored data is damaged, or the log cannot be applied to it. Take a new base backup with `quorum backup`, and check it with
    `quorum backup verify`. If the same table fails again, check it in the database itself. For a restore, choose an earlier
    `quorum:origin.time`, or a time after the next base backup.
  for:
    - "collection ….… is damaged: …"
    - the replay has ended at … of the oplog, and
    - the base backup ends at another position than its manifest
    - "table … is damaged: …"
    - "the log cannot be replayed: …"
    - "the applier has stopped: …"
    - the WAL is damaged at …, before its end at
    - …. If a write in the log is the cause,

- remedy:
    This is a note, and the restore or verification goes on. Check the named objects in [the restored
    cluster](backup.md#what-a-restored-cluster-has) before applications use it.
  for:
    - a restored cluster deletes the expired documents of these collections
    - a verification cannot check these collections, because their names are
    - scheduled events run as soon as a restored cluster starts,
    - "NOTE: an ALTER TABLE at … may have numbered rows"
    - "the library … is not loaded: only plain names are"
    - "database … cannot be read: …"
    - subscriptions are disabled, because the original may still use their

- remedy:
    The cluster has no primary at the moment, or a new one. After a failover the program continues by itself. If the message stays,
    follow `quorum status`.
  for:
    - no member is primary
    - … is not primary
    - the cluster has no primary
    - the database has no primary
    - the primary has changed
    - a former primary still answers
    - the masters have no leader
    - the masters have no universe
    - … is not online in the group

- remedy: Remove the setting from `quorum:settings`. The engine's page says which settings are accepted.
  for:
    - "is Quorum's to set: its guarantees, or the start of"
    - "changes where the data is on the disk: no member"
    - can lose acknowledged writes, and is for MongoDB's own tests
    - "is for data that is lost already: members would go"
    - "is Quorum's to set: quorum:logicalDecoding makes it logical"
    - "is Quorum's to set: durability, encryption or the start of"

- remedy: Correct the setting in `quorum:settings`, or remove it. Then run `pulumi up` again.
  for:
    - "cannot be written into MySQL's option file: it has a"
    - unknown variable '…'
    - "'…' would be … and not …"

- remedy: Lower the settings that take shared memory, or raise `quorum:resources.memory`. Then run `pulumi up` again.
  for:
    - they take … MB of shared memory, and a member

- remedy:
    "The command has changed nothing. `copy-anew` needs a primary that runs, and `keep-data` needs an earlier `copy-anew`: [MySQL's
    recipes](engines/mysql.md#recipes)."
  for:
    - the primary ([… / none]) does not answer, or has
    - … has no request for a new copy, and no

- remedy:
    "[Give the disk room](disks.md#when-a-disk-is-full): raise `quorum:storage.size` or `quorum:storage.maxSize`, and run `pulumi up`.
    Or delete data."
  for:
    - "the disk of … is full: writes are refused until"
    - "the disk of … is full: it hands over to"
    - the disk of … is full, and no other member
    - its disk is full
    - its disk is full, and it cannot hand over
    - "the disk of … is full: … of … MiB"
    - the disk of … is full
    - "the server of … is restarted: its disk accepts no"

- remedy:
    The member repairs itself by a new copy of the primary's data. Wait until `quorum status` shows it as ready. If it happens again and
    again, `quorum logs` has the cause.
  for:
    - lacks transactions that are no longer in the logs of
    - has failed twice at transaction …
    - has data of another history with the same timeline number
    - has not followed … for … s
    - it could not follow the leader, and is copied again

- remedy:
    The member has left its group, or is restarted, and joins again by itself. If it does not, check the network between the members,
    and see [when it breaks](engines/mysql.md#when-it-breaks).
  for:
    - it could not reach a majority of its group
    - the others have gone on without it
    - is alone in its group; the others answer and are
    - "… was alone although every other member answers: it ends"
    - "not online in the group: …"
    - "mysqld is killed and started again: …"

- remedy: The agent tries again by itself. If the message stays, correct the cause that it quotes. `quorum status` says whether a person is needed.
  for:
    - no longer leads
    - the record that allows it is too old
    - "could not look for locks: …"
    - "could not …: …"
    - "the write address cannot be checked: …"
    - "hooks are answered up to 2 s late: …"
    - "the hook … has failed: …"
    - "… could not give back its turn to stop: …"
    - "… could not start the group: …"
    - "the group refuses …: …"
    - "the database is not closed yet: …"
    - "clients keep … from closing, and are disconnected: …"

- remedy:
    No replica could take over, so writes wait while the primary restarts. Before the next restart, end the lock or the XA transaction,
    or [finish the import](import.md#mysql).
  for:
    - the channel … imports data, and would not move
    - … holds locks on …
    - XA transactions are open or prepared (XA RECOVER)

- remedy:
    Replication has stopped on this member. `quorum status` has the error and a remedy. See also [when it
    breaks](engines/mysql.md#when-it-breaks).
  for:
    - replication is not applying
    - no connection to the primary

- remedy:
    The follower connects again by itself, and a failed `pulumi up` can be repeated. If the message stays, check that the old server
    runs, and that the pods reach it.
  for:
    - its channel has not connected yet
    - a server has no answer after … s
    - a server has closed the connection
    - "not followed: …"
    - "[no cleanup / not followed]: …"

- remedy: Check the host, the login in the Secret, and [the mode of TLS](migrate.md#tls-to-the-old-server). Then run `pulumi up` again.
  for:
    - "no login to …: …[. …]"

- remedy: Let the old server ask for SCRAM, or set `quorum:origin.server.tls` to `verify`.
  for:
    - the server asks for the password in clear text, which

- remedy:
    Correct the cause that the message quotes, usually on the old server. Then run `pulumi up` again.
    [Migrations](migrate.md#what-comes-along) have a list of what is refused.
  for:
    - "table … cannot be copied: …"
    - nothing was copied from …, because …

- remedy:
    The two sides of the migration differ, and that refuses the cutover. [Correct the difference](migrate.md#a-difference), and run
    `pulumi up` again.
  for:
    - table …, column …
    - table …, index …
    - setting quorum:settings.…
    - "event …: state"
    - enabled before the cutover
    - "role …: membership in …"
    - "[role …:] setting … [of the database / of all"
    - exists only on the old server
    - exists only in the new cluster
    - is "…" on the old server, and "…" in the
    - table … has other values in at least … of
    - table … has … rows on the old server, and
    - '…[. Also: …[; and … more]. … [(docs/migrate.md, "A difference")]]'
    - the last comparison, … ago, [found no difference in the

- remedy:
    Somebody could still write during the cutover, so it was refused, and the old database is open again. Stop that client, and run
    `pulumi up` again.
  for:
    - "[the old server / the new cluster] has …"
    - "[the old server / the new cluster] was opened again"
    - the transactions …, which its log lacks
    - a write to table …
    - the statement … ...
    - … does not refuse a new login to the closed

- remedy:
    "This is a note of the migration, and it refuses nothing. Check before the cutover whether your applications depend on it: [what
    comes along](migrate.md#what-comes-along)."
  for:
    - have roles that stay behind, and get those roles' rights
    - the views, triggers, routines and events of … run as
    - "row-level security is forced on … from the cutover on:"
    - text is copied and compared as UTF-8, so a character
    - the generated columns of … are computed again, and their
    - "… belong to extensions: they have what pg_dump copies of"
    - … is called [migrated_… / …]
    - no copied role is a superuser here, may replicate, or
    - the user … is new, and has the rights of

- remedy:
    The old server's schema has changed during the migration. [Make the same change in the new cluster](migrate.md#schema-changes). If
    an update has failed, run it again.
  for:
    - the subscription stops at an error, which the log of
    - "the partitions … could not be created or dropped: do"
    - "… are not replicated yet: the rows of a table"
    - a setting of the database or of a role has
    - it has another owner now
    - … or its schema was changed just as its copy

- remedy: "[Drop the slot](migrate.md#give-up) on the old server. It keeps WAL there, and can fill the disk."
  for:
    - "the replication slot … may be left on …: …"

- remedy:
    The follower still has to remove its replication slot or publication from the old server. Correct the cause that the message quotes,
    or [drop them by hand](migrate.md#give-up).
  for:
    - "…[. The old server is not cleaned up yet: …]"

- remedy:
    Correct the cause that the message quotes. The follower continues by itself. If a cutover was interrupted and the old database is
    still closed, open it with the statement in the message.
  for:
    - "… has not been followed for …: …. A cutover"

- remedy:
    There was no cutover, and applications can go on with the old server. Correct the cause, if the message quotes one, and run `pulumi
    up` again.
  for:
    - the update that asked for it has ended
    - "no cutover: …"

- remedy: Compare both sides yourself before you delete the old server. Then remove `quorum:origin`.
  for:
    - the cluster does not follow …, and the record of

- remedy: Add the keys that the message names to the Secret, and run `pulumi up` again.
  for:
    - Secret …/… needs …
    - Secret …/… needs the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY

- remedy:
    "Check that the name and the network lead to the member itself: a server that is not verified gets no password. If somebody has
    changed its `pg_hba.conf`, take that back."
  for:
    - … asks for the password in a way that does
    - … has not proved that it knows the password

- remedy:
    "If another member leads, empty this member's data directory and delete its pod, so that it is copied again. Otherwise take a
    snapshot of its disk first: [limits](limits.md)."
  for:
    - "its data is damaged: PG_VERSION is empty or missing"

- remedy: Set `quorum:image` back to an image that has the version of the data, and run `pulumi up`.
  for:
    - needs PostgreSQL …, and the image has [… / none]

- remedy: The member starts, or follows no primary. [When it breaks](engines/postgresql.md#when-it-breaks) explains each state.
  for:
    - its server is in the state "…"
    - it follows no primary
    - neither leads nor follows the primary closely

- remedy:
    The upgrade has stopped, and [every member starts its old version again](upgrades.md#if-it-fails). Correct the cause, and wait until
    `quorum status` shows all members as ready. Then run `pulumi up` again, or set `quorum:version` back.
  for:
    - the upgrade has ended
    - a newer update asks for PostgreSQL …
    - "PostgreSQL … does not start: …"
    - its old data lacks the file …
    - the agent of … was restarted
    - programs of an upgrade may still run, so its container
    - … was restarted
    - the server of … was restarted
    - "the upgrade does not go on: […:] …"
    - the archive lacks WAL that the upgrade would remove. quorum
    - it does not lead any more
    - … does not follow it closely
    - its server has not stopped cleanly
    - it has not replayed the primary's last checkpoint
    - its server is "…" at …, and the primary ended
    - "away or behind: …"
    - … gave no sign of life for 30 s

- remedy:
    "The upgrade would have given these roles more rights, so it was not made. An owner of a database may have planted code for it:
    [security](../SECURITY.md#what-it-does-not-protect). Find that code before you try again."
  for:
    - "roles have new rights: …"

- remedy: "Run that statement as the role that has granted the right: `quorum sql --admin`, and `SET ROLE`. Then run `pulumi up` again."
  for:
    - only the role that has granted it can run …

- remedy: "Bring the member back: `quorum status` says how. Then run `pulumi up` again."
  for:
    - … does not answer, and gets its slots when it
    - "the masters' leader is away: a restart would take another"
    - "… is away: a restart would take another member away,"

- remedy: Set `quorum:durability` to `quorum`.
  for:
    - "Kine needs quorum: with async a failover may lose writes,"

- remedy:
    "Quorum's [admission policy](architecture.md#rights) has refused a request of one of the database's own pods. If you made the
    request with such a service account, use your own login. Otherwise a pod does what it should not: find out who controls it."
  for:
    - a member may change only the label role and the
    - a member may create only Patroni's ConfigMaps
    - of a claim, only the size may change
    - a claim may only grow, and only up to storage.maxSize
    - of the members' reports, only the data may change
    - of the cluster record, only annotations and the address may
    - no Service uses this cluster record, so it takes no
    - only jobs, and not members, may change which members belong
    - only pods, claims and StatefulSets of members of … may

- remedy: Upgrade all members first, with `quorum:version`. Then set `quorum:finalizeUpgrade` in an update of its own.
  for:
    - … runs …, and only what every member runs can
    - "node … (…) runs [… / an unknown version]: the"

- remedy:
    Set `quorum:zones` back to the value with which the masters were created. If a master was added by hand, remove
    it with `yb-admin`.
  for:
    - master … is not in the plan, and masters cannot

- remedy: "Check `quorum:kubeconfig` and `quorum:context`, the login, and that Kubernetes answers: `kubectl version` must reach the server with them. Then run the command again."
  for:
    - this process has no kubeconfig
    - "…: the running database could not be read from Kubernetes"
    - the kubeconfig has no [context "…" / current context]
    - the login failed without a message
    - "request to … failed, reason: …"
    - a kubeconfig is not known yet
    - HTTP status … for … …
    - there is no such file, or it is no kubeconfig
    - the kubeconfig has no [such / current] context; its contexts
    - no answer within 30 s

- remedy:
    Another stack has this database. Follow the rest of the message. If that stack's state is lost, see [when Pulumi's state is
    lost](day-2.md#when-pulumis-state-is-lost).
  for:
    - "…: … in namespace … is locked by [stack …"

- remedy:
    "Give the namespace's resource the option `retainOnDelete` or `protect`, and follow the rest of the message: [as a
    component](library.md#pulumis-options)."
  for:
    - "…: if Pulumi deletes or replaces namespace …, ALL DATA"
    - "…: resource … …. If Pulumi deletes namespace …, ALL"

- remedy:
    "Each zone of `quorum:zones` needs an entry in `quorum:clusters`, with `server` and a kubeconfig or context. Other entries are
    refused: [a cluster for each zone](cluster-per-zone.md)."
  for:
    - the URL by which pods of the other clusters reach
    - "zone … needs its Kubernetes cluster: server, and a kubeconfig"
    - is no zone of quorum:zones (…)

- remedy: Remove the key, or choose the layout, platform, driver or endpoint that it belongs to.
  for:
    - belongs to layout cluster-per-zone on platform existing
    - belongs to platform …
    - belongs to driver …
    - belongs to layout cluster-per-zone
    - "belong to the endpoints public and private: with dns, IAM"
    - is for hyperdisks only, and the disks are …, whose
    - "is for a single member: several members have copies of"

- remedy: Run `pulumi up`. It takes the member back if the configuration has it, and removes it otherwise.
  for:
    - "was retired: its data is out of date, and it"
    - "is not in the plan of the newest update: it"

- remedy: To take the data over, set `quorum:adopt` to `true`, and run `pulumi up`. If the data is not wanted, empty the disk.
  for:
    - holds data of cluster …, of an earlier stack, and

- remedy:
    "An object of the archive is lost or changed: [a damaged archive](backup.md#a-damaged-archive). Find what changes the bucket, such
    as a lifecycle rule. If the bucket keeps versions, restore the object. A new base backup starts by itself, and a restore can choose
    another `quorum:origin.time`."
  for:
    - "base/…/data.tar.gz cannot be unpacked: …"
    - does not match its checksum
    - is missing or empty
    - … ends too early
    - it names the file …
    - it is empty
    - "DAMAGE in the archive: …"
    - does not continue [base backup … / the piece before
    - "the archive is damaged: …"
    - was changed, or has another key
    - is missing
    - has … bytes in place of …
    - is missing[, and so are the pieces up to number

- remedy: Somebody has put an object into [the encrypted archive](backup.md#encryption). Find out who, and delete the object.
  for:
    - was not written with the archive's key, and is never

- remedy:
    Check that the store answers, that its keys allow listing, reading, writing and deleting, and that nothing else deletes objects
    below the prefix. The receiver continues by itself. Repeat a command that has failed.
  for:
    - the store has accepted …, and does not list it
    - "… cannot be used: …"
    - "expired objects stay: …"

- remedy: "`quorum status` has an alarm with a remedy if this lasts. Correct the cause that the message quotes; the program continues by itself."
  for:
    - "no status: …"
    - "no metrics: …"
    - "the log is not archived: …"
    - the primary's log does not arrive

- remedy:
    This engine has only [dumps](backup.md#dumps), so a restore loses the writes since the last one. To lose fewer, set a shorter
    `quorum:backup.schedule`.
  for:
    - "cannot be restored: this engine's log is not archived"

- remedy: The database was upgraded, or has no backup yet. Take one with `quorum backup`, and repeat `quorum backup verify`.
  for:
    - the archive has no dump of this release series
    - the archive has no base backup of this release

- remedy:
    Your query has found the restored data wrong. Correct `quorum:backup.verify.query` if it does not hold for every time of the
    recovery window. Then repeat `quorum backup verify`.
  for:
    - quorum:backup.verify.query answers [… / nothing]

- remedy:
    "`kubectl describe pvc MEMBER` says why the disk has not grown. Correct that, or raise `quorum:storage.size`. Then run `pulumi up`
    again."
  for:
    - Kubernetes has not grown it within 600 s
    - "the disk of … keeps its size: …"

- remedy: Quorum does not encrypt this archive. To change that, see [encryption](backup.md#encryption).
  for:
    - none by Quorum

- remedy:
    "Put the archive's own key into the store's Secret, or begin a new archive with another `quorum:backup.store.prefix`:
    [encryption](backup.md#encryption)."
  for:
    - … …. An archive keeps its key. Backups with another

- remedy:
    A program in the pod has failed, hung or was killed. `quorum logs` has its output, and `kubectl describe pod` shows a lack of memory
    or an image that cannot be pulled. Correct that, and repeat the command.
  for:
    - rclone was killed
    - tar was killed
    - the container with the database's programs does not start
    - … has no answer after … s
    - … ended with its container
    - … ended with status …

- remedy:
    A server has not answered in time. Quorum's programs try again by themselves. If the message stays, follow `quorum status`, and
    check the network between the pods.
  for:
    - no answer within … s

- remedy: "Nothing needs to be done: the job of the newer update does the work. If that update has failed too, run `pulumi up` again."
  for:
    - a newer update has made another plan, and this job

- remedy: "Nothing needs to be done: a newer pod of the follower does the work."
  for:
    - "FAILED: another follower has taken over."

- remedy: "[Restore the Secret](day-2.md#when-the-secret-with-the-passwords-is-gone) before any member restarts."
  for:
    - "…: Secret … is gone, and no member can start"

- remedy:
    Somebody has removed a key from the Secret. [Restore the Secret](day-2.md#when-the-secret-with-the-passwords-is-gone), and run
    `pulumi up` again.
  for:
    - Secret … lacks a password

- remedy:
    "A pod's request to Kubernetes has failed, and the pod tries again. If the API server answers and the message stays, an object or a
    right is missing: `pulumi up --refresh` recreates it."
  for:
    - HTTP … for …
    - … in namespace …
    - the API server does not answer
    - HTTP … is no answer of an API server

- remedy:
    "Read the log of the pod's container `agent`. Kubernetes restarts an agent that has ended: [when an agent dies or
    hangs](architecture.md#when-an-agent-dies-or-hangs)."
  for:
    - "the agent does not answer: …"

- remedy:
    The job has found a link or a special file among the data, and does not follow it. Remove that file from the member's data
    directory, and repeat the command. If you did not put it there, somebody may control the server or the archive.
  for:
    - the path … has a link
    - … is a link
    - … is not a [regular file / pipe]
    - …/… is a link or a special file

- remedy: Raise `quorum:pod.cpuLimit`, or remove it.
  for:
    - is less than … …

- remedy: Check `quorum:clusterDomain`, or choose a shorter `quorum:name` or `quorum:namespace`.
  for:
    - "is too long: the address … would have … characters,"

- remedy: Set `quorum:replicas` to a number within that limit.
  for:
    - … needs at least … members
    - …'s members vote, and it accepts at most … of

- remedy: Write one of the values that the message names, or remove the key.
  for:
    - is not a member; the members are …
    - … has …
    - … is not … …
    - … has only …
    - is of family …, whose disks Quorum does not know;
    - machines of type … attach … only
    - on platform gke, driver dynamic takes a class that Quorum

- remedy: "Remove the key: this engine does not have it."
  for:
    - … leaves no choice here
    - … needs no privileges
    - … has no databases for time series
    - only PostgreSQL needs it, not …
    - … takes no licence
    - … takes no settings from Quorum
    - …'s passwords are changed by hand, as its page in
    - an upgrade of … is one step

- remedy: Upgrade first, with `quorum:version`. Then set `quorum:finalizeUpgrade` to the series that runs.
  for:
    - is newer than quorum:version …, whose series is …

- remedy: Give each Service an address of its own, from the network of its load balancer.
  for:
    - is the address of … too
    - is not in the subnetwork of the internal load balancers
    - is an address that no load balancer can have

- remedy:
    Set the key back to its previous value. To get the new value, create a second cluster in a stack of its own, and [move the
    data](import.md).
  for:
    - members know one another by these names, which are in
    - Kubernetes may be newer already than … offers, and does
    - the members' disks are …, and machines of family …
    - a disk cannot shrink.
    - "cannot change in a running cluster: existing disks stay as"

- remedy:
    Set the key back to its previous value. If the job's log says that it has refused, allow the change with the entry of `allowChanges`
    that the refusal prints.
  for:
    - "cannot be taken back: the features of … are switched"
    - cannot be taken back if the job has done it.

- remedy: Correct the schedule. It has five fields as in a CronJob, such as `17 2 * * *`.
  for:
    - has a value that its field does not take, or

- remedy: Take the add-on out of `quorum:addons`, or remove `quorum:origin`. KaiwuDB has only [an export by hand](backup.md#kaiwudb).
  for:
    - "is not available for …: its export is incomplete, and"

- remedy: Take the add-on out of `quorum:addons`, or choose one of the engines that the message names.
  for:
    - … cannot carry Kine, which needs …
    - … has no pooler, which needs …

- remedy:
    Take the change back. If you mean it, [allow it](changes.md#to-allow-a-refused-change) with the entry of `allowChanges` that the
    refusal prints.
  for:
    - "allowed by quorum:allowChanges: [this update / [quorum:… […] / quorum:…"
    - the next [dump / base backup] deletes everything in the
    - … is a pre-release, and a release may not be
    - "… is another image than …: it is unknown whether"
    - "… of … members would leave at once (…): fewer"

- remedy: "The owner of the Secret runs the command in the message: [Secrets of other namespaces](secrets.md). Then run `pulumi up` again."
  for:
    - Secret … does not let namespace … read it. Its
    - Secret … does not exist. When it does, its owner

- remedy: Remove the second entry.
  for:
    - names … twice
    - names a change twice
    - names an add-on twice
    - "names … twice: two members would share a machine"

- remedy:
    "Make `quorum:zones` fit `quorum:layout`: one zone for `single-zone`, and two or more for the others. On Google Cloud, all zones
    must be in one region."
  for:
    - layout single-zone takes exactly one zone
    - layout multi-zone takes at least two zones
    - layout cluster-per-zone takes at least two zones
    - "it is required (a list): [platform gke makes nodes in"
    - "are of several regions (…): one Kubernetes cluster, its network"

- remedy: Remove the key `quorum:createNamespace`.
  for:
    - a new Kubernetes cluster has no namespace of yours
    - privileged members need a namespace that allows them, and everyone

- remedy: The total leaves this item out. To count it, [set its price](gke.md#costs) in `quorum:prices`.
  for:
    - no price
    - "…: …. quorum:prices.….usd sets it."
    - the price list has no machine type …
    - the price list has no … in [… / no
    - the price list has none in [… / no region]

- remedy: Set the key that the message names. [The list of keys](configuration.md) has an example for each.
  for:
    - platform gke needs the project that it makes everything in,
    - platform gke needs the machine type of the members' nodes,
    - it is required, one of …
    - it is required (…)
    - "quorum:… is missing: …"
    - it says where the archive is, with the keys of
    - an existing network and its subnetwork are named together, or
    - needs one of …

- remedy: "Change the disk's size or type as the message says: [disks on Google Cloud](gke.md#disks-passwords-addresses)."
  for:
    - Google's disks have whole Gi
    - a … has at least …Gi
    - machines of type … attach no regional disks

- remedy: Choose ranges in `quorum:gke.ranges` that do not overlap.
  for:
    - overlaps gke.ranges.… …
    - each zone's cluster has a range of this size, in

- remedy: Add days or hours to `quorum:gke.window`.
  for:
    - Google requires 48 h in any 32 days, in blocks

- remedy: Do not rely on it in production before [`make verify`](verify.md) has passed on your cluster.
  for:
    - "support for … is experimental: Quorum's tests have run only"

- remedy: The new stack must fit the data that it adopts. Set the key back to the earlier stack's value, and change it after the adoption.
  for:
    - "an earlier stack kept the data: …"

- remedy: Correct the refusal that the same update has printed before, and run `pulumi up` again.
  for:
    - "…: a change was refused, so this update deletes nothing."

- remedy: Remove [the option](library.md#pulumis-options) from the component.
  for:
    - "…: the option … is refused: …."

- remedy: "To verify the old server, set `quorum:origin.server.tls` to `verify`: [TLS to the old server](migrate.md#tls-to-the-old-server)."
  for:
    - every server with a certificate of that CA is taken
    - whoever answers at that host is taken for the old
    - nothing is encrypted. An attacker on the network can read
    - with quorum:origin.server.tls …, ….

- remedy: If the data matters, do not run this update. Start a new stack from [a backup](backup.md#a-lost-cluster).
  for:
    - the members and their claims were deleted, and the data

- remedy: Ask an administrator for [the Role](namespace.md#a-login-for-one-namespace), or use another login.
  for:
    - "this login may not make … in namespace …: docs/namespace.md"

- remedy: Upgrade Kubernetes, on the control plane and on every node.
  for:
    - "Kubernetes … is too old: Quorum needs 1.29 or newer,"

- remedy: For each zone, `quorum:storage.nodes` needs one node for each member. Write the nodes as their label `kubernetes.io/hostname` has them.
  for:
    - "[… is in [no zone / zone …] / [there"
    - driver local needs, for each zone, the nodes whose disks
    - driver local needs the nodes of zone … too
    - … members are planned for this zone, each on a

- remedy:
    "Add nodes, or ask for less: `quorum:replicas`, `quorum:resources` or `quorum:spread`. If an autoscaler adds nodes, use the entry of
    `allowChanges` that the refusal prints."
  for:
    - … members need … nodes [in zone …], and there
    - no node has room for …, which [asks / ask]

- remedy:
    Use Kubernetes 1.30 or newer and a login that may create admission policies, or remove `quorum:storage.maxSize`.
    [Disks](disks.md#limits) have a third way.
  for:
    - only an admission policy holds a member to this limit.

- remedy: Install the storage driver, or name another class in `quorum:storage.className`.
  for:
    - the disks of StorageClass … are made by the storage

- remedy: Delete the disk with the command in the message, when you no longer need its data.
  for:
    - "its disk stays (quorum:storage.onDelete keep) and still costs money: gcloud"

- remedy: Set `quorum:storage.size` back, and make room on the node's own disk.
  for:
    - "Kubernetes cannot grow a local volume: its size is that"

- remedy:
    "Correct the cause that the message quotes: add a node, raise the quota, or correct the image or `quorum:pod.imagePullSecrets`. The
    update waits meanwhile. After a change of the configuration, run `pulumi up` again."
  for:
    - "no node takes the job's pod: …"
    - the job's pod cannot pull image …
    - Kubernetes …. The update waits until this is corrected.
    - "creates no pod for …: …"
    - "cannot pull image … for …: …"

- remedy: Remove this entry.
  for:
    - is set by Quorum itself, to tell Pulumi what to
    - is set by Quorum itself, from zones and disks
    - has a key __proto__, which is not allowed

- remedy: The member stops all the same, so writes may wait for a failover. Afterwards `quorum status` says whether a person is needed.
  for:
    - "… cannot hand over to …: …"
    - "… does not step down: …"
    - not every member has all transactions, and … cannot wait
    - … stops without a handover
    - "no checkpoint before the stop: …"
    - "Patroni cannot be paused, so another member may take over:"
    - "before its stop: …"
    - "… stops without closing the database for writes: …"

- remedy: Give the toleration a `key`, or the `operator` `Exists`.
  for:
    - needs a key, or operator "Exists" to tolerate every taint

- remedy: Remove the key with `pulumi config rm`, or correct its name. [The list of keys](configuration.md) has all of them.
  for:
    - there is no such key. …
    - "is one key with a dot in its name: …"
    - there is no such key; known are …
    - there is no such key. docs/configuration.md lists all of them

- remedy:
    These sentences follow "there is no such key" for a key of another tool. Remove that key, and use the one that the sentence names,
    if there is one.
  for:
    - 'Backups are an add-on: quorum:addons ["backup"], with quorum:backup.store (docs/backup.md)'
    - 'Metrics and alerts are an add-on: quorum:addons ["monitoring"] (docs/monitoring.md)'
    - "TLS is always on, with certificates that Quorum makes: docs/tls.md"
    - Quorum creates the passwords. The outputs binding and connection have
    - The application's user has the name of its database (quorum:database).
    - Quorum spreads the members over quorum:zones and nodes. quorum:spread says
    - CPU and memory of a member are quorum:resources.cpu and quorum:resources.memory
    - "quorum:access.clients.type lets in clients from outside of Kubernetes: docs/access.md"
    - "It follows from the number of members: with quorum:replicas 3,"
    - All members hold the data, and quorum:replicas counts all of
    - quorum:durability says whether a write waits for a majority of
    - "No proxy is needed: the Service for writes follows the"
    - A new database is empty, unless quorum:origin names an archive,
    - Each member has one disk, which quorum:storage describes
    - Members run as a fixed user that is not root
    - Quorum sets these values for each engine, and restarts members
    - "There always is a disruption budget: quorum:maxUnavailable says how many"
    - A database changes only when you run pulumi up
    - "The StorageClass decides whether disks are encrypted: quorum:storage.className. On platform"
    - The data stays when the stack is destroyed, unless quorum:storage.onDelete
    - "Each engine has its own port: the output endpoints shows"
    - "A specification is not a Kubernetes manifest: docs/configuration.md lists its"
    - Kubernetes is chosen by kubeconfig and context in a stack's

- remedy: Each line below this one has a key, its value and the reason. Correct all of them, and run the command again.
  for:
    - … has [1 problem / … problems]; nothing was changed.

- remedy: Pass plain data without a reference to itself.
  for:
    - contains itself

- remedy: Write a number with a unit, such as `512Mi`, `10Gi` or `500m`.
  for:
    - '"…" is not a Kubernetes quantity such as 512Mi, 10Gi'

- remedy: Choose another `quorum:namespace`.
  for:
    - "belongs to Kubernetes itself: Quorum makes a namespace of its"

- remedy: "Find out why these users cannot log in: the job's log has the server's answer. Correct that, and run `pulumi up` again."
  for:
    - "THESE CANNOT LOG IN, although their passwords were set: […"

- remedy: "Give the new `ca.crt` to every client that has a copy of it: [TLS](tls.md#expiry)."
  for:
    - clients that have a copy of ca.crt need the new

- remedy: Follow [the recipe](engines/yugabytedb.md#a-master-that-lost-its-disk).
  for:
    - "… has lost its disk: it creates no new universe,"

- remedy: Restart each member with `quorum restart MEMBER`, the masters first.
  for:
    - some of the promoted flags work only after a restart

- remedy:
    "Bring the members back that have the data. After `copy-anew`, run `keep-data` on the last primary: [when it
    breaks](engines/mysql.md#when-it-breaks)."
  for:
    - "its disk is empty and no other member is online:"

- remedy: The event does not run on the new primary. Its definer can run `ALTER EVENT ... ENABLE`.
  for:
    - "event … stays disabled: …"
    - "event … stays disabled: its name or definer is not"
    - "event … stays disabled: its name is not ASCII. Its"

- remedy: Bring a lost member back with its disk. [Who leads](engines/postgresql.md#who-leads) says what to do if none can come back.
  for:
    - "… is not promoted: members that are away or ahead"

- remedy: Unlock the member with `db.fsyncUnlock()`, or bring it back.
  for:
    - "… cannot lead: it is locked (db.fsyncUnlock() ends that), or"

- remedy: Restart all members at once with the command in the message, and give the clients the new `ca.crt`.
  for:
    - the CA is a new one. Members that run already

- remedy: Follow the runbook [QuorumNotWritable](alerts.md#quorumnotwritable).
  for:
    - no member accepts writes

- remedy: Follow the runbook [QuorumMetricsAbsent](alerts.md#quorummetricsabsent).
  for:
    - no member answers Prometheus, so all of them may be

- remedy: Follow the runbook [QuorumMemberDown](alerts.md#quorummemberdown).
  for:
    - MEMBER is not ready

- remedy: Follow the runbook [QuorumNextLossStopsWrites](alerts.md#quorumnextlossstopswrites).
  for:
    - MEMBER takes no part, and writes need all of the

- remedy: Follow the runbook [QuorumMemberProblem](alerts.md#quorummemberproblem).
  for:
    - the agent of MEMBER reports a problem that needs a

- remedy: Follow the runbook [QuorumReplicationLag](alerts.md#quorumreplicationlag).
  for:
    - MEMBER is more than 30 s behind the primary

- remedy: Follow the runbook [QuorumConnectionsHigh](alerts.md#quorumconnectionshigh).
  for:
    - MEMBER uses more than … of its connections

- remedy: Follow the runbook [QuorumCertificateExpiring](alerts.md#quorumcertificateexpiring).
  for:
    - the {{ $labels.certificate }} certificate ends in less than 30

- remedy: Follow the runbook [QuorumExporterDown](alerts.md#quorumexporterdown).
  for:
    - an exporter cannot read the metrics of a server

- remedy: Follow the runbook [QuorumKineCompactionBehind](alerts.md#quorumkinecompactionbehind).
  for:
    - Kine's table grows, because its compaction is more than 30

- remedy: Follow the runbook [QuorumTransactionIdWraparound](alerts.md#quorumtransactionidwraparound).
  for:
    - vacuum does not freeze old transaction IDs, and writes stop

- remedy: Follow the runbook [QuorumDiskFilling](alerts.md#quorumdiskfilling).
  for:
    - the disk of MEMBER is more than … full, and

- remedy: Follow the runbook [QuorumDiskNearlyFull](alerts.md#quorumdisknearlyfull).
  for:
    - the disk of MEMBER is more than … full

- remedy: Follow the runbook [QuorumDiskLimitNear](alerts.md#quorumdisklimitnear).
  for:
    - the data of MEMBER takes more than … of storage.maxSize

- remedy: Follow the runbook [QuorumDiskGrowthHangs](alerts.md#quorumdiskgrowthhangs).
  for:
    - the claim of MEMBER has asked for a larger disk,

- remedy: Follow the runbook [QuorumBackupAlarm](alerts.md#quorumbackupalarm).
  for:
    - the backup has an alarm

- remedy: Follow the runbook [QuorumBackupSilent](alerts.md#quorumbackupsilent).
  for:
    - the backup does not answer Prometheus, so it may have

- remedy: Follow the runbook [QuorumBackupBehind](alerts.md#quorumbackupbehind).
  for:
    - recent writes cannot be restored, because the archive is behind

- remedy: Follow the runbook [QuorumBackupOld](alerts.md#quorumbackupold).
  for:
    - two scheduled base backups or dumps in a row are

- remedy: Follow the runbook [QuorumBackupUnverified](alerts.md#quorumbackupunverified).
  for:
    - the last verification of the backup has failed, or two

- remedy: Change or drop what `pg_upgrade` names, and run `pulumi up` again. [The check](upgrades.md#the-check) has not touched the data.
  for:
    - "pg_upgrade says: …"

- kind: wait
  for:
    - the database cannot be told not to finalize the upgrade
    - … does not get its vote back
    - Patroni does not take PostgreSQL's settings yet
    - … does not say whether a setting needs a restart
    - Patroni does not take the slots
    - the masters do not answer
    - the masters do not forget …
    - the masters do not answer yb-admin
    - some tablets lack a copy
    - cannot read the cluster record
    - cannot go on with forming the cluster yet
    - waits for the cluster to be formed
    - the sessions of [… / none] on … cannot be
    - not part of the cluster yet
    - it replays its logs

- kind: announcement
  for:
    - its features are switched on
    - connections go on, and new ones need the new password
    - setFeatureCompatibilityVersion, after which no older series can read the data
    - the current passwords stay valid until the next rotation, and
    - pg_upgrade converts the data to PostgreSQL …, in place. ALL
    - its AutoFlags are promoted and the YSQL catalogue is upgraded
    - pods of namespace … with the image … read Secret
    - use its keys for bucket … at [… / Amazon
    - send its login to …:…
    - pods of namespace … with the image … read the
    - by everybody in the internal load balancers' network (there are
    - … can be reached from outside of Kubernetes …, ….…
    - at ports of the nodes
    - at internal load balancers
    - at load balancers, which may be on the Internet
    - at load balancers ON THE INTERNET
    - "Only the load balancers keep others out: the network policy"
    - clients outside that use the … are cut off.
    - "… leave the Internet: clients there are cut off, and"
    - … can be reached ON THE INTERNET from now on,
    - … can be reached … from now on; all others
    - they tell the cloud which kind of load balancer to
    - clients outside that use … are cut off.
    - … gets the address …. The members' certificate is renewed
    - The cloud chooses another address for ….
    - "names such as … are given up: clients that use"
    - "members have names such as …: external-dns makes the records,"
    - the network policy lets every address reach the clients' ports
    - the network policy lets in nodes of …, pods, and
    - the log is archived in … from now on, and
    - the add-on … The update waits for the first dump.
    - a new archive begins in …. The previous one stays
    - "[for the new image, [the members start on that data"
    - "[the members start on that data / [the member is"
    - the members take them at once. If a setting needs
    - "The pooler's instances are replaced: their clients connect again."
    - "Kine's instances are replaced: API servers connect again."
    - every member's disk grows in place; nothing is restarted, and
    - "no claim changes: all of them ask for more already."
    - disks grow in place, except for those of …, whose
    - "no disk is that large yet: all of them grow"
    - disks no longer grow by themselves. They keep their sizes,
    - No member is restarted.
    - The larger disks of … keep their sizes.
    - each disk grows by itself when it is 80 %
    - from the end of this update on, and not before,
    - 'FROM NOW ON "pulumi destroy" DELETES ALL DATA of …:'
    - … is restarted, because a transform or a refresh changes
    - starts as a copy of database … on …, with
    - starts as a copy of cluster …/…, made from a
    - starts from [the newest dump / the last dump that
    - starts from the archive …, as the database was at
    - with quorum:origin.trustOwners, the log is replayed without a check for
    - "[more members would be spread [over nodes / over the"
    - the speed of every member's disk changes in place; nothing
    - its disk is deleted after that
    - The directories on the nodes stay, with what is in
    - "user … is locked: ITS SESSIONS ARE ENDED, and its"
    - "user … is created: …. An account that exists with"
    - user … changes from … to …. [ITS SESSIONS ARE
    - views, triggers and routines that … has created run with
    - Secret …-user-… with the password of … is delivered to
    - Secret …-user-… is deleted in namespace …. The password stays
    - database … is created, unless it exists.
    - database … gets the extension ….
    - the extension … stays in database …, because tables may
    - slot … is created in database …. The replicas' servers
    - "the pooler's instances are replaced one after the other: their"
    - "only pods of namespace … may connect: clients in other"
    - pods of every namespace may connect.
    - "… [comes / come] from an update that was killed:"
    - "the cluster record was deleted: the next update recreates it,"
    - the cluster counts … as a member, but nothing of
    - a job of an earlier update still runs (…). As
    - The dump is loaded as superuser, and functions in its

- kind: progress
  for:
    - … is …
    - after the upgrade, …
    - "…, … ago: …"
    - The copy has … member[s], and takes … CPU, …
    - Make this copy? [y/N]
    - Nothing was created.
    - the same answer
    - the same rows in another order
    - "…, tables: …, rows: …"
    - Longest stop
    - … s without writes
    - Stops over 1 s
    - …, … s together
    - … acknowledged, … failed
    - …; [fails / … ms] -> [fails / … ms]
    - Errors in logs
    - quorum …, Node.js … on …
    - it leaves the cluster
    - "…: … in namespace …[, stack …]"
    - Accepts writes
    - Survives a loss
    - Needs a person
    - members until … ([in … / ended]), CA until …
    - none yet
    - checked for missing files, and not restored
    - compared with its checksum, and not restored
    - the replica set … is initiated on …
    - the first user is made, which closes the localhost exception
    - it starts, or copies its data
    - … has lost its disk, and has no vote until
    - … no longer votes
    - … has its vote again
    - … joins the replica set without a vote
    - "removed from the replica set: …"
    - … votes
    - "priorities and zones: …"
    - drivers outside of Kubernetes get the members' names in …
    - the members have no names outside of Kubernetes any more
    - … keeps its data.
    - "… leads: this member is closed for writes"
    - try the upgrade with the schema, while the database runs
    - stop all members
    - give the replicas the new catalogue
    - the disk of … has room again
    - the dump of … was …, in … s
    - Last dump
    - …, … ago, …
    - Later writes
    - Oldest dump
    - Last verification
    - with ENCRYPTION_KEY of the store's Secret
    - restored to … and checked in … s
    - Restorable until
    - gap, then
    - Recovery window
    - Last base backup
    - "…; base backups: …"
    - the follower connects to …
    - the database on … is closed, and both sides are
    - the cutover [[compares table …; … % of the data
    - follows …, with a lag of [… / zero]
    - It [compares table …; … % of the data is
    - No comparison has ended yet
    - "these users have their rights: [… / none]"
    - "these users have logged in: [… / none]"
    - there are no further users to create
    - "These are locked: [… / none]"
    - "… a month; without price: …"
    - "Cost: [… a month / at least … a month,"
    - "Without price:"
    - "Paid by use, not in the total:"
    - "Not counted: free tiers, and discounts for sustained or committed"
    - "This update changes: …"
    - … [query / queries] gave the same answer
    - … s without writes [(the longest of … stops, …
    - … [error / …] in the servers' logs
    - The data stayed equal
    - "… was rehearsed … ago on a copy with …:"
    - The database starts when its agent allows that. The container
    - its data is being replaced

- kind: part
  for:
    - Google's managed Prometheus
    - "[the whole specification / quorum:…]"
    - no answer
    - Kubernetes has not created it
    - it is pending
    - is full
    - is nearly full
    - has reached its limit
    - … cannot start
    - no member can start
    - The members' certificate
    - The certificate of the CA
    - an unknown member
    - of an unknown member
    - and … more
    - refuses writes
    - refuses clients
    - refuses the writes of new sessions
    - load the certificate
    - write the CA of the origin
    - limit the binary logs
    - enable events
    - a syntax error in this release
    - … transactions
    - … bytes of WAL
    - it does not say which
    - … and … more in the job's log
    - does not start with
    - would change
    - said that it takes part
    - made its new data directory
    - … within … s
    - it succeeds
    - the role …
    - … … of role …
    - ", … % of the data is copied"
    - the users
    - the databases
    - nothing that answers
    - … [at …]
    - quorum:backup.scratch.size, or else quorum:storage.size
    - base backup
    - ENCRYPTION_KEY in [Secret …/… / a Secret of the store]
    - ends soon
    - is signed by another CA
    - has another key
    - cannot be read
    - a member's request, quorum:resources.cpu
    - every container's request, quorum:pod.minCpu
    - a member; the members are
    - a Service of clients; there is
    - the members
    - the clients' Services
    - image or version
    - replicas or zones
    - the members' and the system's
    - the system's
    - … pods
    - … in …
    - monitor (sees the statements of all users)
    - no namespace
    - a DNS domain, such as db.example.com
    - a disk size
    - the name of a StorageClass
    - a host name or an address, without a port
    - the name of a network
    - the name of a subnetwork
    - the name of a node
    - an annotation
    - the name of a Secret
    - the name of a PriorityClass
    - cores, or thousandths of one
    - the name of a namespace
    - an object
    - a whole number
    - true or false
    - ", without quotes"
    - … as a Kubernetes quantity
    - a DNS domain, such as cluster.local
    - The configuration
    - The specification of …
    - one of …
    - a number from … to …
    - a whole number from … to …
    - disabled, or some of …
    - a number from 0.25 to … % of quorum:resources.memory, in
    - platform gke
    - with another key
    - of namespace …, …
    - the keys username and password
    - … has started again
    - … takes part
    - the others have copies of what it holds
    - the add-on backup …
    - failed transaction
    - an update of …
    - a full backup by CockroachDB's BACKUP
    - an export of each database by ysql_dump
    - the vendor runs its image as root and privileged
    - at least
    - … item[s] [comes / come]
    - … item[s] [goes / go]
    - does not fit
    - every write that the log has until …[, and the

- kind: none
  for:
    - system user
    - the pooler
    - password of …
    - accepts writes
    - the cluster; may be left out if there is only
    - a member, or its cluster; may be left out if
    - "Exit codes: 0 healthy 1 warning: a person is needed,"
    - Arguments after -- go to the engine's client, and its
    - Run it in the folder of the Pulumi project. The
    - cp "$(command -v rclone)" /etc/ssl/certs/ca-certificates.crt …
    - sleep 30; kill -INT 1; sleep 25
    - // Quorum's code for pods and the licences of its
    - c = rs.conf(); c.members.filter(m => m.votes && !m.priority).forEach(m => Object.assign(m,
    - "db.adminCommand({ setUserWriteBlockMode: 1, global: false })"
    - is owed one
    - has none
    - command -v mysql_tzinfo_to_sql && [[ -d /usr/share/zoneinfo ]] || exit
    - own pod
    - load balancer
    - needs a survey
    - start the group
    - join the group
    - renew the password
    - STOP REPLICA FOR CHANNEL ''
    - … FOR CHANNEL 'origin'
    - quorum probe
    - INSTALL COMPONENT 'file://component_classic_hashing'
    - "'table ', table_name, ', foreign key ', constraint_name"
    - is false
    - json_extract json_unquote json_value json_length json_valid cast convert char binary decimal
    - default of
    - Bytes per WAL segment
    - Database system identifier
    - …; CREATE ROLE quorum_origin SUPERUSER; SET SESSION AUTHORIZATION quorum_origin; ALTER
    - pg_ls_dir(text, boolean, boolean)
    - pg_stat_file(text, boolean)
    - pg_read_binary_file(text, bigint, bigint, boolean)
    - relkind = 'm' AND relispopulated
    - CREATE_REPLICATION_SLOT … LOGICAL pgoutput EXPORT_SNAPSHOT
    - CONNECTION LIMIT -1 VALID UNTIL 'infinity'
    - the … of …
    - SAVEPOINT attempt
    - all analyse analyze and any array as asc asymmetric authorization
    - pg_roles WHERE rolname = '…'
    - pg_database WHERE datname = '…'
    - Table name
    - backup verify
    - for (const file of process.argv.slice(1)) fs.statSync(file)
    - not yet
    - gave up
    - needs none
    - has it
    - checksums of …
    - kill -s … … || true
    - restarts members one by one
    - cluster clusterName identifier nameOverride fullnameOverride
    - members instances replicaCount numberOfInstances nodes size count
    - parameters configuration config args extraFlags postgresql additionalMongodConfig
    - persistence volume volumeSpec volumeClaimTemplates
    - by a restart
    - at once
    - ", without quorum:adopt"
