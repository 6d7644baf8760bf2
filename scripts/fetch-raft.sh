#!/usr/bin/env bash
# Puts the consensus library's sources into build/deps/raft: Debian's source package, whose signature apt checks. The mirror is the
# one that this machine uses already.
set -euo pipefail
cd "$(dirname "$0")/.."
dest=build/deps/raft
version=0.22.1
# Of the authors' archive, which stays the same when Debian replaces its revision of the package.
digest=7e45b6f24f3671c9bfd5b146814493f87cb2e560712bd469c1f5969a4b94291a
suite=trixie
[ "$(cat "$dest/version" 2>/dev/null)" = "$version" ] && exit 0
mirror=$(apt-get indextargets --format '$(REPO_URI) $(ORIGIN) $(LABEL)' 'Created-By: Packages' | awk '$2 == "Debian" && $3 == "Debian" { print $1; exit }')
[ -n "$mirror" ] || { echo "apt knows no mirror of Debian" >&2; exit 1; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
mkdir -p "$work/lists/partial" "$work/cache" "$work/source"
echo "deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" > "$work/sources.list"
apt=(apt-get -qq -o "Dir::State::Lists=$work/lists" -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=-
     -o "Dir::Cache=$work/cache" -o APT::Sandbox::User=root)
"${apt[@]}" update
(cd "$work/source" && "${apt[@]}" source --download-only --only-source raft)
archive=$work/source/raft_$version.orig.tar.gz
echo "$digest  $archive" | sha256sum --check --quiet || { echo "Debian $suite no longer has raft $version" >&2; exit 1; }
mkdir "$work/raft"
tar -xzf "$archive" -C "$work/raft" --strip-components=1
# As its configure does for a build without the interface of earlier versions.
sed 's/@enable_v0@/no/' "$work/raft/include/raft.h.in" > "$work/raft/include/raft.h"
rm -rf "$dest"
mkdir -p "$dest"
cp -r "$work/raft/include" "$work/raft/src" "$work/raft/LICENSE" "$dest/"
echo "$version" > "$dest/version"
