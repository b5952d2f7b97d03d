#!/usr/bin/env bash
# Builds Holdfast if needed and runs it: ./setup_distributed.sh help
set -euo pipefail
# With CDPATH set, cd may change to another directory and print its name.
unset CDPATH

JAVA_MIN=25

# Minimum age at which an unused program copy is removed. A newer one may be about to be started.
PROGRAM_MINUTES_MIN=5

# Maximum time without output during a build.
SILENCE_SECONDS_MAX=10

say() { printf '%s\n' "$*" >&2; }
die() { say "setup_distributed.sh: $*"; exit 1; }

usage() {
  cat <<'END'
Holdfast: a chat cluster that keeps working when servers fail.

  ./setup_distributed.sh up         start this machine's servers and wait until they are ready
  ./setup_distributed.sh 1          run server 1 in this terminal; likewise 2, 3, ... on other machines
  ./setup_distributed.sh open       make the web client available on your network and print its address
  ./setup_distributed.sh status     show the primary, which servers are up, and how many more failures are tolerated
  ./setup_distributed.sh chat       chat in this terminal
  ./setup_distributed.sh down       stop the servers; messages are kept
  ./setup_distributed.sh demo       five servers, two users chatting, two servers killed, nothing lost

All commands (see `./setup_distributed.sh COMMAND --help` for details):

  this machine    up down restart supervise status health open chat demo server
  the cluster     init add join remove replace move transfer certificate bootstrap survivor
  data            backup restore check import export retention
  users           user room registration sso
  the program     build       build without starting anything
                  package     a release in target/package: archive, Debian package, SBOM, licences, checksums

Commands that start servers rebuild first if a source file has changed; the others use the last build. Running servers
keep the build they were started with.

Common options: --config FILE (default: servers.properties beside this script), --set key=value.
HOLDFAST_LOG=DEBUG logs more; HOLDFAST_JAVA_OPTS replaces the JVM tuning flags.
END
}

# Changes to the real directory of the file $1, following a chain of symbolic links (readlink -f is not portable).
enter_directory_of() {
  local path=$1
  while :; do
    case $path in
      */*) cd -P -- "${path%/*}/" ;;
      *) cd -P . ;;
    esac
    [ -L "${path##*/}" ] || return 0
    path=$(readlink "./${path##*/}")
  done
}

# Prints the directories that may contain a JDK, most likely first, one per line.
jdk_candidates() {
  local on_path
  if [ -n "${JAVA_HOME:-}" ]; then
    printf '%s\n' "$JAVA_HOME"
  fi
  if on_path=$(command -v java); then
    (enter_directory_of "$on_path" && cd .. && pwd)
  fi
  if [ -x /usr/libexec/java_home ]; then
    /usr/libexec/java_home -v "$JAVA_MIN+" 2>/dev/null || true
  fi
  printf '%s\n' /usr/lib/jvm/* /usr/lib64/jvm/* /usr/java/* /usr/local/java/* /usr/local/jdk* \
    "${HOME:-/nowhere}"/.sdkman/candidates/java/* "${HOME:-/nowhere}"/.jdks/* "${HOME:-/nowhere}"/.jdks/*/Contents/Home \
    "${HOME:-/nowhere}"/.local/share/mise/installs/java/* "${HOME:-/nowhere}"/.asdf/installs/java/* \
    "${HOMEBREW_PREFIX:-/opt/homebrew}"/opt/openjdk*/libexec/openjdk.jdk/Contents/Home \
    /usr/local/opt/openjdk*/libexec/openjdk.jdk/Contents/Home /home/linuxbrew/.linuxbrew/opt/openjdk*/libexec \
    /Library/Java/JavaVirtualMachines/*/Contents/Home "${HOME:-/nowhere}"/Library/Java/JavaVirtualMachines/*/Contents/Home \
    /opt/jdk* /opt/java* /opt/*/jdk* /opt/java/* /opt/*
}

# Prints the major version of the Java in directory $1, or 0 if there is none.
java_major() {
  local home=$1 version="" declared='JAVA_VERSION="([0-9]+)'
  if [ -r "$home/release" ] && [[ $(<"$home/release") =~ $declared ]]; then
    version=${BASH_REMATCH[1]}
  fi
  if [ -z "$version" ]; then
    version=$("$home/bin/java" -version 2>&1 | sed -n 's/.* version "\([0-9]*\).*/\1/p' | sed -n 1p) || version=""
  fi
  printf '%s\n' "${version:-0}"
}

