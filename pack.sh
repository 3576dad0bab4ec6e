#!/usr/bin/env bash
# Builds the packages that others install, into artifacts/packages.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

case ${1:-} in
  '') ;;
  -h|--help)
    cat <<'TEXT'
Usage: ./pack.sh

Builds these packages into artifacts/packages, for this machine's CPU architecture:
  PreconfCloud               the node, a .NET tool: preconf-cloud
  PreconfCloud.Cli           the command line, a .NET tool: cloud
  PreconfCloud.Client        statuses and proofs for Nethereum's Web3, for any system
  PreconfCloud.Testing       an in-process rollup for tests, with its dependencies
  PreconfCloud.GplContracts  WETH9, the EntryPoints and CreateX for block 0, under the GPL and AGPL
  preconf-verify             the proof verifier, an npm package
  preconf-prover             the second implementation's prover, an npm package
The tools and the package for tests get precompiled code, if scripts/precompile.sh can make it.
docs/build/test-chain.md and docs/operate/install.md say how to install them.
With WithGplContracts=false in the environment, no other package holds or depends on the GPL one.
TEXT
    exit 0 ;;
  *) fail "unknown argument: $1" "see ./pack.sh --help" ;;
esac

packages="$root/artifacts/packages"
version=$("$root/scripts/version.sh")

# pack_client NAME: from a copy, which gets the version, the licence and the notices.
pack_client() {
  local source="$root/clients/$1" copy="$root/artifacts/clients/$1"
  rm -rf "$copy"
  node "$root/scripts/notices.mjs" "$copy/THIRD-PARTY-NOTICES.txt" "$1" \
    && cp -r "$source/dist" "$source/package.json" "$source/README.md" "$root/LICENSE" "$copy" \
    && (cd "$copy" && npm pkg set "version=$version" 'files[]=THIRD-PARTY-NOTICES.txt' \
      && npm pkg delete scripts devDependencies && npm pack --silent --pack-destination "$packages")
}

install_product
install_npm "$root/clients/verify"
build_prover
compiled=$precompiled
locked "the build" "$root/scripts/precompile.sh" \
  || { say "the packages get no precompiled code, and start slower; see artifacts/precompile.log"; compiled=''; }
rm -rf "$packages"
mkdir -p "$packages"
say "packing"
log="$root/artifacts/pack.log"
{
  locked "the build" dotnet pack "$root/Packages.slnf" -c "$configuration" \
    -o "$packages" -v quiet --tl:off -p:RunAnalyzers=false "-p:PackageVersion=$version" \
    "-p:PrecompiledFolder=$compiled" \
    && (cd "$root/clients/verify" && npm run -s build) && pack_client verify && pack_client prover
} >"$log" 2>&1 || { tail -n 40 "$log" >&2; fail "packing failed" "the whole log is in artifacts/pack.log"; }
ls "$packages"
