#!/usr/bin/env bash
# Runs a command in driven time, and compiles the driver first if a source has changed. See driver.c.
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/common.sh"

sources="$root/tests/driven"
output="$root/artifacts/driven"

# compile OUTPUT SOURCE [OPTION...]: replaces the file, since a running process may have the old one mapped.
compile() {
  local target="$output/$1" source="$sources/$2"
  shift 2
  [ ! "$target" -nt "$source" ] || [ ! "$target" -nt "$sources/clock.h" ] || return 0
  "${CC:-cc}" -O2 -Wall -Wextra -U_FORTIFY_SOURCE "$@" -o "$target.$$" "$source" \
    || fail "compiling tests/driven failed" "it needs Linux, a C compiler and glibc 2.30 or newer"
  mv -f "$target.$$" "$target"
}

[ $# -gt 0 ] || fail "no command is named" "use: tests/driven/run.sh COMMAND [ARGUMENT...]"
mkdir -p "$output"
compile driven-time driver.c
compile driven-clock.so clock.c -fPIC -shared
compile disk-faults.so disk.c -fPIC -shared

# A thread that spins before it sleeps holds the clock. Mapping each compiled method twice slows every start.
export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 DOTNET_EnableWriteXorExecute=0
exec "$output/driven-time" "$@"
