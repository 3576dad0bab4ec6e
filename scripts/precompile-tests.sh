#!/usr/bin/env bash
# precompile-tests.sh PROJECT...: links built test projects to artifacts/precompiled/PROJECT, with the assemblies of
# precompile.sh in place of the built ones. Otherwise each node that a test starts spends seconds in the JIT.
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

locked "the build" "$root/scripts/precompile.sh"
for project in "$@"; do
  copy="$root/artifacts/precompiled/$project/${configuration,,}"
  rm -rf "$copy"
  mkdir -p "${copy%/*}"
  cp -al "$(dirname "$(program "$project")")" "$copy"
  for compiled in "$precompiled"/*.dll; do
    # A copy has the modification time of its source, so equal times mean the same build.
    built="$copy/${compiled##*/}"
    if [ -f "$built" ] && [ ! "$built" -nt "$compiled" ] && [ ! "$built" -ot "$compiled" ]; then
      ln -f "$compiled" "$built"
    fi
  done
done
