#!/usr/bin/env bash
# Injects random faults into real servers under load for SECONDS, and restarts all servers after each fault:
#   test-scripts/torture.sh SECONDS [--seed N] [--only KIND,KIND]
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
"$home/setup_distributed.sh" build
exec "$home/test-scripts/test-java.sh" "-Dholdfast.jar=$home/target/holdfast.jar" holdfast.tools.Torture "$@"
