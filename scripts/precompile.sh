#!/usr/bin/env bash
# Copies the built node and command line to artifacts/precompiled, with their code compiled ahead of time (ReadyToRun).
# The build's own output stays as it is. If this fails, ./run.sh and ./cloud start that output.
. "$(dirname "${BASH_SOURCE[0]}")/common.sh"

log="$root/artifacts/precompile.log"
failure="$precompiled/.failed"
mkdir -p "$precompiled"

# Without a network, a search for the compiler would delay every start. So a failure holds for a day.
[ -z "$(find "$failure" -mmin -1440 2>/dev/null)" ] || exit 1

stage=$(mktemp -d "$precompiled.XXXXXX")
trap 'rm -rf "$stage"' EXIT
touch "$stage/.complete"

builds=()
for project in Host Cli; do
  folder=$(dirname "$(program $project)")
  [ ! -d "$folder" ] || builds+=("$folder")
done

# A copy has the modification time of its source. Of a file that both programs have, the node's counts.
declare -A seen=() changed=()
for folder in "${builds[@]}"; do
  while IFS= read -r -d '' name; do
    [ -z "${seen[$name]:-}" ] || continue
    seen[$name]=yes
    if [ "$folder/$name" -nt "$precompiled/$name" ] || [ "$folder/$name" -ot "$precompiled/$name" ]; then
      changed[$name]=$folder/$name
    fi
  done < <(find "$folder" -type f -printf '%P\0')
done

# Libraries that a local chain does not load, such as Azure's, are only copied, to keep the first start short.
code=()
for name in "${!changed[@]}"; do
  case $name in
    Cloud.*.dll|cloud.dll|preconf-cloud.dll|Orleans.*.dll|OpenTelemetry*.dll|System.CommandLine.dll|Spectre.*.dll)
      code+=("${changed[$name]}") ;;
  esac
done

compile() {
  local compiler folder file frameworks references=()
  compiler=$(timeout 120 dotnet msbuild "$root/scripts/Precompiler.proj" -restore -t:Locate -getProperty:Compiler) \
    || { echo "$compiler"; return 1; }
  # The newest version of each framework of .NET 11.
  mapfile -t frameworks < <(
    dotnet --list-runtimes | awk -F '[][]' '{ split($1, word, " ") }
      word[2] ~ /^11\./ { newest[word[1]] = $2 "/" word[2] } END { for (name in newest) print newest[name] }'
  )
  for folder in "${frameworks[@]}" "${builds[@]}"; do references+=(--reference "$folder/*.dll"); done
  # Each assembly is compiled alone, so its code stays valid when another one changes.
  for file in "${code[@]}"; do
    "$compiler" "$file" "${references[@]}" --optimize --out "$stage/${file##*/}" || return 1
  done
}

if [ ${#code[@]} -gt 0 ]; then
  say "precompiling"
  compile >"$log" 2>&1 || { touch "$failure"; exit 1; }
fi

# A running node has these files mapped, so they are replaced and never overwritten.
for name in "${!changed[@]}"; do
  [[ $name != */* ]] || mkdir -p "$stage/${name%/*}" "$precompiled/${name%/*}"
  [ -f "$stage/$name" ] || cp "${changed[$name]}" "$stage/$name"
  touch -r "${changed[$name]}" "$stage/$name"
  mv -f "$stage/$name" "$precompiled/$name"
done
mv -f "$stage/.complete" "$precompiled/"
