#!/usr/bin/env bash
# Checks that the simulation finds each mutant in src/test/resources/mutants; exit status 1 if one goes unnoticed.
#   test-scripts/mutants.sh                         1,000 seeds that no test uses
#   test-scripts/mutants.sh FROM COUNT [NAME]...    other seeds, and only these mutants
#   test-scripts/mutants.sh FROM COUNT --survivors [NAME]...   COUNT seeds where a last survivor may continue alone
#   test-scripts/mutants.sh FROM COUNT --files [NAME]...       COUNT seeds with the real file-based store
set -euo pipefail
[ $# -gt 0 ] || set -- "$(date +%s)" 1000
exec "$(dirname "${BASH_SOURCE[0]}")/test-java.sh" holdfast.simulation.MutantSearch "$@"
