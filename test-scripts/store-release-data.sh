#!/usr/bin/env bash
# Stores three data directories, a backup and the responses of a release in src/test/resources/holdfast/releases, where
# ReleaseDataTest and SchemaMigrationIT find them. Run it for each release that changes a stored format. Needs gcc.
#   test-scripts/store-release-data.sh JAR    JAR was built from the release's commit
set -euo pipefail
unset CDPATH

home=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
jar=$(realpath "${1:?usage: store-release-data.sh JAR}")
"$home/test-scripts/test-java.sh" "-Dholdfast.jar=$home/target/holdfast.jar" holdfast.cluster.ReleaseDataWriter "$jar"
