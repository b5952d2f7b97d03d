#!/usr/bin/env bash
# Tests the installation on booted Debian machines without Java:
#   test-scripts/install.sh [--keep] [--packages DIR] [single | advice | cluster]...
#   single    the archive; then the Debian package, which must keep its messages through kill -9, a reboot, an upgrade
#             and removal
#   advice    the service starts after root or a user has followed a message's advice about a file
#   cluster   the commands of docs/OPERATING.md on three machines, with Pebble as the CA: go live, sign up by the link,
#             kill a server, lose all machines, and restore on new ones
# The default is all parts. --keep keeps the machines' files and logs. --packages uses a release that is already built.
# Needs root, a Debian mirror, and apt-get install mmdebstrap systemd-container iproute2 pebble openssl curl.
# Takes 10 minutes, including the build. Exits with status 0 only if all checks pass.
set -euo pipefail
unset CDPATH

say() { printf '%s\n' "$*"; }
fail() { say "$*"; exit 1; }
die() { say "install.sh: $*" >&2; exit 2; }

keep=no
packages=""
parts=()
while [ $# -gt 0 ]; do
  case $1 in
    --keep) keep=yes ;;
    --packages) packages=${2:?--packages needs a directory}; shift ;;
    single | advice | cluster) parts+=("$1") ;;
    -h | --help) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"; exit 0 ;;
    *) die "unknown: $1 (see --help)" ;;
  esac
  shift
