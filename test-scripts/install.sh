#!/usr/bin/env bash
# Tests the installation in a Debian container without Java: first the archive, then the Debian package, which must keep
# its messages through kill -9, a reboot, an upgrade and removal.
#   test-scripts/install.sh [--keep]
# --keep keeps the container's files and log. Needs root, a Debian mirror, and apt-get install mmdebstrap systemd-container.
# Takes 3.5 minutes of CPU time, including the build. Exits with status 0 only if all checks pass.
set -euo pipefail
unset CDPATH

say() { printf '%s\n' "$*"; }
die() { say "install.sh: $*" >&2; exit 2; }

keep=no
case ${1-} in
  "") ;;
  --keep) keep=yes ;;
  -h | --help) sed -n '2,/^set /{/^set /d;s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"; exit 0 ;;
  *) die "unknown: $1 (see --help)" ;;
esac
[ "$(id -u)" = 0 ] || die "only root can boot a container: sudo $0"
for tool in mmdebstrap systemd-nspawn dpkg-deb; do
  command -v $tool >/dev/null || die "$tool is missing: apt-get install mmdebstrap systemd-container dpkg"
done

suite=bookworm
chat_seconds_max=60
wait_seconds_max=60

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work_dir=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-install-XXXXXX")
guest=$work_dir/guest
tag=$(basename "$work_dir")
container=""
passed=no

# ---- the container

# Prints the control groups to create for the container. If the host runs systemd, it creates them instead.
control_groups() {
  local hierarchy
  for hierarchy in /sys/fs/cgroup /sys/fs/cgroup/unified /sys/fs/cgroup/systemd; do
    if [ ! -d /run/systemd/system ] && [ -e $hierarchy/cgroup.procs ]; then
      printf '%s\n' "$hierarchy/$tag"
    fi
  done
}

boot() {
  local group options=(--quiet --boot --private-network --register=no)
  (
    for group in $(control_groups); do
      mkdir -p "$group"
      echo "$BASHPID" >"$group/cgroup.procs"
    done
    [ -d /run/systemd/system ] || options+=(--keep-unit)
    exec systemd-nspawn "${options[@]}" --machine="$tag" --directory="$guest" </dev/null >>"$work_dir/console.log" 2>&1
  ) &
  container=$!
  local deadline=$((SECONDS + wait_seconds_max))
  until inside systemctl is-system-running --wait >/dev/null 2>&1; do
    kill -0 $container 2>/dev/null || { cat "$work_dir/console.log"; die "the container does not start"; }
    [ $SECONDS -lt $deadline ] || { inside systemctl --failed; die "the container did not boot within $wait_seconds_max s"; }
    sleep 0.5
  done
}

# Runs a command as root in the container.
inside() {
  local init
  init=$(cat "/proc/$container/task/$container/children")
  nsenter --target "${init%% *}" --all --root --wd -- env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root "$@"
}

# Runs a shell command as the container's unprivileged user, in her home directory.
anna() { inside runuser --login anna --command "$1"; }

shut_down() {
  if [ -n "$container" ]; then
    kill "$container" 2>/dev/null || true
    wait "$container" || true
    container=""
  fi
}

clean_up() {
  trap - EXIT INT TERM
  shut_down
  local group
  for group in $(control_groups); do
    [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {} \;
  done
  rm -rf "/run/systemd/nspawn/propagate/$tag"
  if [ $keep = yes ]; then
    say "The container's files and its log are in $work_dir"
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

# ---- the archive

"$root/setup_distributed.sh" package
say "Making a bare Debian ($suite) ..."
mmdebstrap --quiet --variant=minbase --include=systemd,adduser "$suite" "$guest" 2>"$work_dir/mmdebstrap.log" ||
  { cat "$work_dir/mmdebstrap.log"; die "mmdebstrap failed"; }
cp "$root"/target/package/holdfast-*-linux-*.tar.gz "$root"/target/package/holdfast_*.deb "$guest/srv"
boot
inside useradd --create-home --shell /bin/bash anna
! inside sh -c 'command -v java' || die "the container already has Java"

began=$SECONDS
anna 'tar xzf /srv/holdfast-*.tar.gz && mv holdfast-* holdfast && holdfast/holdfast up'
write "from the archive"
must_read holdfast/holdfast "from the archive"
took=$((SECONDS - began))
anna 'holdfast/holdfast down' >/dev/null
say "The archive: five servers and a chat, $took s after unpacking began."
[ $took -le $chat_seconds_max ] || { say "more than $chat_seconds_max s"; exit 1; }

# ---- the Debian package

began=$SECONDS
inside sh -c 'dpkg --install /srv/holdfast_*.deb' >/dev/null 2>&1
await "a primary" anna 'holdfast status'
write "from the package"
must_read holdfast "from the package"
took=$((SECONDS - began))
say "The package: a service and a chat, $took s after the installation began."
[ $took -le $chat_seconds_max ] || { say "more than $chat_seconds_max s"; exit 1; }

main_pid() { inside systemctl show --property MainPID --value holdfast; }
has_new_pid() { local now; now=$(main_pid); [ "$now" != 0 ] && [ "$now" != "$1" ]; }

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
dpkg-deb --raw-extract "$guest"/srv/holdfast_*.deb "$work_dir/next"
echo "# Changed by the next version." >>"$work_dir/next/usr/share/holdfast/servers.properties"
sed -i 's/^Version: .*/&+next/' "$work_dir/next/DEBIAN/control"
dpkg-deb -Zgzip -z1 --root-owner-group --build "$work_dir/next" "$guest/srv/next.deb" >/dev/null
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
passed=yes
say "All is well."
