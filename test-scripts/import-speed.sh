#!/usr/bin/env bash
# Imports a generated Mattermost export of MESSAGES (500,000) into three servers, and compares the rate with that of
# `bench --outstanding 64`. Then times `export` and `restore` of a backup. The tool's heap is 240 MiB.
#   test-scripts/import-speed.sh [MESSAGES] [--kills N]
#     --kills N   instead kills the tool and the primary N times, and verifies the result
set -euo pipefail
unset CDPATH
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
messages=500000
kills=0
while [ $# -gt 0 ]; do
  case $1 in
    --kills) kills=$2; shift 2 ;;
    *[!0-9]* | '') sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2; exit 2 ;;
    *) messages=$1; shift ;;
  esac
done

program=${HOLDFAST:-$root/setup_distributed.sh}
work_dir=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-import-XXXXXX")
config=$work_dir/servers.properties
for n in 1 2 3; do echo "server.$n=127.0.0.1:2829$n:2828$n"; done > "$config"
printf '%s\n' http.address=off web.address=off >> "$config"
holdfast() { "$program" "$@" --config "$config"; }
trap 'holdfast down > /dev/null || true; rm -rf "$work_dir"' EXIT
trap 'exit 130' INT TERM
import=("$program" import "$work_dir/export.jsonl" --owner user0 --folder "$work_dir/work" --yes --allow-open-registration --config "$config")

"${JAVA_HOME:+$JAVA_HOME/bin/}java" "$root/src/test/java/holdfast/tools/GeneratedExport.java" "$work_dir/export.jsonl" "$messages" 100
holdfast up > /dev/null

# Each round kills the primary at the first progress line. Every other round also kills the importer, which must
# otherwise continue.
for round in $(seq "$kills"); do
  primary=$(holdfast status --json | sed -n 's/.*"primary":"\([0-9]*\)".*/\1/p')
  : > "$work_dir/progress.txt"
  "${import[@]}" >> "$work_dir/progress.txt" 2>&1 &
  tool=$!
  await_lines() { while kill -0 "$tool" 2> /dev/null && [ "$(grep -c ' left ' "$work_dir/progress.txt")" -lt "$1" ]; do sleep 0.05; done; }
  await_lines 1
  kill -9 "$(cat "$work_dir/data/server-$primary/pid")"
  if [ $((round % 2)) -eq 0 ]; then await_lines 2; fi
  kill -9 "$tool" 2> /dev/null || true
  wait "$tool" 2> /dev/null || true
  echo "round $round: killed server $primary and the tool at $(tail -n 1 "$work_dir/progress.txt")"
  holdfast up > /dev/null
done

now_ms() { echo $((${EPOCHREALTIME//[!0-9]/} / 1000)); }
report() {
  local ms=$(($(now_ms) - begun))
  echo "$1: $messages messages in $((ms / 1000)).$((ms % 1000 / 100)) s, $((messages * 1000 / ms)) per second"
}

begun=$(now_ms)
"${import[@]}" | tee "$work_dir/result.txt"
grep -Eq "^messages +$messages +$messages\$" "$work_dir/result.txt"
if [ "$kills" -gt 0 ]; then
  holdfast check
else
  report import
  holdfast backup "$work_dir/backup" > /dev/null
  holdfast bench --outstanding 64
  holdfast down > /dev/null
  begun=$(now_ms)
  holdfast export --backup "$work_dir/backup" "$work_dir/exported" > /dev/null
  report export
  begun=$(now_ms)
  holdfast restore "$work_dir/backup" --yes > /dev/null
  report restore
fi
