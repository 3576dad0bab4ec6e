#!/usr/bin/env bash
# Runs third-party indexers, a bundler and tools against new chains. They are too large and slow for ./test.sh.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

usage() {
  cat <<'TEXT'
Usage: ./ecosystem.sh [tools|indexers] [--follower] [--no-build]

  tools        viem's multicall, forge script with a salt, and a user operation through the bundler alto
  indexers     ponder and subsquid follow failed deposits and a reorg; their rows must equal those of a replay
  --follower   the tools speak to a follower of the chain
  --no-build   install and build nothing

Without a name it runs both. The first run installs about 600 MB of npm packages in tests/ecosystem.
TEXT
}

runs=() build=yes
for argument in "$@"; do
  case $argument in
    tools|indexers) runs+=("$argument.test.mjs") ;;
    --follower) export ECOSYSTEM_FOLLOWER=1 ;;
    --no-build) build=no ;;
    -h|--help) usage; exit 0 ;;
    *) fail "unknown argument: $argument" "see ./ecosystem.sh --help" ;;
  esac
done
[ ${#runs[@]} -gt 0 ] || runs=(tools.test.mjs indexers.test.mjs)

if [ $build = yes ]; then
  install_product
  install_npm "$root/tests/clients"
  install_npm "$root/tests/ecosystem"
fi
cd "$root/tests/ecosystem" || exit
exec node --test --test-concurrency=1 --test-reporter=spec "${runs[@]}"
