#!/usr/bin/env bash
# package.sh [DIRECTORY]: builds a release and puts kalamdb_VERSION_ARCH.deb and kalamdb-VERSION-linux-ARCH.tar.gz into the directory
# (build/packages), and the server with its symbols beside them.
set -euo pipefail
cd "$(dirname "$0")/.."
out=$(realpath -m "${1:-build/packages}")
./run --build
version=$(sed -n 's/^project(kalamdb VERSION \([^ ]*\).*/\1/p' CMakeLists.txt)
arch=$(dpkg --print-architecture)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$out"

# The licences of the libraries that the programs are built with.
notices=$work/notices
mkdir "$notices"
for package in $(awk '$1 == "build" && $2 ~ /^(lib|zlib).*-dev$/ {print $2}' scripts/packages.txt); do
  install -m 644 "/usr/share/doc/$package/copyright" "$notices/${package%-dev}"
done
install -m 644 build/deps/raft/LICENSE "$notices/raft"
install -m 644 build/deps/duckdb/LICENSE "$notices/duckdb"
install -m 644 build/deps/stop-words/copyright "$notices/stop-words"

root=$work/deb
install -s -D -t "$root/usr/lib/kalamdb" build/release/kalamdb-server
install -m 644 -t "$root/usr/lib/kalamdb" build/release/libduckdb.so
install -s -D -t "$root/usr/bin" build/release/kalam
install -D -m 644 packaging/server.toml "$root/etc/kalamdb/server.toml"
install -D -m 644 packaging/kalamdb.service "$root/lib/systemd/system/kalamdb.service"
install -D -m 644 LICENSE "$root/usr/share/doc/kalamdb/copyright"
cp -r "$notices" "$root/usr/share/doc/kalamdb/"
mkdir "$root/DEBIAN"
sed "s/@VERSION@/$version/; s/@ARCH@/$arch/" packaging/control >"$root/DEBIAN/control"
printf '%s\n' /etc/kalamdb/server.toml >"$root/DEBIAN/conffiles"
install packaging/postinst packaging/prerm "$root/DEBIAN/"
dpkg-deb --root-owner-group -Zxz -z1 --build "$root" "$out/kalamdb_${version}_$arch.deb" >/dev/null

name=kalamdb-$version-linux-$arch
mkdir "$work/$name"
install -s -t "$work/$name" build/release/kalamdb-server build/release/kalam
install -m 644 -t "$work/$name" build/release/libduckdb.so packaging/README LICENSE
cp -r "$notices" "$work/$name/"
# A key in it would be the same for all: the server makes its own.
grep -v jwt_secret config/server.toml.in >"$work/$name/server.toml"
tar -C "$work" -czf "$out/$name.tar.gz" --owner=0 --group=0 "$name"
# Profiles and stacks of the packaged programs are read with the names in this one.
xz -1 -c build/release/kalamdb-server >"$out/kalamdb-server-$version-$arch.symbols.xz"
ls -sh "$out"
