#!/usr/bin/env bash
# Measures three servers in places far from each other. A minute for each distance:
#   test-scripts/distances.sh 0 40 80 160 300 160/1    round trips in ms; after the slash lost packets in percent
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
"$home/setup_distributed.sh" build
exec "$home/test-scripts/test-java.sh" "-Dholdfast.jar=$home/target/holdfast.jar" holdfast.tools.Distances "$@"
