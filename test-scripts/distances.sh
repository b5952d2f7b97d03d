#!/usr/bin/env bash
# Measures three servers at distant sites. Takes a minute per distance or case:
#   test-scripts/distances.sh 0 40 80 160 300 160/1    round trips in ms; packet loss in percent after the slash
#   test-scripts/distances.sh narrow outage            cases with real TCP over delayed packets; exit status 1 if one fails
# The cases run in network namespaces, on links of 10 Mbit/s with a round trip of 160 ms:
#   narrow    64 outstanding messages of 4,000 characters cause no election
#   outage    after a backup's link was down for 4 s, its clients wait at most 1 s plus four round trips
# They need root, and Debian's iproute2, vde-switch and vde-wirefilter. These variables change them: ROUND_TRIP_MS, MBITS,
# QUEUE_MS (the routers' buffers), CONGESTION (bbr or cubic), and LAUNCHER (setup_distributed.sh of another version).
set -euo pipefail
unset CDPATH
home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
"$home/setup_distributed.sh" build
case ${1-} in
  narrow | outage) ;;
  *) exec "$home/test-scripts/test-java.sh" "-Dholdfast.jar=$home/target/holdfast.jar" holdfast.tools.Distances "$@" ;;
esac

die() { echo "distances.sh: $*" >&2; exit 2; }
[ "$(id -u)" = 0 ] || die "network namespaces need root: sudo $0 $*"
for tool in tc:iproute2 vde_switch:vde-switch wirefilter:vde-wirefilter; do
  command -v "${tool%:*}" >/dev/null || die "\`${tool%:*}\` is missing: apt-get install ${tool#*:}"
done
# Compiles the tests while there is a network.
"$home/test-scripts/test-java.sh" --version >/dev/null

round_trip_ms=${ROUND_TRIP_MS:-160}
tag=hf$$
net=10.77.0
sites="1 2 3"
work_dir=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-sites-XXXXXX")
config=$work_dir/servers.properties
pids=()
passed=no

on() { ip netns exec "$tag-$1" "${@:2}"; }

# Starts a process in a namespace. Its output goes to the file $2.
start() {
  (exec ip netns exec "$tag-$1" "${@:3}" <&8 >>"$work_dir/$2" 2>&1) &
  pids+=($!)
}

clean_up() {
  trap - EXIT INT TERM
  disown -a
  kill -KILL "${pids[@]}" 2>/dev/null || true
  for name in network clients $sites; do
    ip netns delete "$tag-$name" 2>/dev/null || true
  done
  if [ $passed = yes ]; then rm -rf "$work_dir"; else echo "The logs are in $work_dir"; fi
}
trap clean_up EXIT
trap 'exit 130' INT TERM

# wirefilter and vde_switch exit at the end of their input, so give them one that never ends.
mkfifo "$work_dir/input"
exec 8<>"$work_dir/input"

# server - portN - siteN - nearN - wirefilter - farN - internet. Each packet passes two sites' filters each way.
ip netns add "$tag-network"
ip netns add "$tag-clients"
on network ip link add internet up type bridge
printf '%s\n' cluster.name=sites "cluster.secret=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')" "data.dir=$work_dir/data" \
  client.plaintext=yes web.address=off http.address=off >"$config"
chmod 600 "$config"
for site in $sites; do
  ip netns add "$tag-$site"
  on network ip link add "site$site" up type bridge
  on network ip link add "port$site" type veth peer name eth0 netns "$tag-$site" address "02:00:00:00:00:0$site"
  on network ip tuntap add "near$site" mode tap
  on network ip tuntap add "far$site" mode tap
  on network ip link set "far$site" master internet up
  for device in "port$site" "near$site"; do
    on network ip link set "$device" master "site$site" up
    on network tc qdisc add dev "$device" root tbf rate "${MBITS:-10}mbit" burst 16k latency "${QUEUE_MS:-20}ms"
  done
  start network filters.log vde_switch --hub --tap "near$site" --sock "$work_dir/switch-$site"
  until [ -S "$work_dir/switch-$site/ctl" ]; do
    kill -0 "${pids[-1]}" || die "vde_switch has exited"
    sleep 0.1
  done
  start network filters.log wirefilter -v "$work_dir/switch-$site:tap://far$site" -d $((round_trip_ms / 4))

  on "$site" ip link set lo up
  on "$site" ip address add "$net.$site/32" dev eth0
  on "$site" ip link set eth0 up
  on "$site" ip route add "$net.0/24" dev eth0 congctl "${CONGESTION:-bbr}"
  for other in $sites; do
    on "$site" ip neigh add "$net.$other" lladdr "02:00:00:00:00:0$other" dev eth0
  done

  # Clients reach each server without delay.
  on clients ip link add "to$site" type veth peer name eth1 netns "$tag-$site"
  on clients ip address add "10.77.$site.1/24" dev "to$site"
  on clients ip link set "to$site" up
  on clients ip route add "$net.$site" via "10.77.$site.2"
  on "$site" ip address add "10.77.$site.2/24" dev eth1
  on "$site" ip link set eth1 up
  echo "server.$site=$net.$site:8091:8081" >>"$config"
done

for site in $sites; do
  start "$site" "server-$site.log" "${LAUNCHER:-$home/setup_distributed.sh}" "$site" --config "$config"
done
on clients "$home/test-scripts/test-java.sh" holdfast.tools.DistantSites "$net" "$tag-network" "$round_trip_ms" "$@"
passed=yes
