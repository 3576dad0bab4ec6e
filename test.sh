#!/usr/bin/env bash
# Installs what is missing, builds, and runs the tests. The last line is: N passed, N failed, N skipped
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

usage() {
  cat <<'TEXT'
Usage: ./test.sh [unit|lint|conformance|sim|e2e|all|long] [--filter CLASS_OR_METHOD] [--no-build]

  unit          the fast tests of every library, type checkers, and linters except ESLint; it starts no anvil
  lint          all linters and type checkers
  conformance   test vectors; VECTORS_DIR names their folder (default ../shared/vectors), absent ones are skipped;
                EXECUTION_APIS_DIR a checkout of ethereum/execution-apis
  sim           the deterministic simulator
  e2e           tests with real processes: contracts on anvil, whole systems, a browser; the contracts' invariants
  all           everything that CI runs (default)
  long          whole-system tests that take minutes each; the other groups have them only with --filter

  --filter TEXT xunit's method filter with wildcards, such as '*Timetable*'; only projects that match are built and run
  --no-build    run what the last build left
TEXT
}

group=all filter='' build=yes
while [ $# -gt 0 ]; do
  case $1 in
    unit|lint|conformance|sim|e2e|all|long) group=$1 ;;
    --filter) [ $# -ge 2 ] || fail "--filter needs a value" "see ./test.sh --help"; filter=$2; shift ;;
    --no-build) build=no ;;
    -h|--help) usage; exit 0 ;;
    *) fail "unknown argument: $1" "see ./test.sh --help" ;;
  esac
  shift
done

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
[ "$group" != lint ] || projects=()

if [ $build = yes ]; then
  install_all
  if [ -z "$filter" ]; then
    case $group in e2e|all|long) install_test_tools ;; esac
    case $group in unit|lint|all) install_linters ;; esac
    build_solution
  else
    for name in "${projects[@]}"; do build "$name" "$root/tests/$name"; done
  fi
fi

if [ -z "${VECTORS_DIR:-}" ] && [ -d "$root/../shared/vectors" ]; then
  VECTORS_DIR=$(cd "$root/../shared/vectors" && pwd)
fi
export VECTORS_DIR=${VECTORS_DIR:-}

case $group in
  unit) traits=(-trait- Category=Conformance -trait- Category=Simulation -trait- Category=EndToEnd) ;;
  conformance) traits=(-trait Category=Conformance) ;;
  sim) traits=(-trait Category=Simulation) ;;
  e2e) traits=(-trait Category=EndToEnd) ;;
  long) traits=(-trait Category=Long) ;;
  lint|all) traits=() ;;
esac
if [ -n "$filter" ]; then traits+=(-method "$filter")
elif [ "$group" != long ]; then traits+=(-trait- Category=Long)
fi

results="$root/artifacts/test-results"
rm -rf "$results"
mkdir -p "$results"
passed=0 failed=0 skipped=0

# attribute FILE NAME: the sum of an attribute over the <assembly> elements of an xunit result file.
attribute() { grep -o '<assembly [^>]*' "$1" | grep -o " $2=\"[0-9]*\"" | tr -dc '0-9\n' | awk '{ sum += $1 } END { print sum + 0 }'; }

# run_logged NAME COMMAND...: leaves the output, the exit code and the duration of a command in files.
run_logged() {
  local name=$1 outcome=0 begun=$SECONDS
  shift
  (cd "$root" && "$@") >"$results/$name.log" 2>&1 || outcome=$?
  echo $((SECONDS - begun)) >"$results/$name.seconds"
  echo $outcome >"$results/$name.exit"
}

# run_project NAME: the tests of a .NET project.
run_project() {
  local name=$1 niceness=0
  [[ " ${computing[*]} " != *" $name "* ]] || niceness=10
  run_logged "$name" nice -n $niceness dotnet "$(program "$name")" -noLogo -noColor -xml "$results/$name.xml" \
    "${traits[@]}"
}

