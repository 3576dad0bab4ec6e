#!/usr/bin/env bash
# Installs what is missing, builds the benchmarks, and runs one subject.
. "$(dirname "${BASH_SOURCE[0]}")/scripts/common.sh"

[ $# -gt 0 ] || set -- --help
if [ "$1" = prover ]; then
  build_prover
  # The first run records the demo's blocks from a node.
  [ -f "$root/artifacts/prover-bench.json" ] || install_product
  cd "$root/clients/prover" && exec node --import tsx bench/main.ts "${@:2}"
fi
show_help "$(program Bench)" "Runs one benchmark, or all of docs/benchmarks.md." "$@"

# Of the published program more is precompiled than of the one that ./run.sh starts.
publish_node() {
  [ -z "${ALREADY_BUILT:-}" ] || return 0
  say "publishing the node (the first time takes about seven minutes of CPU time)"
  locked "the build" dotnet publish "$root/Host" -c "$configuration" -o "$root/artifacts/node" -v quiet --tl:off >&2
}

if [ "$1" = dev ]; then
  # It measures what users install. A folder of its own for packages, since NuGet keeps the first of a version.
  "$root/pack.sh" >/dev/null
  say "installing the packages"
  user=$(mktemp -d)
  trap 'rm -rf "$user"' EXIT
  cd "$user" || exit
  cat >nuget.config <<XML
<configuration>
  <config><add key="globalPackagesFolder" value="$user/packages" /></config>
  <packageSources><add key="built" value="$root/artifacts/packages" /></packageSources>
  <fallbackPackageFolders>
    <add key="machine" value="${NUGET_PACKAGES:-$HOME/.nuget/packages}" />
  </fallbackPackageFolders>
</configuration>
XML
  {
    dotnet tool install PreconfCloud --tool-path tools --source "$root/artifacts/packages" \
      && dotnet new console --output tests --no-restore && rm tests/Program.cs \
      && cp "$root/clients/verify/bench/FiveTests.cs" tests \
      && dotnet add tests package xunit.v3 --no-restore && dotnet add tests package PreconfCloud.Testing \
      && dotnet build tests --output built
  } >log 2>&1 || { tail -n 20 log >&2; fail "the packages do not install" "mend the errors above"; }
  cd "$root/clients/verify" || exit
  env -u DOTNET_GCgen0size node --import tsx bench/dev-chain.ts "$user/tools/preconf-cloud" "$user/built/tests.dll"
  exit
fi
if [ "$1" = all ]; then
  cd "$root" || exit
  [ $# = 1 ] || fail "./bench.sh all takes no options" "the commands that it runs are in docs/benchmarks.md"
  git diff --quiet HEAD -- . ':!*.md' || fail "the figures would be those of no commit" "commit the changed code first"
  [ -d /usr/lib/postgresql ] || install_debian postgresql
fi
install_all
build "the benchmarks" "$root/bench/Bench"
if [ "$1" = all ]; then
  publish_node
  ALREADY_BUILT=yes exec node scripts/figures.mjs docs/benchmarks.md "artifacts/figures/$(git rev-parse HEAD)"
fi
if [[ $1 =~ ^(cluster|flood|interfaces|pipeline|realistic)$ ]]; then
  # Idle threads of the load generator would spin on the cores that it shares with the nodes.
  export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0
  if [[ " $* " != *" --program"* ]]; then
    publish_node
    set -- "$@" --program "$root/artifacts/node/preconf-cloud.dll"
  fi
fi
exec dotnet "$(program Bench)" "$@"
