#!/usr/bin/env bash
# Simulates machines with network namespaces connected to a switch. It starts three servers as the README says, and
# chats from a fourth machine that has only their addresses. Under load, it replaces the servers' public certificate,
# partitions the network in one and both directions, and moves the third machine to another address. It then compares
# the three databases, and searches all captured packets for messages, names and passwords:
#   test-scripts/multi-machine.sh [--keep]
# --keep keeps the logs, packets and databases. Needs Linux, root, and `ip`, `tcpdump` and `openssl` (Debian:
# apt-get install iproute2 tcpdump openssl). It changes nothing outside its own namespaces. Exits with status 0 only if
# no message was lost, duplicated or reordered, and nothing was sent in plain text.
set -euo pipefail
unset CDPATH

say() { printf '%s\n' "$*"; }
die() { say "multi-machine.sh: $*" >&2; exit 2; }

keep=no
case ${1-} in
  "") ;;
  --keep) keep=yes ;;
  -h | --help) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"; exit 0 ;;
  *) die "unknown: $1 (see --help)" ;;
esac
[ "$(id -u)" = 0 ] || die "network namespaces need root: sudo $0"
for tool in ip:iproute2 tcpdump:tcpdump openssl:openssl; do
  command -v "${tool%:*}" >/dev/null || die "\`${tool%:*}\` is missing: apt-get install ${tool#*:}"
done

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
run=$root/setup_distributed.sh
"$run" build
# Compiles the tests while there is a network.
"$root/test-scripts/test-java.sh" --version >/dev/null || die "the tests do not compile"

# Unique names, so that concurrent runs do not collide.
tag=hf$$
switch=$tag-switch
net=10.77.0
machines="1 2 3"
console=4
client_port=8091
peer_port=8081

# The duration of a partition, which must exceed the longest election timeout.
cut_seconds=5
start_seconds_max=30
# Servers look for a new certificate every 10 s.
certificate_seconds_max=30

work_dir=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-machines-XXXXXX")
# The operator's copy of the configuration. Each machine has its own, and its own data, in machine-N.
config=$work_dir/servers.properties
# Each run is a new cluster at the same addresses, so clients must not remember the previous cluster's key.
export XDG_CONFIG_HOME=$work_dir/settings
pids=()
verifier=""
capture=""
passed=no

on() { ip netns exec "$tag-$1" "${@:2}"; }

# Stops the processes that this run started, and removes its namespaces.
clean_up() {
  trap - EXIT INT TERM
  exec 8>&- || true
  local pid
  for pid in "${pids[@]}" $verifier $capture; do
    kill "$pid" 2>/dev/null || true
  done
  for pid in "${pids[@]}" $verifier $capture; do
    wait "$pid" 2>/dev/null || true
  done
  for machine in switch $machines $console; do
    ip netns delete "$tag-$machine" 2>/dev/null || true
  done
  if [ $passed = yes ] && [ $keep = no ]; then
    rm -rf "$work_dir"
  else
    say "Logs and databases are in $work_dir"
  fi
}
trap clean_up EXIT
trap 'exit 130' INT TERM

# ---- the machines

ip netns add "$switch"
on switch ip link set lo up
on switch ip link add bridge0 type bridge
on switch ip addr add "$net.254/24" dev bridge0
on switch ip link set bridge0 up
for machine in $machines $console; do
  ip netns add "$tag-$machine"
  # Create the interfaces inside the namespaces, so that their names cannot collide with others.
  on switch ip link add "port$machine" type veth peer name eth0 netns "$tag-$machine"
  on switch ip link set "port$machine" master bridge0 up
  on "$machine" ip link set lo up
  on "$machine" ip addr add "$net.$machine/24" dev eth0
  on "$machine" ip link set eth0 up
done

mac_of() { on "$1" cat /sys/class/net/eth0/address; }

