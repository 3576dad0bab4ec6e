#!/usr/bin/env bash
# Prints the product's version: major and minor from Directory.Build.props, then the number of commits.
# A copy without the whole history counts none. --with-commit adds "+" and the commit, where it is known.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

version=$(sed -n 's|.*<Version>\([0-9]*\.[0-9]*\)\.0</Version>.*|\1|p' "$root/Directory.Build.props")
count=0 commit=
# A copy inside another repository must not take that one's history.
if [ -e "$root/.git" ] && commit=$(git -C "$root" rev-parse --verify --quiet HEAD 2>/dev/null); then
  [ "$(git -C "$root" rev-parse --is-shallow-repository)" = true ] || count=$(git -C "$root" rev-list --count HEAD)
fi
[ "${1:-}" = --with-commit ] || commit=
echo "$version.$count${commit:++$commit}"
