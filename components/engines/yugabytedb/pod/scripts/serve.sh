#!/usr/bin/env bash
# Executes yb-master or yb-tserver. tini, where the image has it, reaps their child processes. Arguments: PROGRAM [FLAG...].
if init=$(command -v tini); then exec "$init" -- "$@"; fi
exec "$@"
