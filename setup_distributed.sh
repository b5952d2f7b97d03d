#!/usr/bin/env bash
# Builds Holdfast if needed and runs it: ./setup_distributed.sh help
set -euo pipefail
# With it, cd may go elsewhere, and says so.
unset CDPATH

JAVA_MIN=25

# How old a kept program must be to be removed: somebody may be about to start a younger one.
PROGRAM_MINUTES_MIN=5

say() { printf '%s\n' "$*" >&2; }
die() { say "setup_distributed.sh: $*"; exit 1; }

usage() {
  cat <<'END'
Holdfast: a chat cluster that keeps talking while its servers die.

  ./setup_distributed.sh up         start the servers of this machine; returns when they serve
  ./setup_distributed.sh 1          run server 1 in this terminal; likewise 2, 3, ... on their machines
  ./setup_distributed.sh open       let everybody in your network chat in a browser: prints the address
  ./setup_distributed.sh status     which server is primary, which are up, how many more failures the cluster tolerates
  ./setup_distributed.sh chat       chat in this terminal
  ./setup_distributed.sh down       stop the servers; messages stay
  ./setup_distributed.sh demo       five servers, two people chatting, two servers killed, nothing lost

All commands; `./setup_distributed.sh COMMAND --help` says more:

  this machine    up down restart supervise status health open chat demo server
  the cluster     add join remove replace move transfer certificate found survivor
  data            backup restore check import export
  people          user registration
  the program     build       only build
                  package     a release in target/package: archive, Debian package, SBOM, licences, checksums

What starts servers builds first, if a source is newer than the jar; the other commands use what was built last. Servers
that run keep the program they were started with.

Options of all: --config FILE (default: servers.properties beside this script), --set key=value.
HOLDFAST_LOG=DEBUG logs more; HOLDFAST_JAVA_OPTS replaces the JVM flags.
END
}

# The file behind a chain of symbolic links (readlink -f is not everywhere).
resolve() {
  local path=$1 target
  while [ -L "$path" ]; do
    target=$(readlink "$path")
    case $target in
      /*) path=$target ;;
      *) path=$(dirname "$path")/$target ;;
    esac
  done
  printf '%s/%s\n' "$(cd -P "$(dirname "$path")" && pwd)" "$(basename "$path")"
}

# Folders in which a JDK may be, likeliest first, one a line.
jdk_candidates() {
  local on_path
  if [ -n "${JAVA_HOME:-}" ]; then
    printf '%s\n' "$JAVA_HOME"
  fi
  if on_path=$(command -v java); then
    dirname "$(dirname "$(resolve "$on_path")")"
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

# The major version of the Java in a folder, 0 if there is none.
java_major() {
  local home=$1 version=""
  if [ -r "$home/release" ]; then
    version=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$home/release" | sed -n 1p)
  fi
  if [ -z "$version" ]; then
    version=$("$home/bin/java" -version 2>&1 | sed -n 's/.* version "\([0-9]*\).*/\1/p' | sed -n 1p) || version=""
  fi
  printf '%s\n' "${version:-0}"
}

# Sets `jdk` to a folder with bin/$1 of Java $JAVA_MIN or newer, or ends with how to get one.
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
  say "Holdfast needs a JDK $JAVA_MIN or newer, and none was found: not by JAVA_HOME, not on the PATH, not where JDKs usually are."
  say "  Debian, Ubuntu   apt-get install openjdk-$JAVA_MIN-jdk    (or temurin-$JAVA_MIN-jdk)"
  say "  SDKMAN           sdk install java $JAVA_MIN-tem"
  say "  Homebrew         brew install openjdk@$JAVA_MIN"
  say "If you have one elsewhere: JAVA_HOME=/where/it/is $0 ..."
  exit 1
}

# Whether the jar is missing or older than what it is made of. A folder changes when a file in it is removed.
is_stale() {
  [ ! -e "$jar" ] || [ -n "$(find "$root/pom.xml" "$root/src/main" -newer "$jar" | sed -n 1p)" ]
}

# How this system installs the package $1.
install_command() {
  local sudo=""
  [ "$(id -u)" = 0 ] || sudo="sudo "
  if command -v apt-get >/dev/null; then
    echo "${sudo}apt-get install $1"
  elif command -v dnf >/dev/null; then
    echo "${sudo}dnf install $1"
  elif command -v zypper >/dev/null; then
    echo "${sudo}zypper install $1"
  elif command -v pacman >/dev/null; then
    echo "${sudo}pacman -S $1"
  elif command -v apk >/dev/null; then
    echo "${sudo}apk add $1"
  elif command -v brew >/dev/null; then
    echo "brew install $1"
  else
    echo "install the package $1 of your system"
  fi
}

