#!/usr/bin/env bash
# yb-admin for people, in a member's container, with the masters and the certificates of its process. Arguments go to yb-admin.
exec /home/yugabyte/bin/yb-admin --master_addresses="$MASTERS" --certs_dir_name=/quorum/run/certificates "$@"
