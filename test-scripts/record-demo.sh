#!/usr/bin/env bash
# Runs the demo and records what it prints in docs/screens/demo.cast: asciinema play docs/screens/demo.cast
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
"$home/setup_distributed.sh" build
exec "$home/test-scripts/test-java.sh" holdfast.tools.DemoRecording "$home" "$home/docs/screens/demo.cast"
