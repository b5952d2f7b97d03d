#!/usr/bin/env bash
# Measures a JSON client's writes while a thousand IRC clients sign in and chat in one room and unauthenticated clients attack
# the IRC port, alternating with idle periods. Uses three servers with the launcher's heap, and takes ten minutes:
#   test-scripts/irc-load.sh [CLIENTS]
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# The servers inherit these.
tuning=$(sed -n 's/^JVM_TUNING="\(.*\)"$/\1/p' "$home/src/main/launcher/holdfast")
# shellcheck disable=SC2086
exec "$home/test-scripts/test-java.sh" -XX:-UseParallelGC $tuning -XX:+ExitOnOutOfMemoryError holdfast.tools.IrcLoad "$@"
