# shellcheck shell=bash
# Messages, and the installation of what a machine lacks, for the scripts of the root. Sourced, not run.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
configuration=Release
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_SKIP_FIRST_TIME_EXPERIENCE=1
# A youngest generation of 64 MiB (hexadecimal), which only the environment can set: state layers live as long as a chunk, and with a smaller one the collector copies them
# twice. The image sets the same.
export DOTNET_GCgen0size=${DOTNET_GCgen0size:-4000000}

say() { printf '== %s\n' "$*" >&2; }

# fail WHAT REMEDY: one sentence each.
fail() {
  printf 'error: %s\n       %s\n' "$1" "$2" >&2
  exit 1
}

have() { command -v "$1" >/dev/null 2>&1; }

# locked NAME COMMAND...: runs a command while no other script of this checkout holds the lock of that name.
locked() {
  local name=$1 limit=1800 lock outcome
  shift
  have flock || fail "flock is missing" "install it (Debian: apt-get install util-linux)"
  mkdir -p "$root/artifacts/locks"
  exec {lock}>"$root/artifacts/locks/${name//\//-}"
  if ! flock -n "$lock"; then
    say "waiting for another script that works on $name"
    flock -w $limit "$lock" || fail "another script has worked on $name for $limit s" "end it, and run this command again"
  fi
  # The command does not inherit the lock, since the compiler leaves servers behind that would hold it.
  "$@" {lock}>&-
  outcome=$?
  # Closing is not enough: a child of a function has the shell's copy of the descriptor until it starts a program.
  flock -u "$lock"
  exec {lock}>&-
  return $outcome
}

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"
  elif have sudo; then sudo "$@"
  else fail "installing Debian packages needs root, and sudo is missing" "as root, run: apt-get install -y $debian_missing"
  fi
}

