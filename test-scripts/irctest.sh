#!/usr/bin/env bash
# Runs irctest, the test suite for IRC servers, against this Holdfast. DIR is a clone of github.com/progval/irctest:
#   test-scripts/irctest.sh DIR [irctest/server_tests/kick.py] [-k NAME]     all tests in scope, or some
set -euo pipefail
unset CDPATH
if [ ! -e "${1:-}/conftest.py" ]; then
  echo "usage: $0 DIR, a clone of github.com/progval/irctest" >&2
  exit 2
fi
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
python=${PYTHON:-python3}
if ! "$python" -c 'import pytest, filelock' 2>/dev/null; then
  echo "$python lacks pytest or filelock: apt-get install python3-pytest python3-filelock (then PYTHON=/usr/bin/python3)" >&2
  exit 2
fi
export HOLDFAST_COMMAND=${HOLDFAST_COMMAND:-$(printf %q "$home/setup_distributed.sh")}
exec "$python" "$home/test-scripts/irctest/run.py" "$@"
