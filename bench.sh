#!/usr/bin/env bash
# Installs what is missing, builds the benchmarks, and runs one subject.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

install_all
build "the benchmarks" "$root/bench/Bench"
[ $# -gt 0 ] || set -- --help
# Idle threads of the load generator would spin on the cores that it shares with the cluster.
[ "$1" != cluster ] || export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
if [ "$1" = cluster ] && [[ " $* " != *" --program"* ]]; then
  build "the node" "$root/Host"
  "$root/scripts/precompile.sh" || true # The node also runs without it, and artifacts/precompile.log has the cause.
  set -- "$@" --program "$(fastest_program Host preconf-cloud)"
fi
exec dotnet "$(program Bench)" "$@"
