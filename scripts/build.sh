#!/usr/bin/env bash
# build.sh PRESET [TARGET...]: installs what is missing, configures once, builds. Shows [n/m].
set -euo pipefail
cd "$(dirname "$0")/.."
preset=$1
shift
scripts/fetch.sh
if [ ! -f "build/$preset/build.ninja" ]; then
  cmake --fresh --preset "$preset" >"build/$preset.cmake.log" 2>&1 || { cat "build/$preset.cmake.log"; exit 1; }
fi
exec ninja -C "build/$preset" -k 20 "$@"
