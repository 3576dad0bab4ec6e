#!/usr/bin/env bash
# Installs what is missing, builds, and runs the tests. The last line is: N passed, N failed, N skipped
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

usage() {
  cat <<'TEXT'
Usage: ./test.sh [quick|slow|all|unit|lint|conformance|sim|model|e2e|bench|older|long]
                 [--filter CLASS_OR_METHOD] [--no-build] [--require-tools] [--within SECONDS]

  quick         the fast tests, some simulator seeds, and one chain from a transaction to its proof (default)
  slow          the rest of all
  all           everything that CI runs (default with --filter)

  unit          the fast tests of every library, type checkers, and linters except ESLint; it starts no anvil
  lint          all linters and type checkers
  conformance   test vectors; VECTORS_DIR names their folder (default ../shared/vectors), absent ones are skipped;
                EXECUTION_APIS_DIR a checkout of ethereum/execution-apis
  sim           the deterministic simulator
  model         the model of the voting rules in Spin, and weakened rules planted in their class
  e2e           tests with real processes: contracts on anvil, whole systems, a browser; the contracts' invariants
  bench         the short form of every benchmark and drill
  older         the suites of the older contract versions, which the groups above include
  long          whole-system tests that take minutes each; the other groups have them only with --filter

  --filter TEXT xunit's method filter with wildcards, such as '*Timetable*'; only projects that match are built and run
  --no-build    run what the last build left
  --require-tools
                install every tool, and fail where a test is skipped for lack of one, as CI does
  --within SECONDS
                begin no job after that time, and count each one that is left as skipped
TEXT
}

group='' filter='' build=yes require_tools=no within=''
while [ $# -gt 0 ]; do
  case $1 in
    quick|slow|all|unit|lint|conformance|sim|model|e2e|bench|older|long) group=$1 ;;
    --filter) [ $# -ge 2 ] || fail "--filter needs a value" "see ./test.sh --help"; filter=$2; shift ;;
    --no-build) build=no ;;
    --require-tools) require_tools=yes ;;
    --within) [[ ${2:-} =~ ^-?[0-9]+$ ]] || fail "--within needs seconds" "see ./test.sh --help"; within=$2; shift ;;
    -h|--help) usage; exit 0 ;;
    *) fail "unknown argument: $1" "see ./test.sh --help" ;;
  esac
  shift
done
if [ -z "$group" ]; then
  if [ -z "$filter" ]; then group=quick; else group=all; fi
fi

# includes GROUP...: whether this run has the jobs of one of these groups. The slow tier has those of all.
includes() { [[ "$group" =~ ^(all|slow)$ || " $* " == *" $group "* ]]; }

