#!/usr/bin/env bash
# Installs what is missing, builds the load program, and runs it: the committee under load in real time, or kill -9 under load.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

show_help "$(program Load)" "Runs the node under load and through faults. docs/internals/drills.md describes the drills." "$@"
install_all
build "the load program" "$root/bench/Load"

# These drills start many nodes on one machine, and start them precompiled, as ./run.sh and the image do.
if [[ ${1:-} =~ ^(chaos|chaos-stops|kills|quiet|operators)$ ]] && "$root/scripts/precompile.sh"; then
  export PROGRAMS=$precompiled
fi

[[ ${1:-} != chaos* ]] || [ -d /usr/lib/postgresql ] || install_debian postgresql
if [ "${1:-}" = chaos-stops ]; then
  exec node "$root/tests/bugs/stops.mjs" "$(program Load)" "${PROGRAMS:-$(dirname "$(program Load)")}" "${@:2}"
fi

if [[ ${1:-} =~ ^(chaos|kills|quiet)$ ]]; then
  if [[ " $* " == *" --plant "* ]]; then
    say "building the programs with bugs"
    node "$root/tests/bugs/plant.mjs" "${PROGRAMS:-$(dirname "$(program Load)")}" >&2
    export PROGRAMS=$root/artifacts/planted/programs/release
  fi
  exec "$root/tests/driven/run.sh" dotnet "$(program Load)" "$@"
fi

if [ "${1:-}" = operators ] && [[ " $* " == *" --driven "* ]]; then
  DRIVEN_SLACK_MS=10 exec "$root/tests/driven/run.sh" dotnet "$(program Load)" "$@"
fi

if [ "${1:-}" = pipeline ] && [[ " $* " == *" --driven "* ]]; then
  DRIVEN_SLACK_MS=1 exec "$root/tests/driven/run.sh" dotnet "$(program Load)" "$@"
fi

exec dotnet "$(program Load)" "$@"
