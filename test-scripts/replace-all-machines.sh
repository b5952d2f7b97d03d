#!/usr/bin/env bash
# Usage: test-scripts/replace-all-machines.sh [ROUNDS] [--writers N] [--set KEY=VALUE]
#
# Replaces all servers of a cluster under load, with the operator's commands. Starts 1 to 3, adds 4, stops 3, adds 5,
# removes 1 and 2, destroys 4, starts 3, and requires writes. Then replaces 4 by 6, adds 7, removes 3, and compares
# the databases.
#
#   ROUNDS            default: as many as fit into about a minute, after the build, but at least one
#   --writers N       users who write concurrently (default: 10)
#   --set KEY=VALUE   a setting for all servers
#
# Uses free ports and a temporary directory. Exits with 0 if no message was lost, duplicated or reordered.
set -euo pipefail
case " $* " in *" --help "* | *" -h "*) exec sed -n '2,$s/^# \{0,1\}//p' "$0" ;; esac
exec "$(dirname "$0")/../setup_distributed.sh" drill replace-all-machines "$@"
