#!/usr/bin/env bash
# Measures three servers with a large database: throughput before and after storing MESSAGES (default 10,000,000), the
# response time of history pages and searches, the restart time of one server (during and after search indexing), and the
# time from `up` until the cluster serves clients.
#   test-scripts/big-database.sh [MESSAGES] [--dir DIR]
# Ten million messages take 25 minutes and 15 GB in DIR (default: the temporary directory). Exits with status 1 if a request fails.
set -euo pipefail
unset CDPATH
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
holdfast=$here/../setup_distributed.sh
messages=10000000
parent=${TMPDIR:-/tmp}
while [ $# -gt 0 ]; do
  case $1 in
    --dir) parent=$2; shift 2 ;;
    *[!0-9]* | '') sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2; exit 2 ;;
    *) messages=$1; shift ;;
  esac
done

# The number of conversations and messages of the reading user. All other messages belong to other users.
conversations=500
own=$((messages / 10))
fill_seconds=60
idle_seconds_max=1500
# Allows for three servers that each load two million requests, possibly from a shared disk.
start_seconds=300

work_dir=$(mktemp -d "$parent/holdfast-big-XXXXXX")
file=$work_dir/servers.properties
for n in 1 2 3; do
  echo "server.$n=127.0.0.1:2809$n:2808$n"
done > "$file"
finish() {
  if [ "$1" -ne 0 ]; then
    tail -n 20 "$work_dir"/up.txt "$work_dir"/down.txt "$work_dir"/one.txt >&2 || true
  fi
  "$holdfast" --config "$file" down > "$work_dir/down.txt" 2>&1 || true
  rm -rf "$work_dir"
}
trap 'finish $?' EXIT
trap 'exit 130' INT TERM

up() {
  local begun=$EPOCHREALTIME
  "$holdfast" --config "$file" up --wait "$start_seconds" > "$work_dir/up.txt"
  awk -v a="$begun" -v b="$EPOCHREALTIME" 'BEGIN { printf "up until a primary serves: %.2f s (the launch script included)\n", b - a }'
}
# Measures the restart of one server while the others keep running.
one() {
  "$holdfast" --config "$file" down 3 > "$work_dir/down.txt"
  local begun=$EPOCHREALTIME
  "$holdfast" 3 --config "$file" > "$work_dir/one.txt" 2>&1 &
  local pid=$!
  until (: < /dev/tcp/127.0.0.1/28093) 2> /dev/null; do
    kill -0 "$pid"
    sleep 0.02
  done
  awk -v a="$begun" -v b="$EPOCHREALTIME" 'BEGIN { printf "one server until it serves: %.2f s (the launch script included)\n", b - a }'
  kill "$pid"
  wait "$pid" || true
  "$holdfast" --config "$file" up 3 --wait "$start_seconds" > "$work_dir/up.txt"
}
# Waits until the servers are idle. Three servers that are indexing would take CPU time from one that is starting.
await_idle() {
  local before=-1 now=0 waited=0
  while [ $((now - before)) -gt 0 ] && [ "$waited" -lt "$idle_seconds_max" ]; do
    before=$now
    sleep 5
    waited=$((waited + 5))
    now=$(cat "$work_dir"/data/server-*/pid | awk '/^[0-9]+$/' | xargs -n 1 ps -o cputimes= -p | awk '{ s += $1 } END { print int(s / 2) }')
  done
  echo "    idle after $waited s"
}
# Prints the throughput. Retries once, because a disk stall can cause an election.
measured() {
  "$holdfast" bench --config "$file" "$@" || "$holdfast" bench --config "$file" "$@"
}

up
one
echo "--- small database"
measured
stored=0
while [ "$stored" -lt $((messages - own)) ]; do
  rate=$(measured --outstanding 1024 --seconds "$fill_seconds" | tee -a "$work_dir/fill.txt" | awk '{ print $1 }')
  stored=$((stored + rate * fill_seconds))
  echo "    about $stored stored"
done
echo "--- large database"
measured
echo "--- history pages of a user who has $conversations conversations with $own messages, one request at a time"
"$here/test-java.sh" holdfast.tools.PageTimes 127.0.0.1:28091 "$conversations" "$own"
echo "--- restarts"
one
await_idle
one
"$holdfast" --config "$file" down > "$work_dir/down.txt"
up
"$holdfast" --config "$file" status
du -sh "$work_dir"/data/* 2> "$work_dir/du.txt" || du -sh "$work_dir"
