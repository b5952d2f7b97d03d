#!/usr/bin/env bash
# Usage: test-scripts/kill-two-of-five.sh [ROUNDS] [--writers N] [--set KEY=VALUE]
#
# Kills two of five servers under load, restarts them, and compares all five databases. Then freezes three
# backups, and fails if the primary acknowledges a write without them.
#
#   ROUNDS            default: as many as fit into about a minute, after the build
#   --writers N       users who write concurrently (default: 10)
#   --set KEY=VALUE   a setting for all servers
#
# Uses free ports and a temporary directory. Exits with 0 if no message was lost, duplicated or reordered.
set -euo pipefail
case " $* " in *" --help "* | *" -h "*) exec sed -n '2,$s/^# \{0,1\}//p' "$0" ;; esac
exec "$(dirname "$0")/../setup_distributed.sh" drill kill-two-of-five "$@"