# Sets `jdk` to a Java $JAVA_MIN or newer that has bin/$1, or exits with installation instructions.
find_jdk() {
  local tool=$1 home
  while IFS= read -r home; do
    if [ -x "$home/bin/java" ] && [ -x "$home/bin/$tool" ] && [ "$(java_major "$home")" -ge "$JAVA_MIN" ]; then
      jdk=$home
      return
    fi
  done <<END
$(jdk_candidates)
END
  say "Holdfast needs a JDK $JAVA_MIN or newer, but none was found in JAVA_HOME, on the PATH, or in the usual locations."
  say "  Debian, Ubuntu   apt-get install openjdk-$JAVA_MIN-jdk    (or temurin-$JAVA_MIN-jdk)"
  say "  SDKMAN           sdk install java $JAVA_MIN-tem"
  say "  Homebrew         brew install openjdk@$JAVA_MIN"
  say "If you have one elsewhere: JAVA_HOME=/where/it/is $0 ..."
  exit 1
}

# Succeeds if the jar is missing or older than its sources. Directories count too, which detects deleted files.
is_stale() {
  [ ! -e "$jar" ] || [ -n "$(find "$root/pom.xml" "$root/src/main" -newer "$jar" | sed -n 1p)" ]
}

# Condenses Maven's output to one line per step. Unexpected output, such as errors, is passed through.
show_progress() {
  local line files=0 hidden=no
  while IFS= read -r line; do
    # Maven emits colour resets even with colours off.
    line=${line//$'\e[0m'/}
    case $line in
      *"Downloaded from "*)
        files=$((files + 1))
        [ $((files % 50)) -gt 0 ] || say "  $files files downloaded"
        ;;
      *"--- "*:compile*) say "  compiling" ;;
      *"--- "*:shade*) say "  packing" ;;
      "" | "[INFO]"* | "[WARNING]"* | "Downloading from "* | "Progress ("*) hidden=yes ;;
      # A continuation of the previous line.
      "  "*) [ $hidden = yes ] || say "$line" ;;
      *)
        hidden=no
        say "$line"
        ;;
    esac
  done
}

# Prints $1, and runs Maven with the other arguments.
maven() {
  find_jdk javac
  command -v mvn >/dev/null || die "building needs Maven 3.10 or newer: sdk install maven, or https://maven.apache.org/download.cgi"
  say "$1"
  shift
  # These flags suppress the warnings that Maven itself causes on a recent JDK.
  JAVA_HOME=$jdk MAVEN_OPTS="--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow ${MAVEN_OPTS:-}" \
    mvn -B -Dstyle.color=never -f "$root/pom.xml" "$@" </dev/null 2>&1 | show_progress ||
    die "the build failed (see the output above)"
}

build_jar() {
  # Skip the tests and the format check; `mvn verify` runs them.
  maven "Building Holdfast (1 to 3 minutes the first time, when Maven downloads what it needs) ..." \
    -Dmaven.test.skip=true -Dexec.skip=true -Dmaven.compiler.failOnWarning=false package
}

# Succeeds if the start-up cache is out of date. Maven does not create it. A failed training run is not retried.
needs_rehearsal() {
  [ -w "$root/target" ] && [ "$jar" -nt "$cache" ] && [ "$jar" -nt "$cache.failed" ]
}

rehearse() {
  find_jdk java
  JAVA_HOME=$jdk HOLDFAST_HOME=$root/target "$launcher" rehearse
  [ "$cache" -nt "$jar" ] || touch -r "$jar" "$cache.failed"
}

# Builds the jar and its start-up cache, unless they are current. The caller holds the build lock.
build_what_is_missing() {
  if is_stale; then
    build_jar
  fi
  if needs_rehearsal; then
    rehearse
  fi
}

# Copies its input to standard error, and adds a line whenever it is silent for too long.
report_silences() {
  local line
  while IFS= read -r -t "$SILENCE_SECONDS_MAX" line || { [ $? -gt 128 ] && line="$line  still building ($SECONDS s)"; }; do
    say "$line"
  done
  # Bash 3 does not tell a timeout from the end of the input.
  cat >&2
}

build_if_stale() {
  if is_stale || needs_rehearsal; then
    build_under_lock 2>&1 | report_silences
  fi
}

# The lock makes concurrent invocations build only once.
build_under_lock() {
  if [ -e "$jar" ] && [ ! -w "$root/target" ]; then
    say "$jar is older than its sources, but this user cannot write there. Running it without a rebuild."
    return 0
  fi
  mkdir -p "$root/target"
  if command -v flock >/dev/null; then
    (
      flock 9
      build_what_is_missing
    ) 9>"$root/target/build.lock" || exit 1
    return
  fi
  # Without flock, use mkdir as an atomic lock. The directory records the owner's pid, so that a stale lock can be
  # removed.
  local lock=$root/target/build.lock.d owner
  until mkdir "$lock" 2>/dev/null; do
    owner=$(cat "$lock/pid" 2>/dev/null || true)
    if [ -n "$owner" ] && ! kill -0 "$owner" 2>/dev/null; then
      rm -rf "$lock"
    else
      sleep 1
    fi
  done
  printf '%s\n' $$ >"$lock/pid"
  trap 'rm -rf "$lock"' EXIT
  build_what_is_missing
  rm -rf "$lock"
  trap - EXIT
}

