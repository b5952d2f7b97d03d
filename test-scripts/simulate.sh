#!/usr/bin/env bash
# Simulates a cluster in virtual time, once per seed. Exits with status 1 if a seed violates an invariant.
#   test-scripts/simulate.sh                                   seeds 1 to 100,000 on 2 threads
#   test-scripts/simulate.sh --seeds FROM COUNT [--threads N]  other seeds
#   test-scripts/simulate.sh --survivors --seeds FROM COUNT    COUNT seeds, with a last survivor that may continue alone
#   test-scripts/simulate.sh --files --seeds FROM COUNT        COUNT seeds, with the real file-based store
#   test-scripts/simulate.sh --seed N                          one seed, with a full trace
set -euo pipefail
[ $# -gt 0 ] || set -- --seeds 1 100000 --threads 2
exec "$(dirname "${BASH_SOURCE[0]}")/test-java.sh" holdfast.simulation.SimulationRunner "$@"
