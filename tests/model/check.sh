#!/usr/bin/env bash
# Checks consensus.pml and locks.pml with Spin and gcc. The last line is: N passed, N failed
#   check.sh                        the rules hold, and each weakened rule is found
#   check.sh long                   larger cases
#   check.sh holds ADOPTION         one case: the expected result, then the model's switches
#   check.sh locks holds PROMISE    one case of locks.pml
set -u
models=$(cd "$(dirname "$0")" && pwd)
model=consensus.pml
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
passed=0 failed=0

for tool in spin gcc; do
  command -v $tool >/dev/null || { echo "$tool is missing (Debian: apt-get install spin gcc libc6-dev)"; exit 1; }
done

# Optimising takes longer than a small search does.
optimise=-O0

check() {
  local expected=$1 result
  shift
  (cd "$work" && cp "$models/$model" . && spin "${@/#/-D}" -a "$model" \
    && gcc "$optimise" -w -DSAFETY -DNOREDUCE -DMEMLIM=6000 -o pan pan.c && ./pan -m10000 -w20 -n) >"$work/log" 2>&1
  result=$(sed -n 's/^pan:1: assertion violated \([A-Za-z0-9]*\).*/\1/p' "$work/log")

  # A search that was cut short proves nothing.
  if [ -z "$result" ] && grep -q 'errors: 0' "$work/log" \
    && ! grep -q -i 'not completed\|too small\|out of memory' "$work/log"; then
    result=holds
  fi

  printf '%-58s %-10s %10s states %7s s\n' "$*" "${result:-error}" \
    "$(awk '/states, stored/ { print $1 }' "$work/log")" "$(awk '/elapsed time/ { print $4 }' "$work/log")"
  if [ "$result" = "$expected" ]; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    head -20 "$work/log"
  fi
}

if [ "$*" = long ]; then
  optimise=-O1
  check holds ADOPTION EXPIRY SLOTS=3 CHUNKS=1
  check holds ADOPTION F=0 RESTORED=1
  check holds ADOPTION STALL
  check holds EXPIRY STALL SLOTS=3 CHUNKS=1
  check holds ARCHIVE F=0
  check holds ARCHIVE F=0 SLOTS=3 CHUNKS=1
  check holds CHANGE
  check holds SHOWN EMPTY STALL SLOTS=3 CHUNKS=1
  check holds SHOWN EMPTY STALL LATE SLOTS=3 CHUNKS=1
  check holds SHOWN EMPTY STALL LATE EXPIRY ORDERLY SAFETY_ONLY SLOTS=4 CHUNKS=1
  check holds SHOWN EMPTY STALL LATE ORDERLY SAFETY_ONLY SLOTS=5 CHUNKS=1

  model=locks.pml
  check holds PROMISE RIVALS=2
  check holds PROMISE F=2 RIVALS=2
  check holds LANDED RIVALS=2
  check holds LANDED CHANGE SUCCESSORS_LOCK RIVALS=2
  check holds LANDED F=2 RIVALS=2
  check holds LANDED F=3
  check progress LANDED LOCK_AFTER_RESTART RIVALS=2
  check honestSafe LANDED JUDGE_SIGN_OFFS_ONLY F=3 RIVALS=2
  check passingCosts PROMISE SHOW_ON_VOTES F=3 RIVALS=2
  check progress PROMISE PROMISE_ON_VOTE RIVALS=2
  check honestSafe PROMISE PROMISE_AFTER_SIGN_OFF RIVALS=2
elif [ "${1:-}" = locks ]; then
  model=locks.pml check "${@:2}"
elif [ $# -gt 0 ]; then
  check "$@"
else
  optimise=-O1 check holds ADOPTION EXPIRY
  optimise=-O1 check holds F=0 RESTORED=1
  optimise=-O1 check holds EMPTY STALL SLOTS=3 CHUNKS=1
  optimise=-O1 check holds SHOWN EMPTY STALL LATE SAFETY_ONLY SLOTS=3 CHUNKS=1
  check holds EMPTY ADOPTION
  check holds ADOPTION IDLE
  check holds EMPTY ADOPTION SLOTS=3 CHUNKS=1
  check holds SLOTS=1 CHUNKS=3
  check holds F=2 BLAME
  check holds ARCHIVE F=0 CHUNKS=1
  check holds CHANGE SLOTS=3 CHUNKS=1
  check holds CHANGE GONE STALL CHUNKS=1

  # Rule 12 gives up finality in this case, as protocol.md says.
  check noFork CHANGE EARLY_STAND_IN SAFETY_ONLY CHUNKS=1

  check shownHolds SHOWN EMPTY STALL LATE LOCK_AFTER_RESTART SAFETY_ONLY SLOTS=3 CHUNKS=1
  check shownHolds SHOWN EMPTY STALL LATE EXPIRY ORDERLY FORGET_EARLIER_RESTART SAFETY_ONLY SLOTS=4 CHUNKS=1
  check shownHolds ARCHIVE F=0 SHOW_BEFORE_ARCHIVE SAFETY_ONLY CHUNKS=1
  check shownHolds ARCHIVE F=0 START_BEFORE_SYNC SAFETY_ONLY CHUNKS=1
  check noFork F=2 SAFETY_ONLY
  check noFork COMMIT_AND_SKIP SAFETY_ONLY
  check noFork SKIP_FROM_FIRST_GAP SAFETY_ONLY
  check noFork IGNORE_SKIPS SAFETY_ONLY
  check noFork IGNORE_REST_OF_SLOT SAFETY_ONLY
  check l1IsFinal EXTEND_LAST SAFETY_ONLY
  check noFork VOTE_TWICE SAFETY_ONLY
  check noFork SMALL_QUORUM SAFETY_ONLY
  check noFork RESTORED=1 SAFETY_ONLY
  check l1IsFinal L1_TAKES_VOTES SAFETY_ONLY
  check l1IsFinal SIGN_OFF_PREFIXES SAFETY_ONLY
  check l1IsFinal SIGN_OFF_ON_SKIP SAFETY_ONLY
  check l1IsFinal ADOPTION ADOPT_AFTER_LAST SAFETY_ONLY
  check keepsParent BEGIN_OVER_UNSEEN
  check progress COMMITTERS_NEVER_SKIP
  check progress COMMIT_WITHOUT_STORING
  check progress NO_EMPTY_PROPOSALS
  check progress IDLE REST_WHEN_FINAL
  check progress EXPIRY NO_RESTART
  check progress STALL NO_RESTART
  check progress CHANGE GONE STALL NO_STAND_IN CHUNKS=1

  # The rules for passing a lock that fail, and one that holds while no key forgets a promise.
  model=locks.pml
  check honestSafe ALWAYS RIVALS=2
  check progress BOUND RIVALS=2
  check progress RELEASE_UNVOTED RIVALS=2
  check passingCosts RELEASE_ANY F=3 RIVALS=2
  check progress LANDED CHANGE RIVALS=2
  optimise=-O1 check holds PROMISE CHANGE RIVALS=2
  check holds PROMISE F=3 RIVALS=2
  check honestSafe PROMISE MOVE RIVALS=2
fi

echo "$passed passed, $failed failed"
[ $failed = 0 ]
