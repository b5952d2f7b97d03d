#!/usr/bin/env bash
# Partitions the last two of three servers until each continues alone, writes on both sides, heals the partition, and checks
# that all three servers have every message from both sides exactly once. Repeats ROUNDS times (default 5):
#   test-scripts/split-brain.sh [ROUNDS] [--messages N] [--set key=value]
set -euo pipefail
exec "$(dirname "${BASH_SOURCE[0]}")/test-java.sh" -Xmx256m --enable-native-access=ALL-UNNAMED holdfast.tools.SplitBrain "$@"
