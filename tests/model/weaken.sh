#!/usr/bin/env bash
# Plants each weakening of weakenings.txt in a copy of Core/Protocol/Voting, and requires that the searches of
# tests/Protocol.Tests/Voting find it. The last line is: N passed, N failed
#   weaken.sh [ASSEMBLY]    the built Cloud.Protocol.dll, which with Cloud.Ethereum.dll has all else that the copies use
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
assembly=$(realpath -m "${1:-$root/artifacts/bin/Protocol/release/Cloud.Protocol.dll}")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
  echo "$1"
  exit 1
}

[ -f "$assembly" ] || fail "$assembly is not built"

# begin NAME HARM SLOTS CHUNKS: a copy of the rules and the searches, in a namespace of its own.
begin() {
  name=$1
  local search="new $1.CommitteeSearch($3, $4, heals: false).Run()"
  case $2 in
    Halt) search="new $1.CommitteeSearch($3, $4).Run()" ;;
    Slashable) search="$1.MemberSearch.Run()" ;;
  esac
  mkdir "$work/$1"

  # No other assembly can derive from the closed type of the messages, so it is copied too. No search decodes one.
  cp "$root"/Core/Protocol/{Voting/*,Messages/VotingMessage}.cs "$root"/tests/Protocol.Tests/Voting/*.cs "$work/$1"
  rm "$work/$1"/{*Tests,VotingMessages}.cs
  sed -i '1i using Cloud.Protocol.Messages;' "$work/$1/VotingMessage.cs"
  sed -i -E "/^using Cloud\.Protocol\.Voting;/d; s/^namespace .*/namespace $1;/" "$work/$1"/*.cs
  echo "Expect(\"$1\", \"$2\", $search?.ToString());" >>"$work/Program.cs"
}

# replace FILE OLD NEW
replace() {
  local text
  text=$(<"$work/$name/$1")
  [[ $text == *"$2"* && $text != *"$2"*"$2"* ]] || fail "$name: $1 does not have exactly once: $2"
  printf '%s\n' "${text%%"$2"*}$3${text#*"$2"}" >"$work/$name/$1"
}

echo 'int passed = 0, failed = 0;' >"$work/Program.cs"
while read -r mark rest; do
  case $mark in
    =) read -ra words <<<"$rest"; begin "${words[@]}" ;;
    @) file=$rest ;;
    -) old=$rest ;;
    +) replace "$file" "$old" "$rest" ;;
    ''|'#') ;;
    *) fail "weakenings.txt has an unknown line: $mark $rest" ;;
  esac
done <"$root/tests/model/weakenings.txt"

cat >>"$work/Program.cs" <<'CODE'
Console.WriteLine($"{passed} passed, {failed} failed");
return failed == 0 ? 0 : 1;

void Expect(string name, string harm, string? finding)
{
    bool isFound = finding?.StartsWith($"{harm}:") == true;
    (passed, failed) = isFound ? (passed + 1, failed) : (passed, failed + 1);
    Console.WriteLine($"{name,-22}{(isFound ? "" : $"FAILED, {harm} is expected: ")}{finding ?? "nothing is found"}");
}
CODE

# Under the name of the tests, the copies see the assembly's internal types.
cat >"$work/Weakened.csproj" <<PROJECT
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <AssemblyName>Cloud.Protocol.Tests</AssemblyName>
    <Nullable>annotations</Nullable>
    <ImplicitUsings>enable</ImplicitUsings>
    <InvariantGlobalization>true</InvariantGlobalization>
    <RunAnalyzers>false</RunAnalyzers>
    <UseAppHost>false</UseAppHost>
    <DebugType>none</DebugType>
  </PropertyGroup>
  <ItemGroup>
    <Reference Include="$assembly" />
    <Reference Include="${assembly%/*}/Cloud.Ethereum.dll" />
    <Using Include="Cloud.Protocol.Primitives" />
  </ItemGroup>
</Project>
PROJECT

dotnet build "$work/Weakened.csproj" -c Release -o "$work/out" -v quiet --tl:off -clp:ErrorsOnly >"$work/log" 2>&1 \
  || fail "$(head -n 40 "$work/log")"
dotnet "$work/out/Cloud.Protocol.Tests.dll"
