#!/usr/bin/env bash
# Uses Jazzer to find input on which a parser throws, or uses memory or CPU time out of proportion to the input's size:
#   test-scripts/fuzz.sh [TARGET|all] [SECONDS] [JAZZER_OPTION]...   SECONDS per target, 600 by default; an unknown TARGET lists them
# A run continues from the inputs in target/fuzz/TARGET. It prints a failing input as a line for the corpus, which CorpusTest replays.
#
# Sends random and broken frames to both ports of a server, with and without TLS. Fails if an exception reaches its log or its memory grows:
#   test-scripts/fuzz.sh ports SECONDS [SEED]
set -euo pipefail
unset CDPATH
cd "$(dirname "${BASH_SOURCE[0]}")/.."
java=${FUZZ_JAVA:-test-scripts/test-java.sh}   # runs a main class from the test sources

if [[ ${1:-} =~ ^[0-9]+$ ]]; then set -- ports "$@"; fi
if [ "${1:-}" = ports ]; then exec "$java" holdfast.tools.Fuzzer "${@:2}"; fi

wanted=${1:-all} seconds=${2:-600}
targets=$("$java" holdfast.fuzz.JazzerEntry target/fuzz)
if [ "$wanted" != all ]; then
  grep -qxF -- "$wanted" <<< "$targets" || { printf 'There is no target %s. Choose all, ports, or one of:\n%s\n' "$wanted" "$targets" >&2; exit 2; }
  targets=$wanted
fi

# Jazzer's sanitizers and its tracing of comparisons copy strings, which would count against the limits. A dictionary guides it instead.
sanitizers=$(printf 'com.code_intelligence.jazzer.sanitizers.%s:' BigDecimal ClojureLangHooks Deserialization ExpressionLanguageInjection \
  FilePathTraversal LdapInjection NamingContextLookup OsCommandInjection ReflectiveCall RegexInjection RegexRoadblocks ScriptEngineInjection \
  ServerSideRequestForgery SqlInjection TemplateInjection UnsafeSanitizer XPathInjection XmlParserSsrfGuidance)
status=0
for target in $targets; do
  directory=target/fuzz/$target
  # Inputs stay short, since Repetition expands them. Slow ones are mutated less often.
  if "$java" -Xmx1g com.code_intelligence.jazzer.Jazzer --target_class=holdfast.fuzz.JazzerEntry --target_args="$target" \
    '--instrumentation_includes=holdfast.**:tools.jackson.core.**:org.eclipse.jetty.http.**' '--instrumentation_excludes=holdfast.fuzz.**' \
    --trace=cov --disabled_hooks="${sanitizers%:}" -dict="$directory/dictionary" --reproducer_path="$directory" -artifact_prefix="$directory/" \
    -max_total_time="$seconds" -max_len=4096 -entropic_scale_per_exec_time=1 -print_final_stats=1 "${@:3}" "$directory/corpus" > "$directory/log" 2>&1
  then
    echo "$target: nothing found in $(sed -n 's/^stat::number_of_executed_units: *//p' "$directory/log") runs"
  else
    status=1
    echo "$target: FAILED; see $directory/log"
    grep -a -A1 -E '^Add this line|^== Java Exception' "$directory/log" || true
  fi
done
exit "$status"
