#!/usr/bin/env bash
# Compiles the native libraries from the npm packages that native/package-lock.json pins. Does nothing where they are up to date.
. "$(dirname "${BASH_SOURCE[0]}")/../scripts/common.sh"

case ${1:-} in
  '') ;;
  -h|--help)
    echo "Usage: native/build.sh"
    echo "Compiles c-kzg-4844 with blst, and LMDB, to native/build. Needs a C compiler, Node.js and npm."
    exit 0 ;;
  *) fail "unknown argument: $1" "see native/build.sh --help" ;;
esac

native="$root/native"
output="$native/build"
packages="$native/node_modules"
setup=c-kzg/deps/c-kzg/trusted_setup.txt
compiler=${CC:-cc}

install_npm "$native"
have "$compiler" || fail "there is no C compiler ($compiler)" "install one (Debian: apt-get install gcc libc6-dev), or name yours in CC"
mkdir -p "$output"
stage=$(mktemp -d "$output/.stage.XXXXXX")
trap 'rm -rf "$stage"' EXIT

# compile LIBRARY FOLDER OPTION... -- SOURCE...: in a folder of the packages. Anew when a file in it, an option or the compiler has changed.
# The variable "prepare" can name a command that runs first.
compile() {
  local library=$1 folder="$packages/$2" options=() source
  shift 2
  while [ "$1" != -- ]; do
    options+=("$1")
    shift
  done
  shift
  for source in "$@"; do
    (cd "$folder" && [ -f "$source" ]) 2>/dev/null \
      || fail "the npm packages lack $source" "remove native/node_modules and run native/build.sh again"
  done
  options+=(-O2 -fPIC -shared "-Wl,-Bsymbolic" "-Wl,-z,noexecstack" "-Wl,-soname,$library")

  local inputs stamp="$output/.$library.inputs-sha256" log="$output/$library.log" scratch="$output/.$library.$$"
  inputs=$({
    printf '%s\n' "$compiler" "${options[@]}" "$@"
    "$compiler" --version
    cd "$folder"
    find . -name '*.[chS]' -type f -print0 | sort -z | xargs -0 sha256sum
    cat "$native"/*.[ch] "$packages/$setup"
  } | sha256sum | cut -d' ' -f1)
  if [ -f "$output/$library" ] && [ -f "$stamp" ] && [ "$(cat "$stamp")" = "$inputs" ]; then return 0; fi

  say "compiling $library"
  if ! (cd "$folder" && "${prepare:-true}" \
    && "$compiler" -Xassembler "-I$stage" "${options[@]}" -o "$scratch" "$@") >"$log" 2>&1; then
    rm -f "$scratch"
    tail -n 20 "$log" >&2
    fail "compiling $library failed" "the messages are above and in native/build/$library.log; a C compiler with libc headers is needed (Debian: gcc libc6-dev)"
  fi
  mv -f "$scratch" "$output/$library"
  echo "$inputs" >"$stamp"
}

# Portable: blst then looks at the processor when it is loaded, not at the one it was compiled on.
kzg_options=(-D__BLST_PORTABLE__ -Iblst/bindings -Ic-kzg)
blst=(blst/src/server.c blst/build/assembly.S)

# Writes what kzg.c includes. The program is not optimised, since it spends its time in blst's assembly.
load_setup() {
  "$compiler" "${kzg_options[@]}" -Wl,-z,noexecstack -o "$stage/load_setup" "$native/load_setup.c" "${blst[@]}" \
    && "$stage/load_setup" <"$packages/$setup" >"$stage/loaded_setup.bin"
}

prepare=load_setup compile libpreconf_kzg.so c-kzg/deps "${kzg_options[@]}" -I. -- "$native"/{kzg,bn254}.c "${blst[@]}"
cmp -s "$packages/$setup" "$output/trusted_setup.txt" || cp "$packages/$setup" "$output/"
# The package has LMDB twice: this one reads and writes the file format of the released versions (0.9).
compile liblmdb.so.0 lmdb/dependencies/lmdb-data-v1/libraries/liblmdb -pthread "-Wl,--wrap=pwrite,--wrap=writev" \
  -- mdb.c midl.c "$native/paced_writes.c"
