#!/usr/bin/env bash
# Installs what is missing, builds, and runs the tests. The last line is: N passed, N failed, N skipped
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

usage() {
  cat <<'TEXT'
Usage: ./test.sh [unit|conformance|sim|e2e|all] [--filter CLASS_OR_METHOD] [--no-build]

  unit          the fast tests of every library, linters and type checkers; it starts no anvil
  conformance   test vectors; VECTORS_DIR names their folder (default ../shared/vectors), absent ones are skipped;
                EXECUTION_APIS_DIR a checkout of ethereum/execution-apis
  sim           the deterministic simulator
  e2e           tests with real processes: contracts on anvil, whole systems, a browser
  all           everything that CI runs (default)

  --filter TEXT xunit's method filter with wildcards, such as '*Timetable*'; only projects that match are built and run
  --no-build    run what the last build left
TEXT
}

group=all filter='' build=yes
while [ $# -gt 0 ]; do
  case $1 in
    unit|conformance|sim|e2e|all) group=$1 ;;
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

if [ $build = yes ]; then
  install_all
  if [ -z "$filter" ]; then
    case $group in e2e|all) install_test_tools ;; esac
    case $group in unit|all) install_linters ;; esac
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
  all) traits=() ;;
esac
[ -z "$filter" ] || traits+=(-method "$filter")

results="$root/artifacts/test-results"
rm -rf "$results"
mkdir -p "$results"
passed=0 failed=0 skipped=0

# attribute FILE NAME: the sum of an attribute over the <assembly> elements of an xunit result file.
attribute() { grep -o '<assembly [^>]*' "$1" | grep -o " $2=\"[0-9]*\"" | tr -dc '0-9\n' | awk '{ sum += $1 } END { print sum + 0 }'; }

# run_project NAME: the tests of a project, with what came of them in files.
run_project() {
  local name=$1 program outcome=0 niceness=0 begun=$SECONDS
  program=$(program "$name")
  [[ " ${computing[*]} " != *" $name "* ]] || niceness=10
  nice -n $niceness dotnet "$program" -noLogo -noColor -xml "$results/$name.xml" "${traits[@]}" >"$results/$name.log" 2>&1 || outcome=$?
  echo $((SECONDS - begun)) >"$results/$name.seconds"
  echo $outcome >"$results/$name.exit"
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

# Chains in real time miss their slots where they get no processor. So the projects that run whole chains come one after the other; beside them run all others, of which those that only
# compute give way.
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
others+=("${computing[@]}")
say "tests of .NET"
for name in "${others[@]}"; do run_project "$name"; done &
running=$!
trap 'kill -KILL $running $(pgrep -P $running) || true' EXIT
for name in "${chains[@]}"; do
  run_project "$name"
  judge "$name"
done
wait $running
trap - EXIT
for name in "${others[@]}"; do judge "$name"; done

# node_tests NAME FOLDER TESTS: tests of TypeScript by Node's runner; a filter chooses among the tests of .NET only.
node_tests() {
  local name=$1 folder=$2 tests=$3 outcome=0
  [ -z "$filter" ] || return 0
  say "$name"
  local loader=()
  [ ! -d "$root/$folder/node_modules/tsx" ] || loader=(--import tsx)
  (cd "$root/$folder" && node "${loader[@]}" --test --test-reporter=spec "$tests"/*.test.*) >"$results/$name.log" 2>&1 || outcome=$?
  local good bad left_out
  good=$(sed -n 's/^ℹ pass \([0-9]*\)$/\1/p' "$results/$name.log" | tail -n 1)
  bad=$(sed -n 's/^ℹ fail \([0-9]*\)$/\1/p' "$results/$name.log" | tail -n 1)
  left_out=$(sed -n 's/^ℹ skipped \([0-9]*\)$/\1/p' "$results/$name.log" | tail -n 1)
  if [ $outcome -ne 0 ] && [ "${bad:-0}" = 0 ]; then bad=1; fi
  if [ "${bad:-0}" != 0 ]; then tail -n 120 "$results/$name.log"; fi
  passed=$((passed + ${good:-0})) failed=$((failed + ${bad:-0})) skipped=$((skipped + ${left_out:-0}))
}

# check NAME COMMAND...: a linter or type checker counts as one test, which fails where it finds anything.
check() {
  local name=$1
  shift
  [ -z "$filter" ] || return 0
  say "$name"
  if (cd "$root" && "$@") >"$results/$name.log" 2>&1; then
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

lint_scripts() { shellcheck ./*.sh cloud .ci/run scripts/*.sh native/*.sh infra/*.sh bench/Bench/Execution/Contracts/*.sh; }

case $group in
  unit|all)
    tools=scripts/lint/node_modules/.bin
    check eslint $tools/eslint --config scripts/lint/eslint.config.js --max-warnings 0 .
    check tsc-dashboard $tools/tsc --noEmit --project dashboard
    check tsc-verify $tools/tsc --noEmit --project clients/verify
    check shellcheck lint_scripts
    last_release=93745d0
    if git -C "$root" cat-file -e $last_release 2>/dev/null; then
      check line-width lint_width
    elif [ -z "$filter" ]; then
      say "line-width is skipped: this copy lacks the commit $last_release"
      skipped=$((skipped + 1))
    fi
    check solhint $tools/solhint --disc --noPoster --max-warnings 0 --config contracts/.solhint.json 'contracts/src/**/*.sol'
    check solhint-bench $tools/solhint --disc --noPoster --quiet --config bench/Bench/Execution/Contracts/.solhint.json 'bench/Bench/**/*.sol'
    node_tests dashboard dashboard tests/logic
    node_tests verify clients/verify tests
    node_tests infra infra tests
    ;;
esac
case $group in
  e2e|all)
    node_tests dashboard-browser dashboard tests/browser
    node_tests packages tests/packages .
    ;;
esac

[ $((passed + failed + skipped)) -gt 0 ] || fail "no test matched" "see ./test.sh --help for the groups and the filter"
echo "$passed passed, $failed failed, $skipped skipped"
[ $failed -eq 0 ]
