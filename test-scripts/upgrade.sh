#!/usr/bin/env bash
# Replaces three servers of an older version by this one, server by server and under load, then takes one back:
#   test-scripts/upgrade.sh [COMMIT | --jar FILE]      COMMIT: the older version; without it, the last release
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

if [ "${1:-}" = --jar ]; then
  old=$(realpath "$2")
else
  # The last tag before this commit; until there is one, the commit that began the changelog.
  commit=${1:-$(git -C "$home" describe --tags --abbrev=0 HEAD^ 2>/dev/null ||
    git -C "$home" log --diff-filter=A --format=%H -1 -- docs/CHANGELOG.md)}
  [ -n "$commit" ] || { echo "no release found: name a commit" >&2; exit 2; }
  made=$(mktemp -d)
  trap 'git -C "$home" worktree remove --force "$made/source" 2>/dev/null; rm -rf "$made"' EXIT
  git -C "$home" worktree add --quiet --detach "$made/source" "$commit"
  "$made/source/setup_distributed.sh" build
  old=$made/source/target/holdfast.jar
fi
"$home/setup_distributed.sh" build
"$home/test-scripts/test-java.sh" "-Dholdfast.jar=$home/target/holdfast.jar" holdfast.cluster.RollingUpgrade "$old"
