#!/usr/bin/env bash
# Installs what is missing, builds, and starts a whole rollup in one process: L1, contracts, committee, publisher and gateway. Ctrl-C stops everything; the next start goes on with the same data.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

usage() {
  cat <<'TEXT'
Usage: ./run.sh [options]

Accepts every option and environment variable of preconf-cloud; docs/reference/commands.md lists them.

  --demo             send transfers, token transfers and Uniswap V2 swaps until Ctrl-C
  --duration TIME    send load for this long (such as 120s), wait until all of it is on L1, report and exit;
                     the exit code is 0 only if no accepted transaction was lost and no promise broken
  --tps N            transactions per second to send, 1 to 5000 (default: 20)
  --programs SEED    make a quarter of the load random programs that read what a block offers
  --report FILE      write the report as JSON; needs --duration
  --data FOLDER      folder for all persistent data (default: data in this folder)
  --listen URL       address of the gateway (default: http://127.0.0.1:8080)
  --flashblock TIME  time between frames of the public flashblock stream (default: 200ms)
  --password-file F  file with the password that encrypts the keys in the data folder (default: the variable
                     PRECONF_KEY_PASSWORD; a public L1 needs one of them)
  --blobs PLACE      the archive, from which a lost node is restored: a folder, an Azure Blob container or an S3
                     bucket (default: the variable PRECONF_BLOBS; a public L1 needs one)
  --l1-reserve TIME  with the sequential profile: how long before its end a slot is sent to L1
                     (default: two L1 blocks, 24s on Ethereum)
  --config FILE      JSON file with settings; options and variables override it
  --rollups FOLDER   host every rollup whose data folder is in this one; needs --l1
  --dev              run a chain for tests, with snapshots, time travel and cheats; nothing is kept
  --no-build         start the output of the last build
  --l1 URL           L1's JSON-RPC URL; a comma-separated list is tried in order (default: the variable PRECONF_L1,
                     else a local L1). PRECONF_L1_KEY holds the private key that pays there. On a public L1 the
                     data folder must hold a rollup: see ./cloud deploy
  --l1-beacon URL    beacon nodes for blobs, with commas between (default: PRECONF_L1_BEACON, else --l1)

These options apply only to a new rollup. An existing data folder keeps its values.
  --committee N      committee size, 1 to 128 (default: 4)
  --profile NAME     continuous, pipelined or sequential (default: continuous)
  --slot TIME        duration of a slot (default: 12s; six L1 blocks with --l1)
  --chunk TIME       duration of a chunk, an L2 block (default: 1s)
  --l1-block TIME    L1's block time (default: 2s; 12s with --l1)
  --proof-window N   epochs in which an epoch can be proven; a stake unlocks about that long after its exit
                     (default: as cloud deploy; years on the plain local L1)
  --max-gas N        gas target in Mgas/s; choose what your slowest node can execute (default: 150)
  --max-data N       compressed transaction data for L1 in kB/s; it limits L1 costs (default: what the blobs hold)
  --max-blobs N      blobs per slot; choose what L1 has room for (default: 9 per L1 block, at most 54)
  --max-backlog TIME how long the chain may run ahead of L1 (default: 1h; 6 slots on a development chain)
  --ingest MODE      who accepts transactions: the slot's proposer (leader), or every validator, in batches
                     that a quorum stores (certified) (default: leader)
  --batch-interval TIME    with certified: time between two batches of one validator (default: 250ms)
  --batch-signatures NAME  with certified: ecdsa or bls (default: ecdsa)
  --second-prover    let each proof need preconf-prover, the second implementation, and run that too
  --realistic-l1     make the local L1 behave like Ethereum: finality after 64 blocks, the proof window of cloud deploy,
                     Amsterdam's headers from block 128, and history that expires after 8,192 blocks
TEXT
}

build=yes arguments=()
for argument in "$@"; do
  case $argument in
    --no-build) build=no ;;
    -h|--help) usage; exit 0 ;;
    *) arguments+=("$argument") ;;
  esac
done

if [ $build = yes ]; then
  install_product
  # A chain that has the second prover starts it without the option.
  if [[ " $* " == *" --second-prover "* ]] || [ -d "$root/clients/prover/dist" ]; then build_prover; fi
  # The node also runs without it, and artifacts/precompile.log has the cause.
  locked "the build" "$root/scripts/precompile.sh" || true
fi
program=$(fastest_program Host preconf-cloud)
[ -f "$program" ] || fail "the program is not built" "run ./run.sh without --no-build"
# Not --data, which would override PRECONF_DATA and the settings file.
export PRECONF_DEFAULT_DATA="$root/data"
exec dotnet "$program" "${arguments[@]}"
