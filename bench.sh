#!/usr/bin/env bash
# Installs what is missing, builds the benchmarks, and runs one subject.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

[ $# -gt 0 ] || set -- --help
if [ "$1" = prover ]; then
  build_prover
  # The first run records the demo's blocks from a node.
  [ -f "$root/artifacts/prover-bench.json" ] || install_product
  cd "$root/clients/prover" && exec node --import tsx bench/main.ts "${@:2}"
fi
show_help "$(program Bench)" "Runs one benchmark. docs/benchmarks.md lists them." "$@"
install_all
build "the benchmarks" "$root/bench/Bench"
if [ "$1" = cluster ] || [ "$1" = realistic ]; then
  # Idle threads of the load generator would spin on the cores that it shares with the nodes.
  export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
  if [[ " $* " != *" --program"* ]]; then
    # They run the published program, of which more is precompiled than of the one that ./run.sh starts.
    say "publishing the node"
    locked "the build" \
      dotnet publish "$root/Host" -c "$configuration" -o "$root/artifacts/node" -v quiet --tl:off >&2
    set -- "$@" --program "$root/artifacts/node/preconf-cloud.dll"
  fi
fi
exec dotnet "$(program Bench)" "$@"
