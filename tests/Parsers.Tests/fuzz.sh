#!/usr/bin/env bash
# Fuzzes the parsers with AFL++ and SharpFuzz. Usage: fuzz.sh [SECONDS_FOR_EACH [TARGET...]]
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/common.sh"

have afl-fuzz || fail "afl-fuzz is missing" "install the Debian package afl++"
have sharpfuzz || fail "sharpfuzz is missing" "run: dotnet tool install --global SharpFuzz.CommandLine"
seconds=${1:-60} out=$root/artifacts/fuzz plain=$root/artifacts/bin/Parsers.Tests/fuzz
program=Cloud.Parsers.Tests.dll targets=("${@:2}")

rm -rf "$out/guided" "$out/seeds"
mkdir -p "$out"
dotnet build "$root/tests/Parsers.Tests" -c Release -v quiet --tl:off -m:1 -p:Fuzz=true
dotnet "$plain/$program" seed "$out"
cp -r "$plain" "$out/guided"
for name in Ethereum Protocol Storage L1 Deployment Replica Network Gateway; do
  sharpfuzz "$out/guided/Cloud.$name.dll"
done
[ ${#targets[@]} -gt 0 ] || mapfile -t targets < <(ls "$out/seeds")

# AFL++ cannot see the instrumentation of .NET, and the first input waits for the JIT.
export AFL_SKIP_BIN_CHECK=1 AFL_SKIP_CPUFREQ=1 AFL_NO_AFFINITY=1 AFL_NO_UI=1 AFL_FAST_CAL=1 AFL_DISABLE_TRIM=1
export AFL_FORKSRV_INIT_TMOUT=300000
status=0
for target in "${targets[@]}"; do
  rm -rf "${out:?}/$target"
  afl-fuzz -i "$out/seeds/$target" -o "$out/$target" -x "$out/tokens" -V "$seconds" -t 120000 -m none \
    dotnet "$out/guided/$program" fuzz "$target" >"$out/$target.log" 2>&1 \
    || fail "AFL++ has failed on $target" "see $out/$target.log"
  echo "$target $(grep -E '^(execs_done|corpus_count|saved_)' "$out/$target/default/fuzzer_stats" | xargs)"
  mapfile -t findings < <(find "$out/$target/default"/{crashes,hangs} -name 'id:*')
  [ ${#findings[@]} = 0 ] || { status=1; timeout 300 dotnet "$plain/$program" repeat "$target" "${findings[@]}"; }
done
exit $status
