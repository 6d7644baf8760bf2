#!/usr/bin/env bash
# Puts the stop words of full-text search into build/deps/stop-words, as C++: Snowball's lists in the selection of PostgreSQL 15, from Debian's
# package, whose signature apt checks. Indexes rest on them, so lists with another digest are refused.
set -euo pipefail
cd "$(dirname "$0")/.."
export LC_ALL=C
dest=build/deps/stop-words
digest=d2736f4c11f585b6cc9f27beb511308b997ee8d820326bafd64f67b2d18f69cd
[ "$(cat "$dest/digest" 2>/dev/null)" = "$digest" ] && exit 0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
(cd "$work" && apt-get -qq -o APT::Sandbox::User=root download postgresql-15)
dpkg-deb --fsys-tarfile "$work"/postgresql-15_*.deb | tar -x -C "$work" --wildcards '*/tsearch_data/*.stop' '*/postgresql-15/copyright'
lists=("$work"/usr/share/postgresql/15/tsearch_data/*.stop)
[ "$(cat "${lists[@]}" | sha256sum)" = "$digest  -" ] || { echo "the stop words of postgresql-15 are not the expected ones" >&2; exit 1; }
mkdir -p "$dest"
for list in "${lists[@]}"; do
  language=$(basename "$list" .stop)
  printf 'constexpr char k%sStopWords[] = "%s";\n' "${language^}" "$(grep . "$list" | tr '\n' ' ')"
done >"$dest/stop_words.inc"
cp "$work/usr/share/doc/postgresql-15/copyright" "$dest/"
echo "$digest" >"$dest/digest"
