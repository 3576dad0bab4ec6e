#!/usr/bin/env bash
# short.sh [--precompiled] [NAME...]: runs the short form of every benchmark and drill, as the last
# build left them. It shows that they work, and measures nothing. The last line is: N passed, N failed
# short.sh --list prints their names.
. "$(dirname "${BASH_SOURCE[0]}")/../scripts/common.sh"

built=$root/artifacts/bin
if [ "${1:-}" = --precompiled ]; then built=$root/artifacts/precompiled; shift; fi
chosen=" $* " passed=0 failed=0 port=${SHORT_PORT:-8700}
bench=(dotnet "$built/Bench/${configuration,,}/Cloud.Bench.dll")
load=(dotnet "$built/Load/${configuration,,}/Cloud.Load.dll")
driven=$root/tests/driven/run.sh

# The programs leave their logs in temporary folders. PostgreSQL runs as another user under root.
TMPDIR=$(mktemp -d)
chmod 1777 "$TMPDIR"
export TMPDIR TIMEFORMAT='%0R s, %0U + %0S s of CPU'

# run NAME COMMAND...
run() {
  local name=$1 log=$TMPDIR/$1.log

  # Each has ports of its own, so that several can run at once. A cluster uses three ranges of 100.
  [[ " $* " != *" --port "* ]] || port=$((port + 300))
  [ "$chosen" != " --list " ] || echo "$name"
  [[ $chosen == "  " || $chosen == *" $name "* ]] || return 0
  printf '%s: ' "$name"
  if { time timeout -s KILL 2700 "${@:2}" >"$log" 2>&1 </dev/null; } 2>&1; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    tail -n 20 "$log"
    echo "$name has failed; its logs are in $TMPDIR"
  fi
}

# These compute for a time on the clock, which takes twenty times as long in driven time.
for name in building crypto execution gateway pushes runtime settlement state; do
  run $name "${bench[@]}" $name --short
done
run worst "${bench[@]}" worst --short --cell SLOAD
run economics "${bench[@]}" economics --short --cell '0.1 gwei, transfers'
run quiet "${bench[@]}" quiet --short
run prover env -C "$root/clients/prover" node --import tsx bench/main.ts --short

run cluster "$driven" "${bench[@]}" cluster --short --port "$port"
run dev "$driven" env -C "$root/clients/verify" node --import tsx bench/dev-chain.ts "$(program Host preconf-cloud)"
run flood "$driven" "${bench[@]}" flood --short --cell mempool
run ingest "$driven" "${bench[@]}" ingest --short --cell certified --port "$port"
run interfaces "$driven" "${bench[@]}" interfaces --short
run pipeline "$driven" "${bench[@]}" pipeline --short
run realistic "$driven" "${bench[@]}" realistic --short --state 100000 --cell warm --tps 10 --hold 5
run second-prover "$driven" "${bench[@]}" second-prover --short
run age "$driven" "${load[@]}" age --short --blocks 1000 --checkpoints 100 --accounts 1000 --deposits 10 --seconds 1
run load "$driven" "${load[@]}" pipeline --validators 4 --tps 10 --slot 6 --seconds 6

# Each of these takes a minute or two of CPU. ./test.sh runs the chaos drill as a job of its own.
run absence "$driven" "${load[@]}" governance absence
run builder "$driven" "${load[@]}" builder --validators 4 --times 1 --tps 50
run committee "$driven" "${load[@]}" committee --validators 4 --exits 1 --slot 6
run forks "$driven" "${load[@]}" governance forks
run kills "$driven" "${load[@]}" kills --kills 1 --tps 5
run operators "$driven" "${load[@]}" operators --short --faults none --tps 4 --seconds 4
run outage "$driven" "${load[@]}" outage --seconds 18 --tps 5
run overload "$driven" "${load[@]}" overload --validators 4 --best 10 --seconds 12
run quiet-rollup "$driven" "${load[@]}" quiet
run rollups "$driven" "${load[@]}" rollups --rollups 2 --seconds 4 --pause 2 --tps 0 --port "$port"
run silos "$driven" "${load[@]}" silos --silos 2 --kills 1 --failovers 1 --every 6 --tps 5 --port "$port"
run tenants "$driven" "${load[@]}" tenants --short --port "$port"

[ $failed -gt 0 ] || rm -rf "$TMPDIR"
[ "$chosen" != " --list " ] || exit 0
echo "$passed passed, $failed failed"
[ $failed = 0 ] && [ $passed -gt 0 ]
