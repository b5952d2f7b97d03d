#!/usr/bin/env bash
# Compares the throughput of Holdfast with that of other replicated systems: see peers/README.md.
#   test-scripts/compare-peers.sh [ROUNDS [SECONDS [SYSTEM]...]]
# The defaults are 5 rounds, 8 seconds per load, and the systems holdfast, redis, etcd and jraft.
# The data is written below TMPDIR, which must be on a disk. Needs Linux.
set -euo pipefail
unset CDPATH
cd "$(dirname "${BASH_SOURCE[0]}")/.."

die() { printf 'compare-peers.sh: %s\n' "$*" >&2; exit 2; }
[[ ${1:-5}/${2:-8} =~ ^[1-9][0-9]*/[1-9][0-9]*$ ]] || die "usage: compare-peers.sh [ROUNDS [SECONDS [SYSTEM]...]]"
[ "$(stat -f -c %T "${TMPDIR:-/tmp}")" != tmpfs ] || die "fsync costs nothing on tmpfs: set TMPDIR to a directory on a disk"
for jdk in "${JAVA_HOME:-}" /usr/lib/jvm/* ""; do
  if grep -qsE '^JAVA_VERSION="(2[5-9]|[3-9][0-9])' "$jdk/release"; then break; fi
done
[ -n "$jdk" ] || die "no JDK 25 or newer found; set JAVA_HOME"

./setup_distributed.sh build
peers=$PWD/test-scripts/peers
JAVA_HOME=$jdk MAVEN_OPTS="--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow ${MAVEN_OPTS:-}" \
  mvn -B -q -f "$peers/pom.xml" compile dependency:build-classpath -Dmdep.outputFile=target/classpath

data=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-peers-XXXXXX")
trap 'rm -rf "$data"' EXIT
# SOFAJRaft's servers inherit these options. Its serializer, Hessian, needs --add-opens.
"$jdk/bin/java" -Xmx1g --add-opens=java.base/java.lang=ALL-UNNAMED --enable-native-access=ALL-UNNAMED \
  --sun-misc-unsafe-memory-access=allow "-Dlogging.path=$data" -cp "$peers/target/classes:$(cat "$peers/target/classpath")" \
  peers.Compare "$data" "${1:-5}" "${2:-8}" "${@:3}" || { tail -n 5 "$data"/*/*.log >&2; exit 1; }
