#!/usr/bin/env bash
# Rewrites the tables of docs/reference from the program.
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

case ${1:-} in
  '') build "the program" "$root/tests/Host.Tests" -p:RunAnalyzers=false ;;
  --no-build) ;;
  -h|--help)
    echo "Usage: scripts/reference.sh [--no-build]"
    echo "Rewrites the tables of docs/reference from the program, and names the pages whose new rows need a meaning."
    exit 0 ;;
  *) fail "unknown argument: $1" "see scripts/reference.sh --help" ;;
esac

export REWRITE_REFERENCE=1
exec dotnet "$(program Host.Tests)" -noLogo -noColor -class Cloud.Host.Tests.Reference.ReferenceTests
