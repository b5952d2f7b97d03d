#!/usr/bin/env bash
# Usage: test-scripts/split-brain.sh [ROUNDS] [--messages N] [--set KEY=VALUE]
#
# Partitions the last two of three servers until each continues alone, writes on both sides, heals the partition,
# and checks that all three servers have every message exactly once.
#
#   ROUNDS            default: as many as fit into about a minute, after the build
#   --messages N      messages per user, side and round (default: 50)
#   --set KEY=VALUE   a setting for all servers
#
# Uses free ports and a temporary directory. Exits with 0 if no message was lost, duplicated or reordered.
set -euo pipefail
case " $* " in *" --help "* | *" -h "*) exec sed -n '2,$s/^# \{0,1\}//p' "$0" ;; esac
exec "$(dirname "$0")/../setup_distributed.sh" drill split-brain "$@"