# is_wanted NAME: whether the project can have a test that the filter matches. Names of classes and methods stand in its sources.
is_wanted() {
  local word
  for word in ${filter//[^A-Za-z0-9_]/ }; do
    grep -rqiF --include='*.cs' -- "$word" "$root/tests/$1" || return 1
  done
}

projects=()
for project in "$root"/tests/*.Tests; do
  ! is_wanted "$(basename "$project")" || projects+=("$(basename "$project")")
done
[ ${#projects[@]} -gt 0 ] || fail "no test matched" "see ./test.sh --help for the groups and the filter"
[[ ! $group =~ ^(lint|model|bench)$ ]] || projects=()

if [ $build = yes ]; then
  if [ "$group" = quick ] && [ $require_tools = no ]; then install_quick; else install_all; fi
  if [ -z "$filter" ]; then
    # These wait for the network while the compiler works.
    (
      if includes e2e bench long || [ $require_tools = yes ]; then install_test_tools; fi
      if includes unit lint; then install_linters; fi
      if includes model; then install_model_checker; fi
    ) &
    installer=$! built=yes
    (build_solution) || built=no
    wait $installer
    [ $built = yes ] || exit 1
  else
    for name in "${projects[@]}"; do build "$name" "$root/tests/$name"; done
  fi
fi

if [ -z "${VECTORS_DIR:-}" ] && [ -d "$root/../shared/vectors" ]; then
  VECTORS_DIR=$(cd "$root/../shared/vectors" && pwd)
fi
export VECTORS_DIR=${VECTORS_DIR:-} PATH="$PATH:$root/artifacts/tools/bin"

# The tiers split the tests. In real time, the slow tier has those with one of these categories. In driven time,
# it has all but those with the trait Tier=Quick.
slow_categories=(Conformance Simulation EndToEnd Slow)
traits=() driven_traits=(-trait Time=Driven)
case $group in
  quick)
    for category in "${slow_categories[@]}"; do traits+=(-trait- "Category=$category"); done
    driven_traits=(-trait Tier=Quick) ;;
  slow)
    for category in "${slow_categories[@]}"; do traits+=(-trait "Category=$category"); done
    driven_traits+=(-trait- Tier=Quick) ;;
  unit) traits=(-trait- Category=Conformance -trait- Category=Simulation -trait- Category=EndToEnd) ;;
  conformance) traits=(-trait Category=Conformance) ;;
  sim) traits=(-trait Category=Simulation) ;;
  e2e) traits=(-trait Category=EndToEnd) ;;
  older) traits=(-trait Contract=1 -trait Contract=2 -trait Contract=3 -trait Contract=4) ;;
  long) traits=(-trait Category=Long) ;;
esac
selection=()
if [ -n "$filter" ]; then selection=(-method "$filter")
elif [ "$group" != long ]; then selection=(-trait- Category=Long)
fi

# shellcheck source=scripts/test-results.sh
. "$root/scripts/test-results.sh"
[ "$group" != slow ] || results+=/slow # CI keeps the results of the quick tier.
rm -rf "$results"
mkdir -p "$results"

# Threads of .NET's pool otherwise spin before they sleep, which takes the CPU from the other jobs.
export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0

# run_project JOB: the tests of a .NET project. A job that names a class has its tests with the trait Time=Driven.
run_project() {
  local name=${1%%.Tests*}.Tests assembly runner=() chosen=("${traits[@]}")
  if includes quick e2e; then chosen+=(-trait- Time=Driven); fi
  assembly=$(program "$name")
  [[ " ${compiled[*]} " != *" $name "* ]] || assembly=${assembly/artifacts\/bin/artifacts/precompiled}
  [ "$name" = "$1" ] || runner=("$root/tests/driven/run.sh") chosen=(-class "Cloud.$1" "${driven_traits[@]}")
  # A shell's background jobs ignore Ctrl-C, and so would the programs that the tests interrupt.
  env --default-signal=INT "${runner[@]}" dotnet "$assembly" -noLogo -noColor -result-xml "$results/$1.xml" \
    "${chosen[@]}" "${selection[@]}"
}

# node_tests FOLDER TESTS [WRAPPER]: tests of TypeScript by Node's runner.
node_tests() {
  local loader=()
  [ ! -d "$1/node_modules/tsx" ] || loader=(--import tsx)
  cd "$1" && "${@:3}" node "${loader[@]}" --test --test-reporter=spec "$2"/*.test.*
}

# Source files that came after the last release keep to 120 columns; older ones stay as they are, also after a move.
lint_width() {
  local sources=('*.cs' '*.sol' '*.ts' '*.mjs' '*.sh' '*.c' '*.h') files
  mapfile -t files < <(
    git diff --name-status --find-renames -l0 --diff-filter=AD "$last_release" -- "${sources[@]}" | awk '
      { name = $2; sub(/.*\//, "", name); if ($1 == "D") moved[name]; else added[$2] = name }
      END { for (file in added) if (!(added[file] in moved)) print file }'
    git ls-files --others --exclude-standard -- "${sources[@]}"
  )
  if LC_ALL=C.UTF-8 grep -Hn '.\{121\}' /dev/null "${files[@]}"; then return 1; fi
}

# run_chaos SEED: the chaos drill, without the two items that cost the most CPU.
run_chaos() {
  [ ${#compiled[@]} = 0 ] || export PROGRAMS=$precompiled
  tests/driven/run.sh dotnet "$(program Load)" chaos --seeds "$1" --without large-calldata standing-veto
}

# copy_without_batches FOLDER: Testing.Tests as a build without the project Batches gives it. Only Silo can see that
# project's types, so nothing else is compiled again.
copy_without_batches() {
  local built
  built=$(dirname "$(program Testing.Tests)")
  [ ${#compiled[@]} = 0 ] || built=${built/artifacts\/bin/artifacts/precompiled}
  dotnet build Silo -c "$configuration" -p:WithBatches=false --no-restore --no-dependencies -v quiet --tl:off \
    && rm -rf "$1" && mkdir -p "${1%/*}" && cp -al "$built" "$1" && rm "$1"/Cloud.{Batches,Silo}.dll \
    && cp "artifacts/bin/Silo/${configuration,,}_without-batches/Cloud.Silo.dll" "$1"
}

# run_without_batches: the quick tier's whole chain, from a transaction to its proof and through a restart.
run_without_batches() {
  local copy="artifacts/without-batches/Testing.Tests/${configuration,,}"
  locked "the build" copy_without_batches "$copy" && tests/driven/run.sh dotnet "$copy/Cloud.Testing.Tests.dll" \
    -noLogo -noColor -result-xml "$results/without-batches.xml" -trait Tier=Quick
}

# run_check NAME: a linter, a type checker, the contracts' invariants, a model, or the tests of a TypeScript folder.
run_check() {
  # ESLint cannot use TypeScript 7 yet, so its folder has an older compiler.
  local tools=scripts/lint/node_modules/.bin tsc=clients/verify/node_modules/.bin/tsc
  local solhint=("$tools/solhint" --disc --noPoster) bench=bench/Bench/Execution/Contracts
  case $1 in
    eslint) $tools/eslint --config scripts/lint/eslint.config.js --max-warnings 0 . ;;
    tsc-dashboard) $tsc --noEmit --project dashboard ;;
    tsc-verify) $tsc --noEmit --project clients/verify ;;
    tsc-prover) $tsc --noEmit --project clients/prover ;;
    tsc-clients) $tsc --noEmit --project tests/clients ;;
    tsc-replay) $tsc --noEmit --project tests/replay ;;
    shellcheck)
      shellcheck ./*.sh cloud .ci/run {scripts,native,infra,bench,tests/{driven,model,*.Tests},"$bench"}/*.sh ;;
    line-width) lint_width ;;
    solhint) "${solhint[@]}" --max-warnings 0 --config contracts/.solhint.json 'contracts/{src,test}/**/*.sol' ;;
    solhint-bench) "${solhint[@]}" --quiet --config $bench/.solhint.json 'bench/Bench/**/*.sol' ;;
    contract-checks) node_tests contracts test ;;
    invariants) node contracts/test/run.mjs --calls 100000 --seed 1 ;;
    model) tests/model/check.sh ;;
    weakenings) tests/model/weaken.sh "$(program Protocol)" ;;
    dashboard) node_tests dashboard tests/logic ;;
    verify) node_tests clients/verify tests ;;
    infra) node_tests infra tests ;;
    prover) node_tests clients/prover tests ;;
    prover-long) node_tests clients/prover tests/long "$root/tests/driven/run.sh" ;;
    dashboard-browser) node_tests dashboard tests/browser ;;
    chaos-*) run_chaos "${1#chaos-}" ;;
    short-*) bench/short.sh ${compiled:+--precompiled} "${1#short-}" ;;
    without-batches) run_without_batches ;;
    packages) node_tests tests/packages . ;;
    *) fail "unknown check: $1" "add it to run_check" ;;
  esac
}

