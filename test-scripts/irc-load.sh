#!/usr/bin/env bash
# What a JSON client's writes cost while a thousand IRC clients sign in and talk in one room, and strangers attack the IRC
# port, in turn with quiet. Three servers with the launcher's heap; takes ten minutes:
#   test-scripts/irc-load.sh [CLIENTS]
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# The servers inherit these.
tuning=$(sed -n 's/^JVM_TUNING="\(.*\)"$/\1/p' "$home/src/main/launcher/holdfast")
# shellcheck disable=SC2086
exec "$home/test-scripts/test-java.sh" -XX:-UseParallelGC $tuning -XX:+ExitOnOutOfMemoryError holdfast.tools.IrcLoad "$@"
