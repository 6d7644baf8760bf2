#!/usr/bin/env bash
# Puts DuckDB's shared library and C header into build/deps/duckdb: two npm packages, pinned by version and digest, of which only
# these files and the licence are taken. No install script of theirs runs.
set -euo pipefail
cd "$(dirname "$0")/.."
dest=build/deps/duckdb
case "$(uname -m)" in
  x86_64) arch=x64; digest=54e7d80e9a4ff43c1b630bba24b9c5a60720797bc1d7ea3d4aa1644ba090cd54 ;;
  aarch64) arch=arm64; digest=b103a8c0baed832573e7dfb82f9fcd69c19230f4616f4153f6b508789cc044e2 ;;
  *) echo "no DuckDB library is known for $(uname -m)" >&2; exit 1 ;;
esac
bindings="@duckdb/node-bindings-linux-$arch@2.0.1-r.2"
header=duckdb@1.4.4  # the last package with the header; see docs/dependencies.md
header_digest=5bb967dcbcd517670ba5f169f238fb9d6787e53752c60ebe24386169d76941ed
stamp="$bindings $header"
[ "$(cat "$dest/version" 2>/dev/null)" = "$stamp" ] && [ -f "$dest/LICENSE" ] && exit 0
mkdir -p "$dest"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
pack() {  # pack SPEC SHA256 MEMBER: the member of the package's archive on standard output
  local archive
  archive=$(cd "$work" && npm pack --silent --ignore-scripts "$1" 2>/dev/null | tail -n 1)
  [ -n "$archive" ] || { echo "npm could not fetch $1" >&2; exit 1; }
  if [ "$(sha256sum "$work/$archive" | cut -d ' ' -f 1)" != "$2" ]; then
    echo "$1 is not the archive that is pinned" >&2
    exit 1
  fi
  tar -xzOf "$work/$archive" "$3"
}
pack "$header" "$header_digest" package/src/duckdb/src/include/duckdb.h > "$work/duckdb.h"
pack "$bindings" "$digest" package/libduckdb.so > "$work/libduckdb.so"
tar -xzOf "$work"/duckdb-node-bindings-*.tgz package/LICENSE > "$dest/LICENSE"
mv "$work/duckdb.h" "$dest/duckdb.h"
mv "$work/libduckdb.so" "$dest/libduckdb.so"
echo "$stamp" > "$dest/version"
