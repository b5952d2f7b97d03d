#!/usr/bin/env bash
# Runs three real servers on lines as people have them, and checks that only deaths and outages cost an election, and that every
# acknowledged message is on every server once. About ten minutes, at most four for each case; exit status 1 if one fails.
#   test-scripts/bad-lines.sh                all cases
#   test-scripts/bad-lines.sh CASE...        narrow (10 Mbit/s, 80 ms, long texts), far (300 ms, 1 % loss), backup-flaps and
#                                            primary-flaps (3 s down, 3 s up), cities (Frankfurt, Virginia, Tokyo, and deaths)
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
"$home/setup_distributed.sh" build
exec "$home/test-scripts/test-java.sh" "-Dholdfast.jar=$home/target/holdfast.jar" holdfast.tools.BadLines "$@"
