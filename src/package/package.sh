#!/usr/bin/env bash
# Packages target/holdfast.jar into target/package: an archive with a bundled Java runtime and, on Linux, a Debian package,
# plus their SBOM, licences and checksums. Usage: src/package/package.sh JDK
# Run it through `./setup_distributed.sh package`, which first builds the jar and lists the libraries in target/libraries.
set -euo pipefail
unset CDPATH

jdk=$1
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
here=$root/src/package
out=$root/target/package

# Modules that jdeps misses: webhooks may use any charset, process metrics load jdk.management by reflection, and
# operators need jcmd and JFR for troubleshooting.
MODULES_ADDED=jdk.charsets,jdk.management,jdk.unsupported,jdk.jcmd,jdk.jfr

# The import converts avatars with java.desktop, but needs no windows, fonts or sound.
FILES_UNUSED='**/libawt_xawt.*,**/libjawt.*,**/libsplashscreen.*,**/libfontmanager.*,**/libfreetype.*,**/libjsound.*'

say() { printf '%s\n' "$*" >&2; }

case $(uname -s) in
  Linux) system=linux ;;
  Darwin) system=macos ;;
  *) system=$(uname -s) ;;
esac
# Use the architecture names of Debian and Docker.
case $(uname -m) in
  x86_64 | amd64) machine=amd64 ;;
  aarch64 | arm64) machine=arm64 ;;
  *) machine=$(uname -m) ;;
esac

rm -rf "$out"
program=$out/holdfast
mkdir -p "$program"

say "Linking a Java runtime ..."
modules=$("$jdk/bin/jdeps" --ignore-missing-deps --multi-release 25 --list-deps "$root/target/holdfast.jar" |
  sed -nE 's,^ *((java|jdk)\.[a-z.]+).*,\1,p' | sort -u | paste -sd, -)
"$jdk/bin/jlink" --add-modules "$modules,$MODULES_ADDED" --strip-java-debug-attributes --no-header-files --no-man-pages \
  --exclude-files="$FILES_UNUSED" \
  --output "$program/runtime"
cp -p "$root/target/holdfast.jar" "$root/src/main/launcher/holdfast" "$root/LICENSE" "$program"
"$jdk/bin/java" -cp "$program/holdfast.jar" "$here/Inventory.java" "$root/target/libraries" "$here/licenses" \
  "$root/.ci/linters/package.json" "$program"
# The start-up cache works only with the runtime that created it. It must not contain adapters: they are machine code
# for this CPU, and crash Java 25 on a CPU with fewer instructions.
JAVA_TOOL_OPTIONS="-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching" "$program/holdfast" rehearse
if [ ! -s "$program/holdfast.aot" ]; then
  grep -Ev ']\[aot] | (INFO|WARN) ' "$program/holdfast.aot.log" | tail -n 30 >&2
  say "Packaging aborted: the rehearsal failed, so servers may not work on the linked runtime."
  exit 1
fi
rm -f "$program/holdfast.aot.log"
version=$("$program/holdfast" --version | cut -d ' ' -f 2)

# Copies the documents to directory $1, so that they link to each other there. Replaces the script name in their commands
# with $2.
copy_documents() {
  local page
  mkdir -p "$1"
  cp -R "$root/docs/deploy" "$root/docs/first-bot.py" "$1"
  for page in "$root"/docs/*.md "$root/SECURITY.md"; do
    sed -E "s,\./setup_distributed\.sh,$2,g; s,\]\((docs/|\.\./),](,g" "$page" >"$1/${page##*/}"
  done
}

say "Packing ..."
name=holdfast-$version
mv "$program" "$out/$name"
copy_documents "$out/$name/docs" ./holdfast
sed "s,\./setup_distributed\.sh,./holdfast,g; s,^#backup\.dir=,backup.dir=," "$root/servers.properties" >"$out/$name/servers.properties"
cp "$out/$name/sbom.cdx.json" "$out/$name-$system-$machine.cdx.json"
cp "$out/$name/THIRD-PARTY.txt" "$out/$name-$system-$machine.licenses.txt"
archive=$out/$name-$system-$machine.tar.gz
# Write to a temporary name, so that an incomplete archive never has the final name.
tar -C "$out" --owner=0 --group=0 --numeric-owner -czf "$archive.part" "$name"
mv "$archive.part" "$archive"
say "$archive"

if [ "$system" = linux ] && command -v dpkg-deb >/dev/null; then
  tree=$out/debian
  mkdir -p "$tree/DEBIAN" "$tree/usr/bin" "$tree/usr/lib/systemd/system" "$tree/usr/share/doc/holdfast" "$tree/etc/holdfast"
  mv "$out/$name" "$tree/usr/lib/holdfast"
  rm -r "$tree/usr/lib/holdfast/docs"
  cat "$tree"/usr/lib/holdfast/{LICENSE,THIRD-PARTY.txt} >"$tree/usr/share/doc/holdfast/copyright"
  rm "$tree"/usr/lib/holdfast/{LICENSE,THIRD-PARTY.txt}
  copy_documents "$tree/usr/share/doc/holdfast" holdfast
  # postinst copies it to /etc at the first installation.
  install -D -m 644 "$here/servers.properties" "$tree/usr/share/holdfast/servers.properties"
  ln -sf /etc/holdfast/servers.properties "$tree/usr/lib/holdfast/servers.properties"
  ln -s ../lib/holdfast/holdfast "$tree/usr/bin/holdfast"
  cp "$root/docs/deploy/holdfast.service" "$root/docs/deploy/holdfast@.service" "$tree/usr/lib/systemd/system"
  cp "$here"/debian/* "$tree/DEBIAN"
  sed -i "s/@VERSION@/$version/; s/@ARCH@/$machine/; s/@KIB@/$(du -sk "$tree" | cut -f 1)/" "$tree/DEBIAN/control"
  chmod -R u=rwX,go=rX "$tree"
  # Use gzip: xz would save a fifth of the size, but take a minute.
  package=$out/holdfast_${version}_$machine.deb
  dpkg-deb -Zgzip --root-owner-group --build "$tree" "$package.part" >/dev/null
  mv "$package.part" "$package"
  say "$package"
  rm -r "$tree"
else
  rm -r "${out:?}/$name"
fi

cd "$out"
if command -v sha256sum >/dev/null; then
  sha256sum holdfast[-_]* >SHA256SUMS
else
  shasum -a 256 holdfast[-_]* >SHA256SUMS
fi
say "$out/SHA256SUMS"
