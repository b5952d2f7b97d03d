#!/usr/bin/env bash
# Runs a main class from the test sources on the build's JDK: test-scripts/test-java.sh CLASS [ARGUMENT]...
# Compiles first if a source is newer than the last compilation.
set -euo pipefail
unset CDPATH
cd "$(dirname "${BASH_SOURCE[0]}")/.."
found=target/test-java   # first line: the JDK's home; second: the class path

if [ ! -s "$found" ] || [ -n "$(find pom.xml src -newer "$found" -print -quit)" ]; then
  echo "Compiling the tests, which takes about a minute ..." >&2
  mvn -B -q -Dmaven.compiler.failOnWarning=false test-compile exec:exec@test-java | sed $'s/\e\\[0m//g;/^$/d'
fi
{ read -r home; read -r classpath; } < "$found"
commit=$(git rev-parse --short HEAD 2>/dev/null || echo unknown)
exec "$home/bin/java" -XX:+UseParallelGC --enable-native-access=ALL-UNNAMED -XX:+EnableDynamicAgentLoading "-Dholdfast.commit=$commit" -cp "$classpath" "$@"
