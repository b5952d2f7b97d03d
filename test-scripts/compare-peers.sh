#!/usr/bin/env bash
# Compares the throughput of Holdfast with that of other systems: see peers/README.md.
#   test-scripts/compare-peers.sh [chat | stores] [ROUNDS [SECONDS [SYSTEM]...]]
#   chat     delivered direct messages: holdfast and ejabberd
#   stores   synced writes: holdfast, redis, etcd and jraft
# The defaults are both comparisons (with a SYSTEM, only stores), 5 rounds, and 8 seconds per load.
# The data is written below TMPDIR, which must be on a disk. Needs Linux.
set -euo pipefail
unset CDPATH
cd "$(dirname "${BASH_SOURCE[0]}")/.."

die() { printf 'compare-peers.sh: %s\n' "$*" >&2; exit 2; }
has_ejabberd() { compgen -G '/usr/lib/postgresql/*/bin/initdb' && compgen -G '/usr/lib/erlang/lib/p1_pgsql-*' && [ -d /usr/share/ejabberd ]; } >/dev/null
PACKAGES="Debian's packages ejabberd, erlang-p1-pgsql and postgresql"

case ${1:-} in
  chat | stores) comparisons=("$1"); shift ;;
  *) comparisons=(stores); [ $# -gt 2 ] || comparisons+=(chat) ;;
esac
[[ ${1:-5}/${2:-8} =~ ^[1-9][0-9]*/[1-9][0-9]*$ ]] || die "usage: compare-peers.sh [chat | stores] [ROUNDS [SECONDS [SYSTEM]...]]"
systems=("${@:3}")
if [ "${comparisons[-1]}" = chat ] && [[ " ${systems[*]:-ejabberd} " = *" ejabberd "* ]] && ! has_ejabberd; then
  [ "${comparisons[0]}" = stores ] || die "chat needs $PACKAGES"
  echo "Skipping chat, which needs $PACKAGES." >&2
  comparisons=(stores)
fi
[ "$(stat -f -c %T "${TMPDIR:-/tmp}")" != tmpfs ] || die "fsync costs nothing on tmpfs: set TMPDIR to a directory on a disk"
for jdk in "${JAVA_HOME:-}" /usr/lib/jvm/* ""; do
  if grep -qsE '^JAVA_VERSION="(2[5-9]|[3-9][0-9])' "$jdk/release"; then break; fi
done
[ -n "$jdk" ] || die "no JDK 25 or newer found; set JAVA_HOME"

[[ " ${systems[*]:-holdfast} " != *" holdfast "* ]] || ./setup_distributed.sh build
peers=$PWD/test-scripts/peers
JAVA_HOME=$jdk MAVEN_OPTS="--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow ${MAVEN_OPTS:-}" \
  mvn -B -q -f "$peers/pom.xml" compile dependency:build-classpath -Dmdep.outputFile=target/classpath

data=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-peers-XXXXXX")
# If root runs this script, ejabberd and PostgreSQL run as another user, in a private directory below.
chmod 711 "$data"
driver=
# The driver stops its servers before it exits. A second signal must not interrupt that wait.
trap 'trap "" INT TERM; [ -z "$driver" ] || { kill "$driver" && wait "$driver"; } || true; rm -rf "$data"' EXIT
for comparison in "${comparisons[@]}"; do
  # SOFAJRaft's servers inherit these options. Its serializer, Hessian, needs --add-opens.
  "$jdk/bin/java" -Xmx1g --add-opens=java.base/java.lang=ALL-UNNAMED --enable-native-access=ALL-UNNAMED \
    --sun-misc-unsafe-memory-access=allow "-Dlogging.path=$data" -cp "$peers/target/classes:$(cat "$peers/target/classpath")" \
    peers.Compare "$comparison" "$data" "${1:-5}" "${2:-8}" "${systems[@]}" &
  driver=$!
  wait "$driver" || { driver=; find "$data" -maxdepth 2 -name '*.log' -exec tail -n 5 {} + >&2; exit 1; }
  driver=
done
