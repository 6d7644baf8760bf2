#!/usr/bin/env bash
# Puts what a build needs and Debian does not install into build/deps.
set -euo pipefail
cd "$(dirname "$0")"
./fetch-duckdb.sh
./fetch-raft.sh
./fetch-stop-words.sh