# The jobs of this run. A filter chooses among the tests of .NET only.
jobs=() chains=() last_release=93745d0
for name in "${projects[@]}"; do
  [ -f "$(program "$name")" ] || fail "$name is not built" "run ./test.sh without --no-build"
  jobs+=("$name")
  if includes quick e2e && grep -rqF --include='*.cs' '"Time", "Driven"' "$root/tests/$name"; then
    classes=$(dotnet "$(program "$name")" -noLogo -noColor -list classes "${driven_traits[@]}" "${selection[@]}")
    mapfile -t -O ${#chains[@]} chains < <(sed -n 's/^Cloud\.//p' <<<"$classes")
  fi
done
if [ -z "$filter" ] && includes unit lint; then
  # ESLint checks the types once more, and is the slowest of all.
  [ "$group" = unit ] || jobs+=(eslint)
  jobs+=(tsc-dashboard tsc-verify tsc-prover tsc-clients tsc-replay shellcheck solhint solhint-bench)
  [ "$group" = lint ] || jobs+=(dashboard verify infra prover contract-checks)
  if git -C "$root" cat-file -e $last_release 2>/dev/null; then
    jobs+=(line-width)
  else
    skip_job line-width "this copy lacks the commit $last_release"
  fi
fi
if [ -z "$filter" ] && includes model; then
  if have spin && have gcc; then jobs+=(model); else skip_job model "spin or gcc is not installed"; fi
  jobs+=(weakenings)
fi
if [ -z "$filter" ] && includes e2e; then
  jobs+=(chaos-{6,11,18} dashboard-browser packages without-batches)
  if compgen -G "$root/contracts/node_modules/@foundry-rs/forge-*/bin/forge" >/dev/null; then
    jobs+=(invariants)
  else
    skip_job invariants "forge is not installed; contracts/package.json has it for Linux on x64 only"
  fi
fi
[ -n "$filter" ] || [ "$group" != long ] || jobs+=(prover-long)
if [ -z "$filter" ] && includes bench; then
  shorts=$("$root/bench/short.sh" --list)
  for name in $shorts; do chains+=("short-$name"); done
fi
jobs+=("${chains[@]}")

compiled=()
if [ -z "$filter" ] && includes e2e bench long; then
  compiled=({Cli,Gateway,Grains,Host,Replica,Settlement,Testing}.Tests Bench Load)
  "$root/scripts/precompile-tests.sh" "${compiled[@]}" \
    || { say "the tests run without precompiled code; see artifacts/precompile.log"; compiled=(); }
fi

# run_jobs NAME...: runs and judges those jobs of this run that no other lane has begun.
run_jobs() {
  local name runner begun outcome
  for name in "$@"; do
    [[ " ${jobs[*]} " == *" $name "* ]] || continue
    mkdir "$results/$name.begun" 2>/dev/null || continue
    if [ -n "$within" ] && [ $SECONDS -ge "$within" ]; then
      skip_job "$name" "the time of this run is used up"
      continue
    fi
    begun=$SECONDS outcome=0 runner=run_check
    [[ $name != *.Tests* ]] || runner=run_project
    (cd "$root" && $runner "$name") >"$results/$name.log" 2>&1 || outcome=$?
    echo $((SECONDS - begun)) >"$results/$name.seconds"
    judge "$name" $outcome >"$results/$name.report"
    cat "$results/$name.report"
  done
}

# Chains in real time miss their slots where they get no CPU. So they have two lanes at full priority: one for the
# projects that start many nodes at once, and one for those that mostly wait. The packages come last in their lane,
# since they may rebuild programs that Gateway.Tests and Testing.Tests start.
busy_lane=(Host.Tests Cli.Tests Grains.Tests dashboard-browser Traffic.Tests)
quiet_lane=(Gateway.Tests Testing.Tests packages)

# All other jobs give way, and form one queue. The longest come first, so that no core is idle at the end. The many
# whole chains come last, in an order that follows from the commit, so that --within does not always skip the same.
queue=(Settlement.Tests Host.Tests.StoredData.ContractUpgradeTests Simulation.Tests chaos-{6,11,18} Execution.Tests
  eslint model Protocol.Tests weakenings without-batches invariants)
for name in "${jobs[@]}"; do
  [[ " ${busy_lane[*]} ${quiet_lane[*]} ${chains[*]} " == *" $name "* ]] || queue+=("$name")
done
commit=$(git -C "$root" rev-parse HEAD 2>/dev/null || echo none)
mapfile -t -O ${#queue[@]} queue < <(
  for name in "${chains[@]}"; do echo "$(sha256sum <<<"$commit $name") $name"; done | sort | awk '{ print $NF }'
)

# run_lane NAME...: these jobs, and then the queue.
run_lane() {
  run_jobs "$@"
  renice -n 10 -p $BASHPID >/dev/null 2>&1 || true # It is refused where the niceness is higher already.
  run_jobs "${queue[@]}"
}

# end_tree PROCESS...: ends these processes and their descendants.
end_tree() {
  local process children
  for process in "$@"; do
    mapfile -t children < <(pgrep -P "$process")
    kill -KILL "$process" 2>/dev/null || true
    end_tree "${children[@]}"
  done
}

say "running ${#jobs[@]} jobs"
lanes=()
trap 'end_tree "${lanes[@]}"' EXIT
run_lane "${busy_lane[@]}" & lanes+=($!)
run_lane "${quiet_lane[@]}" & lanes+=($!)
run_lane & lanes+=($!)
run_lane & lanes+=($!)
wait "${lanes[@]}" || true # A job that its lane did not finish fails below.
trap - EXIT

for name in "${jobs[@]}"; do
  [ -f "$results/$name.counts" ] || { echo "$name was not finished"; count "$name" 0 1 0; }
done
show_slowest
name_failures | tee "$results/failures"
sum_up $require_tools
