#!/usr/bin/env bash
# Tests single sign-on with a real Keycloak and Chromium: follows the recipe in docs/SSO.md, imports a team, claims an
# account through the provider, and requires single sign-on, while servers are killed. The steps are in KeycloakScenario.java.
#   test-scripts/keycloak.sh
# Needs chromium, and downloads Keycloak (180 MB) from Maven Central. Takes three minutes plus the build.
set -euo pipefail
unset CDPATH
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# Maven Central lacks the archives of 26.8.
version=26.7.3
work_dir=target/keycloak

command -v chromium >/dev/null || { echo "chromium is missing: apt-get install chromium" >&2; exit 2; }
maven=(mvn -B --no-transfer-progress -Dstyle.color=never)

# Unpack it each time, because it keeps its database in its own directory.
rm -rf "$work_dir"
"${maven[@]}" -q dependency:copy "-Dartifact=org.keycloak:keycloak-quarkus-dist:$version:tar.gz" "-DoutputDirectory=$work_dir"
tar xzf "$work_dir"/*.tar.gz -C "$work_dir"

"${maven[@]}" -Pbrowser verify -Dtest=None -Dsurefire.failIfNoSpecifiedTests=false -Dexec.skip \
  -Dit.test=KeycloakScenario "-Dkeycloak.home=$PWD/$work_dir/keycloak-$version"