# judge NAME: counts a project's tests, and shows what failed or was left out.
judge() {
  local name=$1 outcome total bad left_out
  outcome=$(cat "$results/$name.exit")
  say "$name, $(cat "$results/$name.seconds") s"
  if [ ! -s "$results/$name.xml" ] || ! grep -q '<assembly ' "$results/$name.xml"; then
    if [ "$outcome" -ne 0 ]; then
      tail -n 40 "$results/$name.log"
      echo "$name ended with exit code $outcome and left no results"
      failed=$((failed + 1))
    fi
    return 0
  fi
  total=$(attribute "$results/$name.xml" passed)
  bad=$(($(attribute "$results/$name.xml" failed) + $(attribute "$results/$name.xml" errors)))
  left_out=$(attribute "$results/$name.xml" skipped)
  if [ "$outcome" -ne 0 ] && [ $bad -eq 0 ] && [ $((total + left_out)) -gt 0 ]; then bad=1; fi
  if [ $bad -gt 0 ]; then grep -m 200 -vE '^\s*$' "$results/$name.log" || true; fi
  grep -E '\[SKIP\]' -A1 "$results/$name.log" | head -n 40 || true
  passed=$((passed + total)) failed=$((failed + bad)) skipped=$((skipped + left_out))
}

# node_tests FOLDER TESTS: tests of TypeScript by Node's runner.
node_tests() {
  local loader=()
  [ ! -d "$1/node_modules/tsx" ] || loader=(--import tsx)
  cd "$1" && node "${loader[@]}" --test --test-reporter=spec "$2"/*.test.*
}

judge_node_tests() {
  local name=$1 good bad left_out
  say "$name, $(cat "$results/$name.seconds") s"
  good=$(sed -n 's/^ℹ pass \([0-9]*\)$/\1/p' "$results/$name.log" | tail -n 1)
  bad=$(sed -n 's/^ℹ fail \([0-9]*\)$/\1/p' "$results/$name.log" | tail -n 1)
  left_out=$(sed -n 's/^ℹ skipped \([0-9]*\)$/\1/p' "$results/$name.log" | tail -n 1)
  if [ "$(cat "$results/$name.exit")" -ne 0 ] && [ "${bad:-0}" = 0 ]; then bad=1; fi
  if [ "${bad:-0}" != 0 ]; then tail -n 120 "$results/$name.log"; fi
  passed=$((passed + ${good:-0})) failed=$((failed + ${bad:-0})) skipped=$((skipped + ${left_out:-0}))
}

# A linter or type checker counts as one test, which fails where it finds anything.
judge_check() {
  local name=$1
  say "$name, $(cat "$results/$name.seconds") s"
  if [ "$(cat "$results/$name.exit")" -eq 0 ]; then
    passed=$((passed + 1))
  else
    head -n 200 "$results/$name.log"
    failed=$((failed + 1))
  fi
}

# Source files that came after the last release keep to 120 columns; older ones stay as they are.
lint_width() {
  local sources=('*.cs' '*.sol' '*.ts' '*.mjs' '*.sh') files
  mapfile -t files < <(
    git diff --name-only --find-renames --diff-filter=A "$last_release" -- "${sources[@]}"
    git ls-files --others --exclude-standard -- "${sources[@]}"
  )
  if LC_ALL=C.UTF-8 grep -Hn '.\{121\}' /dev/null "${files[@]}"; then return 1; fi
}

# run_check NAME: a linter, a type checker, the contracts' invariants, or the unit tests of a folder of TypeScript.
run_check() {
  local tools=scripts/lint/node_modules/.bin
  local solhint=("$tools/solhint" --disc --noPoster) bench=bench/Bench/Execution/Contracts
  case $1 in
    eslint) $tools/eslint --config scripts/lint/eslint.config.js --max-warnings 0 . ;;
    tsc-dashboard) $tools/tsc --noEmit --project dashboard ;;
    tsc-verify) $tools/tsc --noEmit --project clients/verify ;;
    tsc-clients) $tools/tsc --noEmit --project tests/clients ;;
    shellcheck) shellcheck ./*.sh cloud .ci/run scripts/*.sh native/*.sh infra/*.sh "$bench"/*.sh ;;
    line-width) lint_width ;;
    solhint) "${solhint[@]}" --max-warnings 0 --config contracts/.solhint.json 'contracts/{src,test}/**/*.sol' ;;
    solhint-bench) "${solhint[@]}" --quiet --config $bench/.solhint.json 'bench/Bench/**/*.sol' ;;
    invariants) node contracts/test/run.mjs --calls 100000 --seed 1 ;;
    dashboard) node_tests dashboard tests/logic ;;
    verify) node_tests clients/verify tests ;;
    infra) node_tests infra tests ;;
    *) fail "unknown check: $1" "add it to run_check" ;;
  esac
}

