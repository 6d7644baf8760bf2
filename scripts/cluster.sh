#!/usr/bin/env bash
# Starts three nodes of one cluster on this machine, with their data in ./data/cluster, and says what to try. Ctrl+C stops them.
# The program has to be built: ./run --cluster does both.
set -euo pipefail
cd "$(dirname "$0")/.."
port=${KALAMDB_SERVER_PORT:-8080}
unset KALAMDB_SERVER_PORT  # it would give all three the same
root=$PWD/data/cluster
random() { od -An -N "$1" -tx1 /dev/urandom | tr -d ' \n'; }
umask 077
mkdir -p "$root"
exec 9>"$root/lock"
flock -n 9 || { echo "The cluster in $root is running already." >&2; exit 1; }
[ -f "$root/secret" ] || random 32 > "$root/secret"
[ -f "$root/password" ] || random 9 > "$root/password"
url() { echo "http://127.0.0.1:$((port + $1 - 1))"; }
configure() {  # configure NODE
  cat <<TOML
[server]
host = "127.0.0.1"
port = $((port + $1 - 1))
[storage]
data_path = "$root/$1/data"
[limits]
[logging]
logs_path = "$root/$1/logs"
log_to_console = false
[performance]
[auth]
jwt_secret = "$(cat "$root/secret")"
[cluster]
cluster_id = "this-machine"
node_id = $1
TOML
  for other in 1 2 3; do
    [ "$other" = "$1" ] || printf '[[cluster.peers]]\nnode_id = %s\napi_addr = "%s"\n' "$other" "$(url "$other")"
  done
}
# Each node tells through this pipe that it answers.
ready=$(mktemp -u)
mkfifo "$ready"
exec 3<>"$ready"
# A node that was started again is no job of this shell. The number in its file may be another program's by now.
stop_nodes() {
  local node pid pids=()
  for node in 1 2 3; do
    pid=$(cat "$root/$node/pid" 2>/dev/null) || continue
    if grep -qaF "cluster/$node/server.toml" "/proc/$pid/cmdline" 2>/dev/null; then pids+=("$pid"); fi
  done
  kill "${pids[@]}" $(jobs -p) 2>/dev/null || true
  wait
  for pid in "${pids[@]}"; do tail -s 0.1 --pid="$pid" -f /dev/null; done
}
rm -f "$root"/*/pid
trap 'rm -f "$ready"; stop_nodes' EXIT
trap 'exit 0' INT TERM HUP
first=--first-node
for node in 1 2 3; do [ ! -e "$root/$node/data/rocksdb" ] || first=; done
for node in 1 2 3; do
  mkdir -p "$root/$node"
  configure "$node" > "$root/$node/server.toml"
  KALAMDB_ROOT_PASSWORD=$(cat "$root/password") build/release/kalamdb-server $first --ready-file "$ready" "$root/$node/server.toml" 2>"$root/$node/errors" &
  echo $! > "$root/$node/pid"
  first=
done
for node in 1 2 3; do
  while ! read -r -t 1 -u 3 _; do
    for pid in "$root"/*/pid; do
      kill -0 "$(cat "$pid")" 2>/dev/null || { cat "$(dirname "$pid")/errors" >&2; exit 1; }
    done
  done
done
cat <<TEXT

Three nodes of one database answer: $(url 1)  $(url 2)  $(url 3)
  user: root   password: $(cat "$root/password")

Try next:
  build/release/kalam -u $(url 2) --user root --password '$(cat "$root/password")'      # any of them will do; \\cluster list
  kill -9 \$(cat data/cluster/1/pid)                      # the others go on
  build/release/kalamdb-server data/cluster/1/server.toml & echo \$! > data/cluster/1/pid      # it comes back, and gets what it missed
  docs/cluster.md says how to do it on three machines. Ctrl+C stops all of them.

TEXT
# Until a signal comes: all three nodes may have been started again, and are then no jobs of this shell.
sleep infinity 9>&- &
wait $!
