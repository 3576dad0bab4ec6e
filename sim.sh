#!/usr/bin/env bash
# Installs what is missing, builds the simulator, and runs it over a range of seeds.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

show_help "$(program Simulator)" "Runs the simulator over a range of seeds. docs/internals/simulation.md describes it." "$@"
install_all
build "the simulator" "$root/bench/Simulator"
# 512 MiB before a collection: a seed keeps nearly all that it makes until it ends.
export DOTNET_GCgen0size=20000000 DOTNET_GCgen0MaxBudget=20000000
exec dotnet "$(program Simulator)" "$@"
