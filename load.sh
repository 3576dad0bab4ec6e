#!/usr/bin/env bash
# Installs what is missing, builds the load program, and runs it: the committee under load in real time, or kill -9 under load.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

show_help "$(program Load)" "Runs the node under load and through faults. docs/internals/testing.md lists the drills." "$@"
install_all
build "the load program" "$root/bench/Load"
exec dotnet "$(program Load)" "$@"
