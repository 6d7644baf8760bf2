#!/usr/bin/env bash
# build-web.sh DIRECTORY: builds what the server has for browsers, the page (ui/) and the client library (sdk/javascript), into
# build/web, and copies what is compiled to the directory: each build has its own, or one would make the other begin again.
set -euo pipefail
to=$(realpath -m "$1")
cd "$(dirname "$0")/.."
state=$(find ui sdk/javascript -path ui/node_modules -prune -o -type f -print0 | sort -z | xargs -0 sha256sum | sha256sum)
if [ ! -s build/web/assets.S ] || [ ! -s build/web/assets.inc ] || [ "$(cat build/web/state 2>/dev/null)" != "$state" ]; then
  mkdir -p build/web
  log=build/web.log
  if ! {
    { [ ui/node_modules/.package-lock.json -nt ui/package-lock.json ] || npm ci --prefix ui --ignore-scripts; } &&
      (cd ui && node_modules/.bin/tsc --noEmit && node_modules/.bin/vite build) &&
      node ui/embed.mjs build/web/site "$PWD/build/web"
  } >"$log" 2>&1; then
    tail -n 30 "$log" >&2
    exit 1
  fi
  echo "$state" >build/web/state
fi
mkdir -p "$to"
cp build/web/assets.S build/web/assets.inc "$to"