# Prints what Maven does, one line a step, and everything that it does not say always.
show_progress() {
  local line files=0 hidden=no
  while IFS= read -r line; do
    # Maven resets colours that it did not set.
    line=${line//$'\e[0m'/}
    case $line in
      *"Downloaded from "*)
        files=$((files + 1))
        [ $((files % 50)) -gt 0 ] || say "  $files files downloaded"
        ;;
      *"--- "*:compile*) say "  compiling" ;;
      *"--- "*:shade*) say "  packing" ;;
      "" | "[INFO]"* | "[WARNING]"* | "Downloading from "* | "Progress ("*) hidden=yes ;;
      # The line before goes on.
      "  "*) [ $hidden = yes ] || say "$line" ;;
      *)
        hidden=no
        say "$line"
        ;;
    esac
  done
}

# Says $1, and runs Maven with the other arguments.
maven() {
  find_jdk javac
  command -v mvn >/dev/null || die "building needs Maven: $(install_command maven)"
  say "$1"
  shift
  # The flags keep Maven quiet about its own use of a newer JDK.
  JAVA_HOME=$jdk MAVEN_OPTS="--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow ${MAVEN_OPTS:-}" \
    mvn -B -Dstyle.color=never -f "$root/pom.xml" "$@" </dev/null 2>&1 | show_progress ||
    die "the build failed (above is why)"
}

build_jar() {
  # Tests and formatting are what `mvn verify` is for.
  maven "Building Holdfast (1 to 3 minutes the first time, when Maven downloads what it needs) ..." \
    -Dmaven.test.skip=true -Dexec.skip=true -Dmaven.compiler.failOnWarning=false package
}

# Whether the jar still needs its start-up cache, which Maven does not record. A failed rehearsal is not retried.
needs_rehearsal() {
  [ -w "$root/target" ] && [ "$jar" -nt "$cache" ] && [ "$jar" -nt "$cache.failed" ]
}

rehearse() {
  find_jdk java
  JAVA_HOME=$jdk HOLDFAST_HOME=$root/target "$launcher" rehearse
  [ "$cache" -nt "$jar" ] || touch -r "$jar" "$cache.failed"
}

# Makes the jar and its start-up cache, unless they are current. The caller holds the build lock.
build_what_is_missing() {
  if is_stale; then
    build_jar
  fi
  if needs_rehearsal; then
    rehearse
  fi
}

# Several starts at once build once: the first builds, the others wait and find nothing left to do.
build_if_stale() {
  is_stale || needs_rehearsal || return 0
  if [ -e "$jar" ] && [ ! -w "$root/target" ]; then
    say "$jar is older than its sources, and this user may not write there: it is run as it is."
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
  # Without flock: a folder is made by one only, and it names the process that made it.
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

# Sets `program` to a folder with a copy of the jar and its cache, one folder a build. Servers run from there, so that
# whatever is built, pulled or deleted later takes nothing from under them, and `supervise` starts again what it began with.
# The cache must lie beside a jar of that name and time, as when it was made.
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
  # What cannot be removed stays.
  remove_unused_programs 2>/dev/null || true
}

# The cache is only ever replaced, never written to: a link will do.
keep_cache() {
  if [ ! -e "$program/holdfast.aot" ] && [ "$cache" -nt "$jar" ]; then
    ln "$cache" "$program/holdfast.aot" 2>/dev/null || cp -p "$cache" "$program/holdfast.aot" || rm -f "$program/holdfast.aot"
  fi
}

# Programs that no process names in its command line.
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

# Sets `program` to what was kept last, if anything was.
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

root=$(dirname "$(resolve "${BASH_SOURCE[0]}")")
jar=$root/target/holdfast.jar
cache=$root/target/holdfast.aot
launcher=$root/src/main/launcher/holdfast
# Not below target, which `mvn clean` deletes.
programs=$root/.programs

# The first argument that is not an option before the command. The launcher parses the rest.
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
    build_if_stale
    maven "Listing the libraries ..." -Prelease validate
    find_jdk jlink
    exec "$root/src/package/package.sh" "$jdk"
    ;;
  # Records the start-up cache again.
  rehearse)
    rehearse
    exit 0
    ;;
  up | open | restart | demo | bench) starts_servers=yes ;;
  # One server may be needed urgently: it waits for a build, but not for a start-up cache alone.
  [0-9]* | server | supervise) if is_stale; then starts_servers=yes; fi ;;
esac

# Nothing else builds as long as there is a program: somebody who asks how the servers are cannot wait for minutes.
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