# Silently drops packets from machine $1 to machine $2 by sending them to a nonexistent MAC address. The reverse
# direction still works.
cut_one_way() { on "$1" ip neigh replace "$net.$2" lladdr 02:00:00:00:00:01 dev eth0 nud permanent; }
mend_one_way() { on "$1" ip neigh replace "$net.$2" lladdr "$(mac_of "$2")" dev eth0 nud reachable; }
pull_cable() { on switch ip link set "port$1" down; }
plug_cable() { on switch ip link set "port$1" up; }

# ---- packet capture

packets=$work_dir/packets.pcap
(exec ip netns exec "$switch" tcpdump -Z root -i any -s 0 -B 16384 -U -w "$packets" tcp or udp >"$work_dir/tcpdump.txt" 2>&1) &
capture=$!
until [ -s "$packets" ]; do
  kill -0 $capture 2>/dev/null || { cat "$work_dir/tcpdump.txt"; exit 1; }
  sleep 0.1
done
# Send a plain-text marker. If the search cannot find it, the capture proves nothing.
on 1 bash -c "printf 'sent in the clear' >/dev/udp/$net.2/9"

# ---- the servers

# Installs a certificate for the name $1, as certbot would. The key comes first; a server loads the pair only if they
# match.
new_certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 30 -subj "/CN=$1" \
    -keyout "$work_dir/new.key" -out "$work_dir/new.pem" 2>/dev/null
  mv "$work_dir/new.key" "$work_dir/public.key"
  mv "$work_dir/new.pem" "$work_dir/public.pem"
}
# Prints the name in the certificate that server $1 presents to third-party clients.
certificate_of() {
  on switch openssl s_client -connect "$net.$1:$client_port" </dev/null 2>/dev/null | openssl x509 -noout -subject 2>/dev/null |
    sed 's/.*CN *= *//'
}
new_certificate first.example

printf '%s\n' "cluster.name=machines" "tls.certificate=$work_dir/public.pem" "tls.key=$work_dir/public.key" >"$config"
for machine in $machines; do
  printf 'server.%s=%s.%s:%s:%s\n' "$machine" "$net" "$machine" $client_port $peer_port >>"$config"
done
(umask 077; head -c 33 /dev/urandom | base64 >"$work_dir/cluster.secret")
mkdir "$work_dir/data" "$work_dir/machine-$console"
for machine in $machines; do
  mkdir "$work_dir/machine-$machine"
  cp -p "$config" "$work_dir/cluster.secret" "$work_dir/machine-$machine"
  # The verifier compares the databases through these links.
  ln -s "../machine-$machine/data/server-$machine" "$work_dir/data"
done
grep '^server\.' "$config" >"$work_dir/machine-$console/servers.properties"

# Starts server $1 on its machine with the remaining arguments. Sets `started` to its pid.
started=""
start() {
  # exec makes the pid the server's own. Descriptor 8 must not be inherited, because closing it tells the verifier to
  # finish.
  (exec ip netns exec "$tag-$1" "$run" "${@:2}" --config "$work_dir/machine-$1/servers.properties" \
    >>"$work_dir/server-$1.log" 2>&1 8>&-) &
  started=$!
  pids+=("$started")
}

# Prints the cluster's status as one line of JSON, queried from the switch.
view() { on switch "$run" status --json --config "$config" 2>/dev/null || true; }

# Waits until $1 voters are up.
await_up() {
  local deadline=$((SECONDS + start_seconds_max))
  until [ "$(view | grep -o '"up":true' | wc -l)" -ge "$1" ]; do
    [ $SECONDS -lt $deadline ] || { view; say "FAILED: fewer than $1 servers are up after $start_seconds_max s"; exit 1; }
    sleep 0.5
  done
}

declare -A pid_of
for machine in $machines; do
  start "$machine" "$machine"
  pid_of[$machine]=$started
done
await_up 3
primary() { view | sed -n 's/.*"primary":"\([0-9]*\)".*/\1/p'; }
say "Three machines, $net.1 to $net.3; server $(primary) is primary."

