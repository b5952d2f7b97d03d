#!/usr/bin/env bash
# Measures start-up, `backup`, `check` and a new member's snapshot transfer with MESSAGES (default 1,600,000) from one day.
# The baseline is sqlite3's .backup, integrity_check and sha256sum of the same file. Prints the elapsed time, its ratio to
# the baseline, and the CPU time of the command and the servers. Needs Linux and sqlite3.
#   test-scripts/copy-times.sh [MESSAGES] [--data DIR] [--program FILE] [--writer]
#     --data DIR       keeps the generated data directory there, or reuses an existing one
#     --program FILE   measures another version's setup_distributed.sh
#     --writer         also measures one writer: alone, during backups, and during checks
# Takes a few minutes and 2 GB for 1,600,000 messages, mostly to generate them.
set -euo pipefail
unset CDPATH
export LC_NUMERIC=C
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
program=$root/setup_distributed.sh
messages=1600000
data=
writer=no
while [ $# -gt 0 ]; do
  case $1 in
    --data) data=$2; shift 2 ;;
    --program) program=$2; shift 2 ;;
    --writer) writer=yes; shift ;;
    *[!0-9]* | '') sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}" >&2; exit 2 ;;
    *) messages=$1; shift ;;
  esac
done

wait_seconds=900
work_dir=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-copy-XXXXXX")
data=${data:-$work_dir/generated}
server=$work_dir/data/server-1
printf '%s\n' server.1=127.0.0.1:28191:28181 http.address=off web.address=off backup.dir=off > "$work_dir/servers.properties"

holdfast() { "$program" "$@" --config "$work_dir/servers.properties"; }
quietly() { "$@" >> "$work_dir/output.txt" 2>&1; }
finish() {
  if [ "$1" -ne 0 ]; then
    tail -n 20 "$work_dir/output.txt" >&2 || true
  fi
  quietly holdfast down || true
  rm -rf "$work_dir"
}
trap 'finish $?' EXIT
trap 'exit 130' INT TERM

# Adds 400 accounts and their direct messages to the backup of an empty cluster, and restores it. Each text is two pieces
# of the documentation, so that it compresses as prose does.
generate() {
  quietly holdfast up --wait "$wait_seconds"
  quietly holdfast backup "$work_dir/seed.backup"
  cat "$root"/docs/*.md | LC_ALL=C tr -cs 'A-Za-z,.' ' ' | fold -w 48 > "$work_dir/pieces.txt"
  sqlite3 -bail "$work_dir/seed.backup" <<END
CREATE TEMP TABLE piece(text TEXT);
.separator "\t"
.import $work_dir/pieces.txt piece
INSERT INTO account(id, username, password_hash, generation, created, last_seen)
  SELECT 1000 + value, 'user' || value, 'none', 1, time, time FROM state, generate_series(0, 399);
WITH pieces(n) AS MATERIALIZED (SELECT count(*) FROM piece)
INSERT INTO message(id, low, high, seq, sender, time, text, reply_to, reply_to_seq, request_id, payload_high, payload_low)
  SELECT 2000 + value, 1000 + value % 200, 1200 + value % 200, 1 + value / 200, 1000 + value % 400, time,
    (SELECT text FROM piece WHERE rowid = 1 + value * 7919 % n)
      || (SELECT text FROM piece WHERE rowid = 1 + value * value % 1000003 % n),
    0, 0, lower(hex(randomblob(8))) || '-' || value, random(), random()
  FROM state, pieces, generate_series(0, $messages - 1);
UPDATE state SET applied_index = 2000 + $messages, applied_id = 2000 + $messages;
END
  rm -f "$work_dir/seed.backup.sha256"
  quietly holdfast restore --yes "$work_dir/seed.backup"
  rm "$work_dir/seed.backup"
  quietly holdfast up --wait "$wait_seconds"
  until [ "$(sqlite3 -readonly "$server/search.db" 'SELECT id FROM searched')" -ge $((1999 + messages)) ]; do
    sleep 2
  done
  quietly holdfast down
  mv "$server" "$data"
}

# Prints the CPU time, in clock ticks, of the running servers and of this script's finished commands.
ticks() {
  local pid
  {
    for pid in $(cat "$work_dir"/data/server-*/pid 2>/dev/null | awk '/^[0-9]+$/'); do
      awk '{ print $14 + $15 }' "/proc/$pid/stat"
    done
    awk '{ print $16 + $17 }' "/proc/$$/stat"
  } | awk '{ sum += $1 } END { print sum }'
}

# row NAME SECONDS [REST]
row() { awk -v name="$1" -v s="$2" -v r="$reference" -v rest="${3:-}" 'BEGIN { printf "%-42s %6.1f s %5.1f times%s\n", name, s, s / r, rest }'; }

# measure NAME COMMAND...: prints a row. The first row is the reference for the others.
reference=
measure() {
  local name=$1 before begun elapsed
  shift
  before=$(ticks)
  begun=$EPOCHREALTIME
  quietly "$@"
  elapsed=$(awk -v a="$begun" -v b="$EPOCHREALTIME" 'BEGIN { print b - a }')
  reference=${reference:-$elapsed}
  row "$name" "$elapsed" "$(awk -v t=$(($(ticks) - before)) -v hz="$(getconf CLK_TCK)" 'BEGIN { printf "   CPU %6.1f s", t / hz }')"
}

three_commands() {
  sqlite3 "$server/holdfast.db" ".backup $work_dir/sqlite.backup"
  sqlite3 "$work_dir/sqlite.backup" 'PRAGMA integrity_check'
  sha256sum "$work_dir/sqlite.backup"
}

# Starts the new member, and returns when it has installed its snapshot and serves clients.
copy() {
  holdfast up 2 --wait "$wait_seconds"
  holdfast health 2 --wait "${wait_seconds}s"
}

# Prints when the new member first logged the text $1, in seconds.
logged() { date -d "$(grep -m 1 "$1" "$work_dir/data/server-2/server.log" | cut -d ' ' -f 1)" +%s.%N; }

# write_during NAME COMMAND...: prints the rate of one writer while the command is repeated.
write_during() {
  local name=$1 bench
  shift
  holdfast bench --outstanding 1 --seconds 10 > "$work_dir/bench.txt" &
  bench=$!
  while kill -0 "$bench" 2>/dev/null; do
    rm -f "$work_dir/holdfast.backup"
    quietly "$@"
  done
  wait "$bench"
  printf '%-42s %s\n' "one writer, $name" "$(cat "$work_dir/bench.txt")"
}

[ -d "$data" ] || generate
mkdir -p "$work_dir/data"
cp -a "$data" "$server"
sync
echo "$(sqlite3 "$server/holdfast.db" 'SELECT count(*) FROM message') messages," \
  "$(du -m "$server/holdfast.db" | cut -f 1) MiB; load average $(cut -d ' ' -f 1 /proc/loadavg) on $(nproc) cores"
measure ".backup, integrity_check and sha256sum" three_commands
rm "$work_dir/sqlite.backup"
measure "start" holdfast up --wait "$wait_seconds"
measure "backup" holdfast backup "$work_dir/holdfast.backup"
measure "check" holdfast check
if [ "$writer" = yes ]; then
  write_during alone sleep 1
  write_during "during backups" holdfast backup "$work_dir/holdfast.backup"
  write_during "during checks" holdfast check
fi
quietly holdfast add 2 127.0.0.1:28192:28182
measure "a new member's copy, with its two starts" copy
row "the copy alone" "$(awk -v a="$(logged 'receiving a snapshot')" -v b="$(logged 'installed the snapshot')" 'BEGIN { print b - a }')"
