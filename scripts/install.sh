#!/usr/bin/env bash
# Installs the Debian packages that are missing. install.sh build | test | bench | arm64: those of a build, and those of
# that kind in packages.txt. The benchmarks need those of the tests too.
set -euo pipefail
cd "$(dirname "$0")/.."
want=${1:-build}
# needs NAME VERSION COMMAND...: a tool of which Debian 12 has too old a release. The command prints its version.
needs() {
  local found
  found=$("${@:3}" 2>/dev/null | grep -Eo '[0-9]+(\.[0-9]+)*' | sed -n 1p) || true
  printf '%s\n' "$2" "$found" | sort -C -V && return
  echo "$1 $2 or later has to be on the PATH (found: ${found:-none}). Debian 12's is too old: see docs/dependencies.md." >&2
  exit 1
}
needs CMake 4.4 cmake --version  # it checks the compiler
needs Node.js 26 node --version
if [ "$want" = test ]; then
  needs Go 1.27 go version
  needs "The JDK" 25 javac --version
fi
if [ "$want" = arm64 ]; then needs "GCC for arm64 (aarch64-linux-gnu-g++)" 16 aarch64-linux-gnu-g++ -dumpfullversion; fi
missing=()
while read -r kind package; do
  case "$kind" in '#'*|'') continue ;; esac
  [ "$kind" = build ] || [ "$kind" = "$want" ] || [ "$kind $want" = "test bench" ] || continue
  # A tool that is there under another package's name will do.
  [ "$package" = curl ] && command -v curl >/dev/null && continue
  dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing+=("$package")
done < scripts/packages.txt
[ ${#missing[@]} -eq 0 ] && exit 0
echo "installing: ${missing[*]}"
sudo=""
if [ "$(id -u)" -ne 0 ]; then
  command -v sudo >/dev/null || { echo "run as root, or install sudo: packages are missing: ${missing[*]}" >&2; exit 1; }
  sudo=sudo
fi
export DEBIAN_FRONTEND=noninteractive
$sudo apt-get update -qq
$sudo apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