# Runs the console on its machine, with the given options.
chat() {
  XDG_CONFIG_HOME=$work_dir/machine-$console/settings on $console "$run" chat "$@" \
    --config "$work_dir/machine-$console/servers.properties" >"$work_dir/console.txt" 2>&1 ||
    { cat "$work_dir/console.txt"; say "FAILED: the console on machine $console"; exit 1; }
}
password="password of anna"
printf '%s\n' "/register anna" "$password" "/msg anna message 1 of anna" | chat --plain
say "A console on $net.$console, which has no secret, has signed up and sent a message."

mkfifo "$work_dir/go-on"
(exec ip netns exec "$switch" "$root/test-scripts/test-java.sh" holdfast.tools.WriteVerifier "$config" <"$work_dir/go-on" >"$work_dir/verifier.txt" 2>&1) &
verifier=$!
exec 8>"$work_dir/go-on"
until grep -q "writers are running" "$work_dir/verifier.txt"; do
  kill -0 $verifier 2>/dev/null || { cat "$work_dir/verifier.txt"; exit 1; }
  sleep 0.2
done

# ---- faults

others() { for machine in $machines; do [ "$machine" = "$1" ] || printf '%s ' "$machine"; done; }

say "The public certificate is replaced on all servers."
[ "$(certificate_of 1)" = first.example ] || { say "FAILED: server 1 does not show its public certificate"; exit 1; }
new_certificate second.example
deadline=$((SECONDS + certificate_seconds_max))
for machine in $machines; do
  until [ "$(certificate_of "$machine")" = second.example ]; do
    [ $SECONDS -lt $deadline ] || { say "FAILED: server $machine still shows the old certificate after $certificate_seconds_max s"; exit 1; }
    sleep 0.5
  done
done

first=$(primary)
read -r second third <<<"$(others "$first")"
say "Dropping packets from server $first, the primary, to server $second for $cut_seconds s."
cut_one_way "$first" "$second"
sleep $cut_seconds
mend_one_way "$first" "$second"

say "Dropping packets from servers $second and $third to server $first for $cut_seconds s: it can send but not receive."
cut_one_way "$second" "$first"
cut_one_way "$third" "$first"
sleep $cut_seconds
mend_one_way "$second" "$first"
mend_one_way "$third" "$first"
await_up 3

first=$(primary)
say "The cable of server $first, the primary, is pulled for $cut_seconds s."
pull_cable "$first"
sleep $cut_seconds
plug_cable "$first"
await_up 3

say "Machine 3 gets another address, $net.33."
kill "${pid_of[3]}"
wait "${pid_of[3]}" || true
on 3 ip addr del "$net.3/24" dev eth0
on 3 ip addr add "$net.33/24" dev eth0
on switch "$run" move 3 "$net.33:$client_port:$peer_port" --config "$config"
start 3 server 3 --address "$net.33:$client_port:$peer_port" --seed "$net.1:$peer_port"
await_up 3

# ---- results

exec 8>&-
status=0
wait $verifier || status=$?
verifier=""
cat "$work_dir/verifier.txt"
[ $status = 0 ] || exit 1

printf '%s\n' "$password" "/history @anna" | chat --batch --user anna
grep -q "message 1 of anna" "$work_dir/console.txt" || { say "FAILED: the console does not show its message"; exit 1; }
say "The console still finds the cluster, and its message."

kill $capture
wait $capture || true
capture=""
grep -qa 'sent in the clear' "$packets" || { say "FAILED: the packets were not recorded"; exit 1; }
if grep -aoE -m 3 'writer-[0-9]+|(message|password) .{0,3}of|"type":"[A-Z_]+"' "$packets"; then
  say "FAILED: the text above was sent unencrypted"
  exit 1
fi
say "Nothing could be read in $(du -h "$packets" | cut -f1) of recorded packets."
passed=yes