# Sets `program` to a directory with a copy of the jar and its cache, one directory per build. Servers run from that
# copy, so that a later build, pull or clean cannot affect them, and `supervise` restarts the same version. The cache is
# only valid beside a jar with the original name and modification time.
keep_program() {
  local new
  for program in "$programs"/[0-9]*; do
    if [ -e "$program/holdfast.jar" ] && ! [ "$program/holdfast.jar" -nt "$jar" ] && ! [ "$program/holdfast.jar" -ot "$jar" ]; then
      keep_cache
      return
    fi
  done
  program=$root/target
  mkdir -p "$programs" 2>/dev/null && new=$(mktemp -d "$programs/new-XXXXXX" 2>/dev/null) || return 0
  if chmod 755 "$new" && cp -p "$jar" "$new/holdfast.jar"; then
    program=$programs/$(date +%Y%m%d-%H%M%S)-$$
    mv "$new" "$program"
    keep_cache
  else
    rm -rf "$new"
  fi
  # Failing to remove an old copy is harmless.
  remove_unused_programs 2>/dev/null || true
}

# A hard link is enough, because the cache is replaced but never modified.
keep_cache() {
  if [ ! -e "$program/holdfast.aot" ] && [ "$cache" -nt "$jar" ]; then
    ln "$cache" "$program/holdfast.aot" 2>/dev/null || cp -p "$cache" "$program/holdfast.aot" || rm -f "$program/holdfast.aot"
  fi
}

# Removes the program copies that no running process has in its command line.
remove_unused_programs() {
  local running old
  # Without UTF-8, ps does not show non-ASCII names.
  running=$(LC_ALL=C.UTF-8 ps -A -ww -o args= 2>/dev/null) || return 0
  find "$programs" -mindepth 1 -maxdepth 1 -type d -mmin "+$PROGRAM_MINUTES_MIN" | while IFS= read -r old; do
    case $running in
      *"$old/"*) ;;
      *) [ "$old" = "$program" ] || rm -rf "$old" ;;
    esac
  done
}

# Sets `program` to the newest program copy. Fails if there is none.
newest_program() {
  local kept
  program=""
  for kept in "$programs"/[0-9]*; do
    if [ -e "$kept/holdfast.jar" ]; then
      program=$kept
    fi
  done
  [ -n "$program" ]
}

root=$(enter_directory_of "${BASH_SOURCE[0]}" && pwd)
jar=$root/target/holdfast.jar
cache=$root/target/holdfast.aot
launcher=$root/src/main/launcher/holdfast
# Outside target, which `mvn clean` deletes.
programs=$root/.programs

# Find the command: the first argument that is not an option. The launcher parses the rest.
verb=""
value_of=""
for argument in "$@"; do
  if [ -n "$value_of" ]; then
    value_of=""
    continue
  fi
  case $argument in
    --config | --set) value_of=$argument ;;
    --config=* | --set=*) ;;
    -h | --help | help)
      usage
      exit 0
      ;;
    -V | --version | [!-]*)
      verb=$argument
      break
      ;;
    *) say "setup_distributed.sh: unknown option $argument"; usage >&2; exit 2 ;;
  esac
done
# The program checks the arguments of all other commands.
case $verb in
  build | package | rehearse)
    if [ $# -gt 1 ]; then
      say "setup_distributed.sh: $verb takes no arguments"
      usage >&2
      exit 2
    fi
    ;;
esac
starts_servers=no
case $verb in
  "")
    usage >&2
    exit 2
    ;;
  build)
    build_if_stale
    keep_program
    exit 0
    ;;
  package)
    # The package gets a start-up cache of its own.
    needs_rehearsal() { false; }
    build_if_stale
    maven "Listing the libraries ..." -Prelease validate
    find_jdk jlink
    exec "$root/src/package/package.sh" "$jdk"
    ;;
  # Rebuilds the start-up cache.
  rehearse)
    rehearse
    exit 0
    ;;
  up | open | init | restart | demo | drill | bench) starts_servers=yes ;;
  # A single server may be needed urgently, so it waits for a build only if the jar is stale, not just the cache.
  [0-9]* | server | supervise) if is_stale; then starts_servers=yes; fi ;;
esac

# Other commands build only if there is no program at all, because `status` must not take minutes.
if [ $starts_servers = yes ] || { [ ! -e "$jar" ] && ! newest_program; }; then
  build_if_stale
fi
if [ -e "$jar" ]; then
  keep_program
fi
find_jdk java
export JAVA_HOME=$jdk HOLDFAST_HOME=$program HOLDFAST_PROGRAM=$0
export HOLDFAST_CONFIG_FILE=${HOLDFAST_CONFIG_FILE:-$root/servers.properties}
exec "$launcher" "$@"