# Each of the two lanes below ends with this, and takes the checks that the other lane has not begun.
run_checks() {
  local name
  renice -n 10 -p $BASHPID >/dev/null 2>&1 || true # It is refused where the niceness is higher already.
  for name in "${checks[@]}" "${node_units[@]}"; do
    if mkdir "$results/$name.begun" 2>/dev/null; then run_logged "$name" run_check "$name"; fi
  done
}

# A filter chooses among the tests of .NET only.
checks=() node_units=() last_release=93745d0
if [ -z "$filter" ] && [[ $group =~ ^(unit|lint|all)$ ]]; then
  # ESLint checks the types once more, and is the slowest of all.
  [ "$group" = unit ] || checks=(eslint)
  checks+=(tsc-dashboard tsc-verify tsc-clients shellcheck solhint solhint-bench)
  [ "$group" = lint ] || node_units=(dashboard verify infra)
  if git -C "$root" cat-file -e $last_release 2>/dev/null; then
    checks+=(line-width)
  else
    say "line-width is skipped: this copy lacks the commit $last_release"
    skipped=$((skipped + 1))
  fi
fi
if [ -z "$filter" ] && [[ $group =~ ^(e2e|all)$ ]]; then
  if compgen -G "$root/contracts/node_modules/@foundry-rs/forge-*/bin/forge" >/dev/null; then
    checks+=(invariants)
  else
    say "invariants is skipped: forge is not installed; contracts/package.json has it for Linux on x64 only"
    skipped=$((skipped + 1))
  fi
fi

# Chains in real time miss their slots where they get no processor. So the projects that run whole chains come one
# after the other. All others run beside them, and those that only compute give way.
real_time=(Cli.Tests Host.Tests Testing.Tests Gateway.Tests Grains.Tests Traffic.Tests)
chains=() others=() computing=()
for name in "${real_time[@]}"; do
  [[ " ${projects[*]} " != *" $name "* ]] || chains+=("$name")
done
for name in "${projects[@]}"; do
  [ -f "$(program "$name")" ] || fail "$name is not built" "run ./test.sh without --no-build"
  if [ "$name" = Settlement.Tests ]; then others+=("$name")
  elif [[ " ${real_time[*]} " != *" $name "* ]]; then computing+=("$name")
  fi
done
others=("${computing[@]}" "${others[@]}")
say "tests of .NET"
{
  for name in "${others[@]}"; do run_project "$name"; done
  run_checks
} &
running=$!
trap 'kill -KILL $running $(pgrep -P $running) || true' EXIT
for name in "${chains[@]}"; do
  run_project "$name"
  judge "$name"
done
(run_checks)
wait $running
trap - EXIT
for name in "${others[@]}"; do judge "$name"; done
for name in "${checks[@]}"; do judge_check "$name"; done
for name in "${node_units[@]}"; do judge_node_tests "$name"; done

if [ -z "$filter" ] && [[ $group =~ ^(e2e|all)$ ]]; then
  run_logged dashboard-browser node_tests dashboard tests/browser
  judge_node_tests dashboard-browser
  run_logged packages node_tests tests/packages .
  judge_node_tests packages
fi

[ $((passed + failed + skipped)) -gt 0 ] || fail "no test matched" "see ./test.sh --help for the groups and the filter"
echo "$passed passed, $failed failed, $skipped skipped"
[ $failed -eq 0 ]
