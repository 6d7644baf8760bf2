#!/usr/bin/env bash
# Builds the server and the shell for arm64 on another machine, into build/arm64, and starts them in an emulator: one query.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/install.sh arm64
deps=$PWD/build/deps/arm64
if [ ! -e "$deps/complete" ]; then
  # The libraries of scripts/packages.txt in their arm64 form, unpacked beside this machine's own: some cannot be installed
  # for two architectures at once.
  rm -rf "$deps"
  mkdir -p "$deps/apt/lists/partial" "$deps/apt/cache/archives/partial"
  : > "$deps/apt/status"
  apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o "Dir::State::lists=$deps/apt/lists"
       -o "Dir::State::status=$deps/apt/status" -o "Dir::Cache=$deps/apt/cache" -o APT::Sandbox::User=root)
  "${apt[@]}" update
  mapfile -t libraries < <(awk '$1 == "build" && $2 ~ /^(lib|zlib).*-dev$/ {print $2}' scripts/packages.txt)
  "${apt[@]}" install -y --no-install-recommends --download-only "${libraries[@]}"
  for package in "$deps"/apt/cache/archives/*.deb; do
    # The compiler brings these.
    case "$(basename "$package")" in libc6*|libstdc++*|libgcc*|gcc*|g++*|cpp*|linux-libc-dev*) continue ;; esac
    dpkg-deb -x "$package" "$deps"
  done
  rm -r "$deps/apt"
  touch "$deps/complete"
fi
scripts/fetch.sh
if [ ! -f build/arm64/build.ninja ]; then
  cmake --fresh --preset arm64 >build/arm64.cmake.log 2>&1 || { cat build/arm64.cmake.log; exit 1; }
fi
ninja -C build/arm64 kalamdb-server kalam

directory=$(mktemp -d)
server=
trap 'kill $server 2>/dev/null || true; wait; rm -rf "$directory"' EXIT
run=(qemu-aarch64-static -L /usr/aarch64-linux-gnu)
mkfifo "$directory/ready"
exec 3<>"$directory/ready"
port=$((20000 + RANDOM % 10000))
sed "s/@JWT_SECRET@/a-secret-of-this-trial-that-is-long-enough/" config/server.toml.in > "$directory/server.toml"
KALAMDB_SERVER_PORT=$port KALAMDB_DATA_DIR=$directory/data KALAMDB_LOGS_DIR=$directory/logs \
  KALAMDB_ROOT_PASSWORD=a-password-for-arm64 "${run[@]}" build/arm64/kalamdb-server --ready-file "$directory/ready" \
  "$directory/server.toml" &
server=$!
read -r -t 120 -u 3 _
"${run[@]}" build/arm64/kalam -u "http://127.0.0.1:$port" --user root --password a-password-for-arm64 \
  -c "CREATE NAMESPACE n; CREATE TABLE n.t (id INT PRIMARY KEY, v TEXT); INSERT INTO n.t VALUES (1, 'arm64'); SELECT v FROM n.t"
