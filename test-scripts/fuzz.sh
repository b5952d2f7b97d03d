#!/usr/bin/env bash
# Sends random and broken frames to both ports of a server, with and without TLS, for SECONDS. Fails if an exception reaches its log or its memory grows:
#   test-scripts/fuzz.sh SECONDS [SEED]
set -euo pipefail
exec "$(dirname "${BASH_SOURCE[0]}")/test-java.sh" holdfast.tools.Fuzzer "$@"