done
[ ${#parts[@]} -gt 0 ] || parts=(single advice cluster)
[ "$(id -u)" = 0 ] || die "only root can boot a container: sudo $0"
for tool in mmdebstrap systemd-nspawn dpkg-deb ip pebble openssl curl; do
  command -v $tool >/dev/null || die "$tool is missing: see --help"
done

suite=bookworm
chat_seconds_max=60
# Shorter than the five minutes that the servers wait after a failed certificate order.
wait_seconds_max=120

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work_dir=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-install-XXXXXX")
tag=$(basename "$work_dir")
# The machine that the functions below act on. Machine N has the address 10.0.0.N.
machine=1
# The process of each running machine, by number.
containers=()
helpers=()
passed=no

# ---- the machines

# Prints the control groups to create for the machines. If the host runs systemd, it creates them instead.
control_groups() {
  local hierarchy
  for hierarchy in /sys/fs/cgroup /sys/fs/cgroup/unified /sys/fs/cgroup/systemd; do
    if [ ! -d /run/systemd/system ] && [ -e $hierarchy/cgroup.procs ]; then
      printf '%s\n' "$hierarchy/$tag"
    fi
  done
}

# Runs a command at 10.0.0.9, outside the machines. Their network has no route to any other.
outside() { ip netns exec "$tag" "$@"; }

connect_machines() {
  local number
  ip netns add "$tag"
  outside ip link set lo up
  outside ip link add bridge0 up type bridge
  outside ip address add 10.0.0.9/24 dev bridge0
  for number in 1 2 3; do
    ip netns add "$tag-$number"
    outside ip link add "port$number" up master bridge0 type veth peer name eth0 netns "$tag-$number"
    ip -netns "$tag-$number" address add "10.0.0.$number/24" dev eth0
    ip -netns "$tag-$number" link set eth0 up
    ip -netns "$tag-$number" link set lo up
  done
}

# Runs a command for machine $1.
on() {
  local machine=$1
  shift
  "$@"
}

# Replaces the machine with an empty one, and boots it.
new_machine() {
  shut_down
  rm -rf "${work_dir:?}/$machine"
  cp -a "$work_dir/bare" "$work_dir/$machine"
  boot
}

boot() {
  local group options=(--quiet --boot --network-namespace-path="/run/netns/$tag-$machine" --register=no)
  (
    for group in $(control_groups); do
      mkdir -p "$group/$machine"
      echo "$BASHPID" >"$group/$machine/cgroup.procs"
    done
    [ -d /run/systemd/system ] || options+=(--keep-unit)
    exec systemd-nspawn "${options[@]}" --machine="$tag-$machine" --directory="$work_dir/$machine" </dev/null >>"$work_dir/console.log" 2>&1
  ) &
  containers[machine]=$!
  local deadline=$((SECONDS + wait_seconds_max))
  until inside systemctl is-system-running --wait >/dev/null 2>&1; do
    kill -0 "${containers[machine]}" 2>/dev/null || { cat "$work_dir/console.log"; die "machine $machine does not start"; }
    [ $SECONDS -lt $deadline ] || { inside systemctl --failed; die "machine $machine did not boot within $wait_seconds_max s"; }
    sleep 0.5
  done
}

init_pid() { cut -d ' ' -f 1 "/proc/${containers[machine]}/task/${containers[machine]}/children"; }

# Runs a command as root on the machine.
inside() {
  nsenter --target "$(init_pid)" --all --root --wd -- env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root "$@"
}

# Runs a shell command as the machine's ordinary user, in her home directory. She may use sudo.
anna() { inside runuser --login anna --command "$1"; }

shut_down() {
  if [ -n "${containers[machine]-}" ]; then
    kill "${containers[machine]}" 2>/dev/null || true
    wait "${containers[machine]}" || true
    containers[machine]=""
  fi
}

# Ends all processes of the machine at once.
cut_power() {
  kill -9 "$(init_pid)"
  shut_down
}

clean_up() {
  trap - EXIT INT TERM
  set +e
  local group
  [ ${#helpers[@]} = 0 ] || kill "${helpers[@]}"
  for machine in 1 2 3; do
    shut_down
    ip netns delete "$tag-$machine"
    rm -rf "/run/systemd/nspawn/propagate/$tag-$machine"
  done 2>/dev/null
  ip netns delete "$tag" 2>/dev/null
  for group in $(control_groups); do
    [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {} \;
  done
  if [ $keep = yes ]; then
    say "The machines' files and logs are in $work_dir"
  else
    rm -rf "$work_dir"
  fi
  [ $passed = yes ] || say "FAILED"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

# ---- what a user does

# Runs a command until it succeeds.
await() {
  local what=$1 deadline=$((SECONDS + wait_seconds_max))
  shift
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $deadline ] || { inside journalctl --no-pager -n 30 -u holdfast || true; say "not within $wait_seconds_max s: $what"; exit 1; }
    sleep 0.5
  done
}

# Sends lines to the client port, as `nc` would, and prints the responses.
send() {
  anna "exec 3<>/dev/tcp/127.0.0.1/8091; cat >&3; cat <&3" <<<"$1"
}

# Creates anna's account and writes her a message.
write() {
  send '{"type":"REGISTER","payload":{"username":"anna","password":"correct horse"}}
{"type":"LOGIN","payload":{"username":"anna","password":"correct horse"}}
{"type":"SEND","id":1,"request_id":"a-1","payload":{"to":"@anna","text":"'"$1"'"}}
QUIT' | grep '"type":"OK","id":1,' >/dev/null || { say "the message was not accepted"; exit 1; }
}

# Reads her messages with the console client $1, and looks for the text $2.
reads() {
  anna "printf '%s\n' 'correct horse' '/history @anna 5' | $1 chat --batch --user anna" | grep -F "$2"
}

must_read() {
  reads "$@" >/dev/null || { say "the message is gone: $2"; exit 1; }
}

# ---- one machine

main_pid() { inside systemctl show --property MainPID --value holdfast; }
has_new_pid() { local now; now=$(main_pid); [ "$now" != 0 ] && [ "$now" != "$1" ]; }

part_single() {
  local began took before
  new_machine
  ! inside sh -c 'command -v java' || die "the machine already has Java"

  began=$SECONDS
  anna 'tar xzf /home/anna/holdfast-*.tar.gz && mv holdfast-*/ holdfast && holdfast/holdfast up'
  write "from the archive"
  must_read holdfast/holdfast "from the archive"
  took=$((SECONDS - began))
  anna 'holdfast/holdfast down' >/dev/null
  say "The archive: five servers and a chat, $took s after unpacking began."
  [ $took -le $chat_seconds_max ] || { say "more than $chat_seconds_max s"; exit 1; }

  began=$SECONDS
  inside sh -c 'dpkg --install /home/anna/holdfast_*.deb' >/dev/null 2>&1
  await "a primary" anna 'holdfast status'
  write "from the package"
  must_read holdfast "from the package"
  took=$((SECONDS - began))
  say "The package: a service and a chat, $took s after the installation began."
  [ $took -le $chat_seconds_max ] || { say "more than $chat_seconds_max s"; exit 1; }

  anna 'exec 3<>/dev/tcp/127.0.0.1/9091; printf "GET /metrics HTTP/1.0\r\n\r\n" >&3; cat <&3' | grep '^jvm_' >/dev/null ||
    { say "no metrics: does the runtime lack a module?"; exit 1; }

  before=$(main_pid)
  inside sh -c "kill -9 $before"
  await "a restart after kill -9" has_new_pid "$before"
  await "a primary after kill -9" anna 'holdfast status'
  must_read holdfast "from the package"
  say "kill -9: the service came back."

  shut_down
  boot
  await "a primary after the reboot" anna 'holdfast status'
  must_read holdfast "from the package"
  say "Reboot: the service came back."

  inside sh -c 'echo "log.keep=512MiB" >>/etc/holdfast/servers.properties'
  dpkg-deb --raw-extract "$packages"/holdfast_*.deb "$work_dir/next"
  echo "# Changed by the next version." >>"$work_dir/next/usr/share/holdfast/servers.properties"
  sed -i 's/^Version: .*/&+next/' "$work_dir/next/DEBIAN/control"
  dpkg-deb -Zgzip -z1 --root-owner-group --build "$work_dir/next" "$work_dir/$machine/srv/next.deb" >/dev/null
  before=$(main_pid)
  inside dpkg --install /srv/next.deb >/dev/null
  has_new_pid "$before" || { say "the upgrade did not restart the service"; exit 1; }
  inside grep -q log.keep /etc/holdfast/servers.properties || { say "the upgrade replaced the configuration"; exit 1; }
  await "a primary after the upgrade" anna 'holdfast status'
  must_read holdfast "from the package"
  say "Upgrade: the service was restarted and the configuration was kept."

  inside dpkg --remove holdfast >/dev/null
  ! inside sh -c 'cat /proc/[0-9]*/cmdline' | grep -aq /usr/lib/holdfast || { say "a server runs after the removal"; exit 1; }
  inside dpkg --purge holdfast 2>&1 | grep -F /var/lib/holdfast
  inside test -s /var/lib/holdfast/server-1/holdfast.db || { say "the removal deleted the messages"; exit 1; }
  inside dpkg --install /srv/next.deb >/dev/null
  await "a primary after the second installation" anna 'holdfast status'
  must_read holdfast "from the package"
  say "Removed, purged and installed again: the messages are there."

  # The configuration of an early package has no backup.dir.
  as_root 'sed -i /^backup.dir/d /etc/holdfast/servers.properties
    echo web.address=0.0.0.0 >>/etc/holdfast/servers.properties
    systemctl restart holdfast'
  await "a backup in data.dir" as_root 'ls /var/lib/holdfast/backups/*.backup'
  await "the marker" inside test -e /var/backups/holdfast/servers.properties.in-use
  as_root 'systemctl stop holdfast; mv /var/lib/holdfast /var/lib/unmounted; systemctl start holdfast'
  await "advice about the lost data" as_root 'holdfast status | grep -F in-use'
  as_root 'systemctl stop holdfast; rm -r /var/lib/holdfast; mv /var/lib/unmounted /var/lib/holdfast; systemctl start holdfast'
  await "a primary with the data back" anna 'holdfast status'
  must_read holdfast "from the package"
  say "Lost data: the service waited for it."
}

# ---- advice

# Prints the service's log since its last start.
service_log() {
  inside journalctl --sync
  inside journalctl --output cat "_SYSTEMD_INVOCATION_ID=$(inside systemctl show --property InvocationID --value holdfast)"
}

# Prints the command that the service's log suggests, in a line that contains $1.
# shellcheck disable=SC2016
advice() { service_log | grep -F "$1" | grep -o '`[^`]*sudo [^`]*`' | tail -n 1 | tr -d '`' | grep .; }

as_root() { inside sh -ec "$1"; }

# Lets root cause a fault with the command $2. Then $1 follows the advice in the log line that contains $3.
follow() {
  local command
  as_root "systemctl stop holdfast; cd /etc/holdfast; $2"
  inside systemctl start holdfast 2>/dev/null || true
  await "advice about $3" advice "$3"
  command=$(advice "$3")
  "$1" "$command"
  inside systemctl restart holdfast
  await "a primary after $command" anna 'sudo holdfast status'
  ! advice "$3" >/dev/null || fail "the advice did not help: $command"
  say "  $1: $command"
}

part_advice() {
  local who said
  new_machine
  as_root 'dpkg --install /home/anna/holdfast_*.deb' >/dev/null 2>&1
  say "Following advice:"
  for who in anna as_root; do
    follow $who 'rm -f cluster.secret; sed -i s/=127.0.0.1:/=10.0.0.1:/ servers.properties' "a shared secret"
    follow $who 'chown root: cluster.secret; chmod 644 cluster.secret' "every user can read"
    follow $who 'chown root: cluster.secret; chmod 600 cluster.secret' "cannot access"
    follow $who 'chown root: . cluster.secret; chmod 600 cluster.secret' "cannot access"
    follow $who 'chown holdfast: .; chown root: /var/lib/holdfast/server-1/holdfast.db' "cannot access"
    follow $who "sed -i 's,^backup.dir=.*,backup.dir=/mnt/$who,' servers.properties" "may not create"
  done
  for who in status 'user list' up 'init 10.0.0.1 https://chat.example.org anna' 'restore some.backup'; do
    ! said=$(anna "holdfast $who" 2>&1) || fail "$who worked without sudo"
    [[ $said == *sudo* && $said != *chown* ]] || fail "$who without sudo: $said"
  done
  inside systemctl stop holdfast
  for who in status up; do
    said=$(anna "sudo holdfast $who" 2>&1) || true
    [[ $said == *"sudo systemctl start holdfast"* ]] || fail "$who while the service is stopped: $said"
  done
  say "Without sudo, commands suggest sudo; while the service is stopped, they suggest systemctl."
}

# ---- three machines

site=chat.example.org

# Prints the first command line of docs/OPERATING.md that contains $1, without its comment.
documented() { grep -m 1 -E "^sudo .*$1" "$root/docs/OPERATING.md" | sed 's/ *#.*//'; }

# Starts Pebble, and a DNS server that has all records from the start. Pebble connects to a name's first address. For
# the shared name that is machine 3, so every order fails until the last server has joined.
start_ca() {
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext subjectAltName=IP:10.0.0.9 -days 2 \
    -keyout "$work_dir/pebble.key" -out "$work_dir/pebble.pem" 2>/dev/null
  cat >"$work_dir/pebble.json" <<END
{"pebble": {"listenAddress": "10.0.0.9:14000", "managementListenAddress": "10.0.0.9:15000",
  "certificate": "$work_dir/pebble.pem", "privateKey": "$work_dir/pebble.key", "httpPort": 80, "tlsPort": 443}}
END
  ip netns exec "$tag" pebble-challtestsrv -defaultIPv4= -defaultIPv6= -http01= -https01= -tlsalpn01= >"$work_dir/dns.log" 2>&1 &
  helpers+=($!)
  PEBBLE_VA_NOSLEEP=1 ip netns exec "$tag" pebble -config "$work_dir/pebble.json" -dnsserver 127.0.0.1:8053 >"$work_dir/pebble.log" 2>&1 &
  helpers+=($!)
  await "the DNS server" add_record $site '"10.0.0.3", "10.0.0.2", "10.0.0.1"'
  for number in 1 2 3; do
    add_record "s$number.$site" "\"10.0.0.$number\""
  done
  await "Pebble" fetch --cacert "$work_dir/pebble.pem" --output "$work_dir/root.pem" https://10.0.0.9:15000/roots/0
}

fetch() { outside curl --fail --silent --show-error --noproxy '*' --max-time 20 "$@"; }
add_record() { fetch --data "{\"host\": \"$1.\", \"addresses\": [$2]}" http://127.0.0.1:8055/add-a; }

# Boots a new machine whose server will use Pebble instead of Let's Encrypt, and installs the package.
install_machine() {
  local unit=$work_dir/$machine/etc/systemd/system/holdfast.service.d
  new_machine
  cp "$work_dir/pebble.pem" "$work_dir/$machine/etc"
  mkdir "$unit"
  printf '%s\n' '[Service]' \
    'Environment=JDK_JAVA_OPTIONS=-Dholdfast.acme=https://10.0.0.9:14000/dir SSL_CERT_FILE=/etc/pebble.pem' >"$unit/pebble.conf"
  anna "$(documented 'apt install ./holdfast')" </dev/null >>"$work_dir/console.log" 2>&1
}

status_says() { anna 'sudo holdfast status' | tr -s '\n ' ' ' | grep -F "$1"; }

# Succeeds if the machine serves the web client with a valid certificate, under the shared name and under its own.
has_certificate() {
  local name
  for name in $site "s$machine.$site"; do
    fetch --cacert "$work_dir/root.pem" --resolve "$name:443:10.0.0.$machine" "https://$name/" || return 1
  done
}

# Runs the checklist's commands, each on the machine that its comment names. Their output goes to the file `said`.
go_live() {
  local lines line command
  mapfile -t lines < <(sed -n '/^## Go live/,/^## /p' "$root/docs/OPERATING.md" | grep '# on machine [1-3]$')
  [ ${#lines[@]} -le 5 ] || fail "going live takes ${#lines[@]} commands"
  : >"$work_dir/said"
  for line in "${lines[@]}"; do
    command=${line%%#*}
    [[ $command != *hf1.* ]] || command=$(grep -o 'echo hf1\..*' "$work_dir/said" | tail -n 1)
    say "\$ $line"
    on "${line: -1}" anna "$command" 2>&1 | tee -a "$work_dir/said" | cut -c 1-200
    [[ $command != *init* ]] || await "a failed first order" status_says "next attempt"
  done
  for number in 1 2 3; do
    on "$number" await "a certificate on machine $number" has_certificate
  done
  for number in 1 2 3; do
    on "$number" await "a healthy cluster" status_says "quorum 2 of 3; 1 more server may fail"
    on "$number" await "a status without warnings" eval '! status_says warning'
  done
  say "${#lines[@]} commands led to three servers with a certificate."
}

# Sends requests to the machine's server over the network, each given as TYPE and payload. Prints the last response.
ask() {
  local id=0
  {
    while [ $# -gt 0 ]; do
      id=$((id + 1))
      printf '{"type":"%s","id":%d,"payload":{%s}}\n' "$1" $id "$2"
      shift 2
    done
    echo QUIT
  } | outside timeout 60 openssl s_client -quiet -connect "10.0.0.$machine:8091" 2>/dev/null |
    grep -E '^\{"type":"(OK|ERROR)","id"' | tail -n 1
}

# Checks that the response to the last request contains $1.
expect() {
  local wanted=$1 response
  shift
  response=$(ask "$@") || true
  [[ $response == *"$wanted"* ]] || fail "machine $machine: expected $wanted after $*, but got $response"
}

user() { printf '"username":"%s","password":"%s"' "$1" "${2:-correct horse}"; }

part_cluster() {
  local number password link code ok='"type":"OK"' general='"conversation":"#general"'
  start_ca
  for number in 1 2 3; do on "$number" install_machine; done
  # Machine 3 gets another disk, while the server that the package started still runs on the first.
  on 3 as_root "install -d -m 700 -o holdfast /srv/chat && sed -i 's|^data.dir=.*|data.dir=/srv/chat|' /etc/holdfast/servers.properties"
  go_live
  [ -s "$work_dir/3/srv/chat/server-3/holdfast.db" ] || fail "server 3 does not use its machine's data.dir"

  password=$(sed -n 's/^Sign in .* one-time password //p' "$work_dir/said")
  on 2 expect "$ok" SET_PASSWORD '"username":"anna","old":"'"$password"'","new":"correct horse"'
  on 2 expect '"administrator":true' LOGIN "$(user anna)"
  link=$(anna "$(documented 'user invite')" | grep "^https://$site/#/join/")
  code="\"invite_code\":\"${link##*/}\",\"general\":true"
  on 3 expect INVITE_CODE_NEEDED REGISTER "$(user uninvited)"
  on 3 expect "$ok" REGISTER "$(user bob),$code" LOGIN "$(user bob)" SEND '"to":"#general","text":"by the link"'
  say "The administrator signed in, and the link admitted a user to #general."

  cut_power
  machine=2
  await "a primary without machine 1" status_says "no server may fail"
  expect "$ok" LOGIN "$(user anna)" SEND '"to":"#general","text":"without machine 1"'
  on 3 expect "by the link" LOGIN "$(user anna)" HISTORY "$general"
  has_certificate >/dev/null
  say "Without machine 1, the others accept messages."

  # Machine 2's file has never listed server 3.
  anna 'sudo holdfast backup /var/backups/holdfast/monday.backup' >/dev/null
  cp "$work_dir/2/var/backups/holdfast/monday.backup" "$work_dir"
  on 1 boot
  for number in 1 3; do
    on "$number" as_root "systemctl stop holdfast"
  done
  anna 'echo yes | sudo holdfast restore /var/backups/holdfast/monday.backup' | tee "$work_dir/said" | cut -c 1-200
  inside systemctl start --no-block holdfast
  for number in 3 1; do
    on "$number" anna "$(grep -A 1 "^On 10.0.0.$number" "$work_dir/said" | tail -n 1)"
  done
  await "the restored cluster" status_says "quorum 2 of 3; 1 more server may fail"
  on 3 expect "without machine 1" LOGIN "$(user bob)" HISTORY "$general"
  say "Restored on the same machines, from one whose file was outdated."

  for number in 1 2 3; do on "$number" cut_power; done
  for number in 1 2 3; do on "$number" install_machine; done
  machine=1
  cp "$work_dir/monday.backup" "$work_dir/1/home/anna"
  anna "$(documented 'restore monday.backup')"
  go_live
  for number in 1 2 3; do
    on "$number" expect "without machine 1" LOGIN "$(user bob)" HISTORY "$general"
  done
  on 2 expect '"administrator":true' LOGIN "$(user anna)"
  on 3 expect INVITE_CODE_NEEDED REGISTER "$(user uninvited)"
  on 3 expect "$ok" REGISTER "$(user carol),$code" LOGIN "$(user carol)" SEND '"to":"#general","text":"on new machines"'
  say "Restored on new machines, from nothing but the backup."
}

# ---- all parts

if [ -z "$packages" ]; then
  "$root/setup_distributed.sh" package
  packages=$root/target/package
fi
say "Making a bare Debian ($suite) ..."
mmdebstrap --quiet --variant=minbase --include=systemd,adduser,sudo "$suite" "$work_dir/bare" 2>"$work_dir/mmdebstrap.log" ||
  { cat "$work_dir/mmdebstrap.log"; die "mmdebstrap failed"; }
chroot "$work_dir/bare" useradd --create-home --shell /bin/bash anna
printf '%s\n' 'Defaults !fqdn' 'anna ALL=(ALL) NOPASSWD: ALL' >"$work_dir/bare/etc/sudoers.d/anna"
cp "$packages"/holdfast-*-linux-*.tar.gz "$packages"/holdfast_*.deb "$work_dir/bare/home/anna"
connect_machines
for part in "${parts[@]}"; do
  "part_$part"
done
passed=yes
say "All is well."
