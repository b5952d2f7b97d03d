#!/usr/bin/env bash
# Runs three real servers over realistic network links. Checks that only crashes and outages cause elections, and that every
# server has every acknowledged message exactly once. Takes about ten minutes; exits with status 1 if a case fails.
#   test-scripts/bad-lines.sh                all cases
#   test-scripts/bad-lines.sh CASE...        narrow (10 Mbit/s, 80 ms, long texts), far (300 ms, 1 % loss), backup-flaps and
#                                            primary-flaps (3 s down, 3 s up), cities (Frankfurt, Virginia, Tokyo, with crashes)
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
"$home/setup_distributed.sh" build
exec "$home/test-scripts/test-java.sh" "-Dholdfast.jar=$home/target/holdfast.jar" holdfast.tools.BadLinks "$@"
