#!/usr/bin/env bash
# Does to real servers, under load and for SECONDS, what can happen to some, and ends and starts all of them after each thing:
#   test-scripts/torture.sh SECONDS [--seed N] [--only KIND,KIND]
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
"$home/setup_distributed.sh" build
exec "$home/test-scripts/test-java.sh" "-Dholdfast.jar=$home/target/holdfast.jar" holdfast.tools.Torture "$@"
