# shellcheck shell=bash
# Judges the jobs of ./test.sh, and sums them up. Sourced after common.sh, not run.
# A job NAME leaves NAME.log, NAME.seconds, NAME.counts and NAME.skips (a reason on each line), and NAME.xml for .NET.

results="${root:?}/artifacts/test-results"

# The reasons for a skip that no installation removes: data outside the repository, and what the machine allows.
excuses='test vectors|KZG vectors|execution-apis|stored data of|shared/data/|lacks the commit|no git repository'
excuses+='|has no AVX2|right to mount|time of this run'

# count NAME PASSED FAILED SKIPPED
count() { echo "$2 $3 $4" >"$results/$1.counts"; }

# skip_job NAME REASON
skip_job() {
  say "$1 is skipped: $2"
  echo "$2" >"$results/$1.skips"
  count "$1" 0 0 1
}

# attribute FILE NAME: the sum of an attribute over the <assembly> elements of an xunit result file.
attribute() {
  grep -o '<assembly [^>]*' "$1" | grep -o " $2=\"[0-9]*\"" | tr -dc '0-9\n' | awk '{ sum += $1 } END { print sum + 0 }'
}

# judge NAME EXIT_CODE: counts a job's tests, and shows what failed or was left out.
judge() {
  echo "== $1, $(cat "$results/$1.seconds") s"
  case $1 in
    *.Tests*|without-batches) judge_project "$@" ;;
    dashboard|dashboard-browser|verify|prover|prover-long|infra|packages|contract-checks) judge_node_tests "$@" ;;
    model|weakenings|short-*) judge_cases "$@" ;;
    *) judge_check "$@" ;;
  esac
}

# show_failures LOG: what xunit said of each failed test. The logs of the tests' nodes fill the rest of the file.
show_failures() {
  local said
  said=$(grep -E -m 5 -A 40 '\[(FAIL|FATAL)[^]]*\]' "$1") || said=$(tail -n 40 "$1")
  echo "$said"
}

judge_project() {
  local name=$1 outcome=$2 xml="$results/$1.xml" good bad left_out
  if ! grep -qs '<assembly ' "$xml"; then
    if [ "$outcome" -ne 0 ]; then
      tail -n 40 "$results/$name.log"
      echo "$name ended with exit code $outcome and left no results"
    fi
    count "$name" 0 $((outcome != 0)) 0
    return
  fi
  good=$(attribute "$xml" passed)
  bad=$(($(attribute "$xml" failed) + $(attribute "$xml" errors)))
  left_out=$(attribute "$xml" skipped)
  if [ "$outcome" -ne 0 ] && [ $bad -eq 0 ] && [ $((good + left_out)) -gt 0 ]; then bad=1; fi
  if [ $bad -gt 0 ]; then show_failures "$results/$name.log"; fi
  grep -E '\[SKIP\]' -A1 "$results/$name.log" | head -n 40 || true
  grep -o '<reason><!\[CDATA\[[^]]*' "$xml" | cut -d[ -f3- >"$results/$name.skips" || true
  count "$name" "$good" $bad "$left_out"
}

judge_node_tests() {
  local name=$1 log="$results/$1.log" good bad left_out
  good=$(sed -n 's/^ℹ pass \([0-9]*\)$/\1/p' "$log" | tail -n 1)
  bad=$(sed -n 's/^ℹ fail \([0-9]*\)$/\1/p' "$log" | tail -n 1)
  left_out=$(sed -n 's/^ℹ skipped \([0-9]*\)$/\1/p' "$log" | tail -n 1)
  if [ "$2" -ne 0 ] && [ "${bad:-0}" = 0 ]; then bad=1; fi
  if [ "${bad:-0}" != 0 ]; then tail -n 120 "$log"; fi
  grep '^ *﹣ ' "$log" | tee "$results/$name.skips" || true
  count "$name" "${good:-0}" "${bad:-0}" "${left_out:-0}"
}

# The scripts of tests/model and bench/short.sh end with "N passed, N failed".
judge_cases() {
  local log="$results/$1.log" good=0 bad=0
  if [[ $(tail -n 1 "$log") =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed$ ]]; then
    good=${BASH_REMATCH[1]} bad=${BASH_REMATCH[2]}
  fi
  if [ "$bad" = 0 ] && { [ "$2" -ne 0 ] || [ "$good" = 0 ]; }; then bad=1; fi
  [ "$bad" = 0 ] || head -n 200 "$log"
  count "$1" "$good" "$bad" 0
}

# A linter or type checker counts as one test, which fails where it finds anything.
judge_check() {
  if [ "$2" -eq 0 ]; then
    count "$1" 1 0 0
  else
    head -n 200 "$results/$1.log"
    count "$1" 0 1 0
  fi
}

# durations: a line "SECONDS NAME" for each test. Tests in driven time count as one, since their clock is not real.
durations() {
  local file name
  for file in "$results"/*.seconds; do
    name=$(basename "$file" .seconds)
    if [[ $name == *.Tests ]]; then
      grep -so '<test [^>]*' "$results/$name.xml" \
        | sed -n 's/.* time="\([0-9.]*\)".* type="Cloud\.\([^"]*\)" method="\([^"]*\)".*/\1 \2.\3/p' || true
    elif grep -q '^ℹ pass ' "$results/$name.log"; then
      sed -nE "s/^ *(✔|✖) (.*) \(([0-9.]+)ms\)$/\3e-3 $name: \2/p" "$results/$name.log"
    else
      echo "$(cat "$file") $name"
    fi
  done
}

show_slowest() {
  compgen -G "$results/*.seconds" >/dev/null || return 0
  echo "== the slowest tests"
  durations | LC_ALL=C sort -gr \
    | LC_ALL=C awk 'NR <= 20 { time = $1; $1 = ""; printf "%6.1f s%s\n", time, $0 }'
}

# name_failures: each failed job, with its failed .NET tests and their messages, for a reader of only the last lines.
name_failures() {
  local file name failed
  for file in "$results"/*.counts; do
    name=$(basename "$file" .counts)
    read -r _ failed _ <"$file"
    [ "$failed" != 0 ] || continue
    echo "== $failed failed in $name; see ${results#"$root"/}/$name.log"
    grep -s -m 10 -A 4 '\[FAIL\]$' "$results/$name.log" | cut -c -300 || true
  done
}

# sum_up REQUIRE_TOOLS: prints the last line, and fails if a test did. With "yes", a skip without an excuse fails.
sum_up() {
  local passed failed skipped missing=()
  read -r passed failed skipped < <(cat "$results"/*.counts | awk '{ p += $1; f += $2; s += $3 } END { print p, f, s }')
  [ "$1" = no ] || mapfile -t missing < <(grep -shvE "$excuses" "$results"/*.skips)
  [ ${#missing[@]} -eq 0 ] || printf 'failed, since only missing data may skip a test here: %s\n' "${missing[@]}"
  failed=$((failed + ${#missing[@]})) skipped=$((skipped - ${#missing[@]}))
  [ $((passed + failed + skipped)) -gt 0 ] \
    || fail "no test matched" "see ./test.sh --help for the groups and the filter"
  echo "$passed passed, $failed failed, $skipped skipped" | tee "$results/total"
  [ $failed -eq 0 ]
}
