#!/usr/bin/env bash
# Runs random transactions and programs on the node, on preconf-prover and on anvil, and compares the results.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

usage() {
  cat <<'TEXT'
Usage: ./differential.sh [--transactions N] [--seed N] [--fork osaka|prague]

  --transactions N   number of transactions to compare (default 100000)
  --seed N           repeat the same transactions, programs and block times; anvil still picks a new PREVRANDAO
                     (default: a new seed, which is printed)
  --fork NAME        EVM fork (default osaka)

Fails at the first difference, and names the receipt and instruction, or the account, that differs.
Each 3,000 transactions are a chain with the next seed, so the seed of a failure repeats it in seconds.
./test.sh e2e runs a short version.
TEXT
}

transactions=100000 seed='' fork=osaka
while [ $# -gt 0 ]; do
  case $1 in
    --transactions|--seed|--fork)
      [ $# -ge 2 ] || fail "$1 needs a value" "see ./differential.sh --help"
      case $1 in --transactions) transactions=$2 ;; --seed) seed=$2 ;; --fork) fork=$2 ;; esac
      shift ;;
    -h|--help) usage; exit 0 ;;
    *) fail "unknown argument: $1" "see ./differential.sh --help" ;;
  esac
  shift
done
for number in "$transactions" "${seed:-0}"; do
  [[ $number =~ ^[0-9]{1,9}$ ]] || fail "not a number: $number" "see ./differential.sh --help"
done
case $fork in osaka|prague) ;; *) fail "unknown fork: $fork" "see ./differential.sh --help" ;; esac

install_all
build "the differential run" "$root/tests/Differential.Tests"
export DIFFERENTIAL_TRANSACTIONS=$transactions DIFFERENTIAL_SEED=$seed DIFFERENTIAL_FORK=$fork
exec dotnet "$(program Differential.Tests)" -noLogo -noColor -trait Category=EndToEnd
