#!/usr/bin/env bash
# Builds, measures memory and speed, and writes the pages docs/benchmarks*.md that name these scripts. Nothing else should run meanwhile.
#   bench/all.sh [--rounds N] [--quick] [--print]
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/install.sh bench
python3 tests/blackbox/pypi.py
scripts/build.sh release kalamdb-server kload bare
for script in run peers growth chat mixed analytics; do
  printf '\n== bench/%s.py\n' "$script"
  "bench/$script.py" "$@"
done
