#!/usr/bin/env bash
# Installs what is missing, builds, and starts a whole rollup in one process: L1, contracts, committee, publisher and gateway. Ctrl-C stops everything; the next start goes on with the same data.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

usage() {
  cat <<'TEXT'
Usage: ./run.sh [options]

Takes every option and variable of preconf-cloud; docs/settings.md has the variables.

  --demo             send transfers, token transfers and Uniswap V2 swaps until Ctrl-C
  --duration TIME    send for so long (such as 120s), wait until all of it is on L1, report, and end;
                     the exit code is 0 only if nothing accepted was lost and no promise broken
  --tps N            transactions per second to send, 1 to 5000 (default: 20)
  --report FILE      the report as JSON; with --duration
  --data FOLDER      everything that survives a restart (default: data in this folder)
  --listen URL       the gateway's address (default: http://127.0.0.1:8080)
  --flashblock TIME  time between flashblocks (default: 200ms)
  --password-file F  file with the password that seals the keys in the data folder (default: the variable
                     PRECONF_KEY_PASSWORD; without both they lie open in a file that only its owner may read)
  --blobs PLACE      folder or Azure Blob container that keeps the blobs of all checkpoints, which L1 forgets after
                     18 days (default: the variable PRECONF_BLOBS, else the data folder alone)
  --l1-reserve TIME  with the sequential profile: how long before its end a slot is sent to L1
                     (default: two L1 blocks, 24s on Ethereum)
  --config FILE      JSON file with settings; options and variables override it
  --rollups FOLDER   host every rollup whose data folder is in this one; needs --l1
  --no-build         start what the last build left

Of a new rollup; a folder that has one keeps what it has:
  --committee N      members of the committee, 1 to 128 (default: 4)
  --profile NAME     continuous, pipelined or sequential (default: continuous)
  --slot TIME        duration of a slot (default: 12s)
  --chunk TIME       duration of a chunk (default: 2s)
  --l1-block TIME    time between L1's blocks (default: 2s)
  --max-gas N        million gas a second that blocks aim at, by what every machine can execute (default: 150)
  --max-data N       kilobytes a second that go to L1, compressed: bounds what L1 costs (default: what the blobs hold)
  --max-blobs N      blobs that a slot may fill, by what L1 has room for (default: 9 for each L1 block, at most 54)
  --ingest MODE      who takes transactions in: leader, the slot's proposer; or certified, every member, in batches
                     that a quorum stores (default: leader)
  --batch-interval TIME    with certified: time between two batches of one member (default: 250ms)
  --batch-signatures NAME  with certified: ecdsa or bls (default: ecdsa)
  --realistic-l1     a local L1 with Ethereum's habits: finality after 64 blocks, the proof window of cloud deploy,
                     Amsterdam's headers from block 128, and history that expires after 8,192 blocks
  --l1 URL           JSON-RPC of an L1, in place of a local one; PRECONF_L1_KEY has the private key that pays for the deployment
                     (default: the variable PRECONF_L1); several, separated by commas, are asked in their order
  --l1-beacon URL    the L1's beacon node, for blobs (default: PRECONF_L1_BEACON, else the same address)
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
fi
program=$(program Host preconf-cloud)
[ -f "$program" ] || fail "the program is not built" "run ./run.sh without --no-build"
# Not --data, which would override PRECONF_DATA and the settings file.
export PRECONF_DEFAULT_DATA="$root/data"
exec dotnet "$program" "${arguments[@]}"
