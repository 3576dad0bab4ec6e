#!/usr/bin/env bash
# Installs what is missing, builds the benchmarks, and runs one subject.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

install_all
build "the benchmarks" "$root/bench/Bench"
[ $# -gt 0 ] || set -- --help
if [ "$1" = cluster ] && [[ " $* " != *" --program"* ]]; then
  build "the node" "$root/Host"
  "$root/scripts/precompile.sh" || true # The node also runs without it, and artifacts/precompile.log has the cause.
  set -- "$@" --program "$(fastest_program Host preconf-cloud)"
fi
exec dotnet "$(program Bench)" "$@"
