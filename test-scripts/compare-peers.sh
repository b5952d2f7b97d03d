#!/usr/bin/env bash
# Runs the same workload on Holdfast and on other replicated systems. Each peer's run is paired with a Holdfast run, so that
# both see the same machine conditions. Prints one line per run, and then a table of the median ratios.
#   test-scripts/compare-peers.sh [OPTION]... [load|rate|failover]      load is the default
#     --peers A,B,...   any of: redis etcd jraft nats-always nats; default: all except nats, which
#                       acknowledges writes before they are on disk
#     --rounds N        pairs of runs per peer (5)
#     --seconds S       duration for each number of outstanding writes (15)
#     --rate R          writes per second in each rate run (12000)
#     --kills K         leader kills in each failover run (3)
#     --out DIR         directory for runs.jsonl and table.md; default: a new temporary directory
#     --lock FILE       holds a lock on this file during each run, for machines shared with other benchmarks
# A peer that is not installed is skipped, and its install command is printed. Exits with status 1 only if a run fails.
set -euo pipefail
unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
peer=$here/peers/peer.sh

usage() { sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"; }
die() { printf 'compare-peers.sh: %s\n' "$*" >&2; exit 2; }
number() { [[ $2 =~ ^[1-9][0-9]{0,5}$ ]] || die "$1 needs a number, not '$2'"; }

peers=redis,etcd,jraft,nats-always
rounds=5
seconds=15
rate=12000
kills=3
out=""
lock=""
mode=load
while [ $# -gt 0 ]; do
  case $1 in
    --peers | --rounds | --seconds | --rate | --kills | --out | --lock)
      [ $# -ge 2 ] || die "$1 needs a value"
      case $1 in
        --peers) peers=$2 ;;
        --rounds) number "$1" "$2"; rounds=$2 ;;
        --seconds) number "$1" "$2"; seconds=$2 ;;
        --rate) number "$1" "$2"; rate=$2 ;;
        --kills) number "$1" "$2"; kills=$2 ;;
        --out) out=$2 ;;
        --lock) lock=$2 ;;
      esac
      shift 2
      ;;
    load | rate | failover) mode=$1; shift ;;
    -h | --help | help) usage; exit 0 ;;
    *) die "unknown: $1 (see --help)" ;;
  esac
done
case $mode in
  load) amount=$seconds ;;
  rate) amount=$rate ;;
  failover) amount=$kills ;;
esac

if [ -z "$out" ]; then
  out=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-compare-XXXXXX")
fi
mkdir -p "$out"
out=$(cd "$out" && pwd)
if [ "$(stat -f -c %T "${PEER_ROOT:-${TMPDIR:-/tmp}}")" = tmpfs ]; then
  echo "The data would be on tmpfs, where fsync costs nothing. Set PEER_ROOT to a directory on a disk." >&2
  exit 1
fi

# Summarizes one JSON result line.
summary() {
  local line=$1 figures="" c others
  if [ "$mode" = load ]; then
    for c in 1 64 256; do
      figures+="c$c $(figure "$line" "c${c}_per_s")/s  "
    done
    figures+="p99 at 256 $(figure "$line" c256_p99_ms) ms"
    # Flag runs in which other processes used significant CPU time.
    for c in 1 64 256; do
      others=$(figure "$line" "c${c}_other_cores")
      case $others in
        0.[01]* | 0.2 | 0 | 0.0 | -*) ;;
        *) figures+="  DISTURBED at $c: $others cores used by others" ;;
      esac
    done
  elif [ "$mode" = rate ]; then
    figures="$(figure "$line" rate_per_s)/s  p50 $(figure "$line" rate_p50_ms) ms  p99 $(figure "$line" rate_p99_ms) ms  p99.9 $(figure "$line" rate_p999_ms) ms"
  else
    figures="gaps $(sed -n 's/.*"gaps_ms":\[\([^]]*\)\].*/\1/p' <<<"$line") ms  lost $(figure "$line" acked_lost)"
  fi
  printf '%s' "$figures"
}
figure() { sed -n "s/.*\"$2\":\([-0-9.]*\).*/\1/p" <<<"$1"; }

child=""
# Signals the current run, which then kills its servers and removes their data.
on_signal() {
  trap '' INT TERM
  if [ -n "$child" ]; then
    kill "$child" 2>/dev/null || true
    wait "$child" || true
  fi
  exit 130
}
trap on_signal INT TERM

failed=0
done_runs=0
# Performs one run. Arguments: the system, the pair that it belongs to, and the round.
run() {
  local name=$1 pair=$2 round=$3 log=$out/$2-$3-$1-$mode.log status=0 begun=$SECONDS line
  done_runs=$((done_runs + 1))
  if [ -n "$lock" ]; then
    exec 9>"$lock"
    flock 9
    begun=$SECONDS
  fi
  PEER_TAGS="pair=$pair,round=$round" PEER_LOGS=$log.servers "$peer" "$name" "$mode" "$amount" \
    >"$out/line" 2>"$log" 9>&- &
  child=$!
  wait "$child" || status=$?
  child=""
  if [ -n "$lock" ]; then
    exec 9>&-
  fi
  line=$(tail -n 1 "$out/line")
  rm -f "$out/line"
  if [ -n "$line" ]; then
    printf '%s\n' "$line" >>"$out/runs.jsonl"
  fi
  if [ "$status" -eq 0 ]; then
    printf '[%d/%d] round %d  %-11s %s  (%d s)\n' "$done_runs" "$all_runs" "$round" "$name" "$(summary "$line")" $((SECONDS - begun))
    rm -f "$log"
  else
    failed=$((failed + 1))
    printf '[%d/%d] round %d  %-11s FAILED: see %s\n' "$done_runs" "$all_runs" "$round" "$name" "$log"
  fi
}

# Find the installed peers and build all drivers now, so that no run waits for a compiler.
"$peer" holdfast check >/dev/null
present=()
IFS=, read -ra asked <<<"$peers"
for name in "${asked[@]}"; do
  status=0
  version=$("$peer" "$name" check) || status=$?
  case $status in
    0) present+=("$name"); echo "$name $version" ;;
    3) ;; # Not installed; the instructions have been printed.
    *) die "no peer '$name'" ;;
  esac
done
all_runs=$((2 * rounds * ${#present[@]}))
echo "$mode: $rounds rounds with ${#present[@]} peers, $all_runs runs; results in $out"

for ((round = 1; round <= rounds; round++)); do
  for name in ${present[@]+"${present[@]}"}; do
    # Alternate the order, in case the machine's speed drifts.
    if [ $((round % 2)) -eq 1 ]; then
      run "$name" "$name" "$round"
      run holdfast "$name" "$round"
    else
      run holdfast "$name" "$round"
      run "$name" "$name" "$round"
    fi
  done
done

if [ -s "$out/runs.jsonl" ]; then
  echo
  "$peer" holdfast table "$out/runs.jsonl" | tee "$out/table.md"
fi
if [ "$failed" -gt 0 ]; then
  echo "$failed of $all_runs runs failed" >&2
  exit 1
fi