# install_debian PACKAGE...: none is fine.
install_debian() {
  [ $# -eq 0 ] || locked "Debian packages" run_apt "$@"
}

run_apt() {
  debian_missing="$*"
  have apt-get || fail "this machine lacks: $debian_missing" "install these Debian packages, or what your system calls them"
  say "installing Debian packages: $debian_missing"
  as_root apt-get update -qq || fail "apt-get update failed" "check the network, or install by hand: $debian_missing"
  DEBIAN_FRONTEND=noninteractive as_root apt-get install -y -qq --no-install-recommends "$@" >/dev/null \
    || fail "apt-get could not install: $debian_missing" "install them by hand and run this command again"
}

# Debian packages that the product needs and the machine lacks, by what they provide.
install_debian_packages() {
  local missing=()
  have cc || missing+=(gcc libc6-dev)
  have curl || missing+=(curl)
  install_debian "${missing[@]}"
}

require_toolchains() {
  have dotnet || fail "the .NET SDK is missing" "install .NET SDK 11 and put dotnet on PATH"
  [ "$(dotnet --version | cut -d. -f1)" -ge 11 ] || fail "the .NET SDK is $(dotnet --version), 11 is needed" "install .NET SDK 11"
  have node || fail "Node.js is missing" "install Node.js 26 or newer with npm"
  have npm || fail "npm is missing" "install Node.js 26 or newer with npm"
  [ "$(node -p 'process.versions.node.split(".")[0]')" -ge 26 ] || fail "Node.js is $(node --version), 26 is needed" "install Node.js 26 or newer"
}

# install_npm FOLDER: what its lockfile says, once for each content of the lockfile and major version of Node.js.
install_npm() { locked "${1#"$root"/}" run_npm "$1"; }

run_npm() {
  local folder=$1 stamp
  stamp="$folder/node_modules/.lockfile-sha256"
  local wanted
  wanted=$(sha256sum <"$folder/package-lock.json" | cut -d' ' -f1)-$(node --version | cut -d. -f1)
  [ -f "$stamp" ] && [ "$(cat "$stamp")" = "$wanted" ] && return 0
  say "installing npm packages of ${folder#"$root"/}"
  (cd "$folder" && npm ci --no-audit --no-fund --loglevel=error >&2) \
    || fail "npm could not install the packages of ${folder#"$root"/}" "check the network and run this command again"
  echo "$wanted" >"$stamp"
}

# The static files that the gateway serves, built again when a source is newer than the last build.
build_dashboard() { locked dashboard run_vite; }

run_vite() {
  local folder="$root/dashboard"
  [ -f "$folder/package.json" ] || return 0
  if [ -f "$folder/dist/index.html" ] \
    && [ -z "$(find "$folder/src" "$folder/public" "$folder"/*.html "$folder/vite.config.ts" "$folder/package-lock.json" "$root/Gateway/Status/status.openapi.json" -newer "$folder/dist/index.html" -type f ! -name schema.ts -print -quit)" ]; then
    return 0
  fi
  say "building the dashboard"
  mkdir -p "$root/artifacts"
  (cd "$folder" && npm run -s build) >"$root/artifacts/dashboard.log" 2>&1 \
    || { tail -n 20 "$root/artifacts/dashboard.log" >&2; fail "the dashboard does not build" "the whole log is in artifacts/dashboard.log"; }
}

# The second prover's dist/, built again when a source is newer than the last build.
build_prover() {
  install_npm "$root/clients/prover"
  locked clients/prover run_prover_build
}

run_prover_build() {
  local folder="$root/clients/prover"
  local stamp="$folder/node_modules/.built"
  if [ -f "$folder/dist/cli.js" ] && [ -f "$stamp" ] \
    && [ -z "$(find "$folder/src" "$folder"/*.json -newer "$stamp" -print -quit)" ]; then
    return 0
  fi
  say "building the second prover"
  rm -rf "$folder/dist" "$stamp"
  (cd "$folder" && npm run -s build >&2) || fail "the second prover does not build" "mend the errors above"
  touch "$stamp"
}

# Spin writes a model's checker in C, and calls the compiler as gcc.
install_model_checker() {
  local missing=()
  have spin || missing+=(spin)
  have gcc || missing+=(gcc libc6-dev)
  install_debian "${missing[@]}"
}

# A browser for the tests of the dashboard, the programs of the generated services, and a database for clusters.
install_test_tools() {
  local missing=()
  have chromium-headless-shell || have google-chrome || [ -n "${CHROMIUM:-}" ] \
    || missing+=(chromium-headless-shell fonts-dejavu-core)
  have promtool || missing+=(prometheus)
  have prometheus-alertmanager || have alertmanager || missing+=(prometheus-alertmanager)
  have caddy || missing+=(caddy)
  have systemd-analyze || missing+=(systemd)
  [ -d /usr/lib/postgresql ] || missing+=(postgresql)
  install_debian "${missing[@]}"
  install_compose
  install_s3
  install_bicep
}

# run_micromamba FOLDER PROGRAM PACKAGE: unless another script has just installed it.
run_micromamba() { [ -x "$1/bin/$2" ] || micromamba create -y -q -p "$1" -c conda-forge "$3" >/dev/null; }

# Docker Compose reads the compose file of infra/ in a test, which is left out where neither it nor micromamba is here.
install_compose() {
  local folder="$root/artifacts/tools"
  if ! have docker-compose && [ ! -x "$folder/bin/docker-compose" ] && have micromamba; then
    say "installing docker-compose"
    locked tools run_micromamba "$folder" docker-compose docker-compose \
      || say "docker-compose could not be installed; its test is left out"
  fi
}

# SeaweedFS is the S3 server on which the archive is tested.
install_s3() {
  local folder="$root/artifacts/tools/s3"
  if [ ! -x "$folder/bin/weed" ] && have micromamba; then
    say "installing SeaweedFS"
    locked tools run_micromamba "$folder" weed seaweedfs \
      || say "SeaweedFS could not be installed; the tests on S3 are left out"
  fi
}

# Bicep compiles the templates of infra/ in a test.
install_bicep() {
  local link="$root/artifacts/tools/bin/bicep" bicep
  if have bicep || [ -x "$link" ]; then return 0; fi
  say "installing Bicep"
  if bicep=$(timeout 300 dotnet msbuild "$root/scripts/Bicep.proj" -restore -t:Locate -getProperty:Bicep); then
    mkdir -p "${link%/*}"
    ln -sf "$bicep" "$link"
  else
    say "Bicep could not be installed; its test is left out: $bicep"
  fi
}

install_linters() {
  install_npm "$root/scripts/lint"
  have shellcheck || install_debian shellcheck
}

# What the build and the quick tier of ./test.sh need.
install_quick() {
  require_toolchains
  install_debian_packages
  local folder
  for folder in native contracts clients/verify; do install_npm "$root/$folder"; done
  "$root/native/build.sh"
}

install_all() {
  install_quick
  local folder
  for folder in dashboard tests/{clients,azurite,replay,webhooks,amsterdam} bench/uniswap; do
    install_npm "$root/$folder"
  done
  build_dashboard
  build_prover
}

# What ./run.sh and ./cloud need, and nothing that only tests need. npm waits for the network while the compiler works.
install_product() {
  require_toolchains
  install_debian_packages
  install_npm "$root/native"
  (
    local folder
    for folder in dashboard contracts bench/uniswap; do
      install_npm "$root/$folder"
    done
    build_dashboard
  ) &
  local others=$! built=yes
  ("$root/native/build.sh" && build_solution "$root/Product.slnf" -p:RunAnalyzers=false) || built=no
  wait $others || built=no
  [ $built = yes ] || exit 1
}

# build_solution [SOLUTION OPTIONS]: all of it, or what a filter names.
build_solution() {
  [ $# -gt 0 ] || set -- "$root/Cloud.sln"
  build "the solution (the first time takes a minute or two)" "$@"
}

# build WHAT PROJECT [OPTIONS]. A script that has built for the scripts that it starts sets ALREADY_BUILT.
build() { [ -n "${ALREADY_BUILT:-}" ] || locked "the build" run_dotnet "$@"; }

run_dotnet() {
  local what=$1 log="$root/artifacts/build.log"
  shift
  say "building $what"
  mkdir -p "$root/artifacts"
  if ! dotnet build "$@" -c "$configuration" -v quiet --tl:off -clp:NoSummary >"$log" 2>&1; then
    tail -n 40 "$log" >&2
    fail "the build failed" "the whole log is in ${log#"$root"/}; if a package could not be restored, check the network"
  fi
}

# program PROJECT [ASSEMBLY]: where the build puts it.
program() { echo "$root/artifacts/bin/$1/${configuration,,}/${2:-Cloud.$1}.dll"; }

# show_help PROGRAM SUMMARY ARGUMENT...: if an argument asks for help, prints it and exits, and installs nothing.
show_help() {
  local built=$1 summary=$2 argument
  shift 2
  for argument in "$@"; do
    case $argument in
      -h|--help|-\?)
        [ ! -f "$built" ] || exec dotnet "$built" "$@"
        printf 'Usage: %s [command] [options]\n\n%s\n' "$0" "$summary"
        echo "Its first run installs and builds what it needs. After that, --help lists every command and option."
        exit 0 ;;
    esac
  done
}

# Where precompile.sh puts both programs. It is as deep as the build's folders, by which they recognise a checkout.
precompiled="$root/artifacts/precompiled/programs/${configuration,,}"

# fastest_program PROJECT ASSEMBLY: the precompiled copy, unless a build has changed the program since.
fastest_program() {
  local built newer
  built=$(program "$1" "$2")
  if [ -f "$precompiled/$2.dll" ] \
    && newer=$(find "${built%/*}" -type f -cnewer "$precompiled/.complete" -print -quit 2>/dev/null) \
    && [ -z "$newer" ]; then
    echo "$precompiled/$2.dll"
  else
    echo "$built"
  fi
}
