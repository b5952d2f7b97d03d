#!/usr/bin/env bash
# Performs a rolling upgrade of three servers from an older version under load, and rolls one back.
# Then sends random writes to servers of both versions, and compares their databases. SEED=N repeats the writes of an
# earlier run.
#   test-scripts/upgrade.sh               the older version is the last release, which is built first
#   test-scripts/upgrade.sh COMMIT        the older version is built from COMMIT
#   test-scripts/upgrade.sh --jar FILE    the older version is built already
set -euo pipefail
unset CDPATH

home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

if [ "${1:-}" = --jar ]; then
  old=$(realpath "$2")
else
  # The last release is the last one in CONTRIBUTING's list of tags.
  commit=${1:-$(awk '/^git tag / { commit = $NF } END { print commit }' "$home/CONTRIBUTING.md")}
  made=$(mktemp -d)
  trap 'git -C "$home" worktree remove --force "$made/source" 2>/dev/null; rm -rf "$made"' EXIT
  git -C "$home" worktree add --quiet --detach "$made/source" "$commit"
  "$made/source/setup_distributed.sh" build
  old=$made/source/target/holdfast.jar
fi
"$home/setup_distributed.sh" build
"$home/test-scripts/test-java.sh" "-Dholdfast.jar=$home/target/holdfast.jar" holdfast.tools.RollingUpgrade "$old" "${SEED:-$RANDOM}"
