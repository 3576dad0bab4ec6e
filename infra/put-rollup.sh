#!/bin/sh
# Puts what `cloud deploy` made into the vaults from which silos and gateways get it at their start: put-rollup.sh DATA.
# Running apps keep the versions that they have, until upgrade.mjs replaces them.
# Whoever runs it needs the role Key Vault Secrets Officer on both vaults.
set -eu
data=${1:?usage: put-rollup.sh DATA, the data folder of cloud deploy}
: "${ROLLUP_VAULT_NAME:?run this with the values of azd: azd env get-values}" "${KEYS_VAULT_NAME:?run this with the values of azd: azd env get-values}"
: "${PRECONF_L1:?set it to the JSON-RPC address of L1}" "${PRECONF_L1_BEACON:?set it to the address of a beacon node of L1 that serves blobs}" "${PRECONF_KEY_PASSWORD:?set it to the password that seals keys.json}" "${PRECONF_OPERATOR_KEY:?set it to the first key of the operators of gateways, at least 32 characters}"
if ! grep -q '"sealed"' "$data/keys.json"; then
  echo "error: the keys in $data/keys.json lie open" >&2
  echo "       seal them first: a start with PRECONF_KEY_PASSWORD set does it" >&2
  exit 1
fi
values=$(mktemp -d)
trap 'rm -rf "$values"' EXIT
chmod 700 "$values"
printf %s "$PRECONF_L1" >"$values/l1"
printf %s "$PRECONF_L1_BEACON" >"$values/beacon"
printf %s "$PRECONF_OPERATOR_KEY" >"$values/operator"
printf %s "$PRECONF_KEY_PASSWORD" >"$values/password"
# A secret holds 25 KB, less than the code of the genesis contracts: genesis.json goes compressed, in four parts.
gzip -9 <"$data/genesis.json" >"$values/genesis.gz"
base64 <"$values/genesis.gz" | tr -d '\n' >"$values/genesis"
size=$(wc -c <"$values/genesis")
if [ "$size" -gt 100000 ]; then
  echo "error: $data/genesis.json takes $size bytes when it is compressed and encoded; four secrets hold 100000" >&2
  echo "       deploy a rollup with fewer accounts in its genesis" >&2
  exit 1
fi
split -b $((size / 4)) "$values/genesis" "$values/part"
versions=
put() {
  # By file, since arguments can be read by every user of the machine.
  id=$(az keyvault secret set --vault-name "$1" --name "$2" --file "$3" --encoding utf-8 --query id --output tsv)
  versions=$versions,$2:${id##*/}
}
put "$ROLLUP_VAULT_NAME" rollup "$data/rollup.json"
put "$ROLLUP_VAULT_NAME" genesis1 "$values/partaa"
put "$ROLLUP_VAULT_NAME" genesis2 "$values/partab"
put "$ROLLUP_VAULT_NAME" genesis3 "$values/partac"
put "$ROLLUP_VAULT_NAME" genesis4 "$values/partad"
put "$ROLLUP_VAULT_NAME" l1 "$values/l1"
put "$ROLLUP_VAULT_NAME" beacon "$values/beacon"
put "$ROLLUP_VAULT_NAME" operator "$values/operator"
put "$KEYS_VAULT_NAME" keys "$data/keys.json"
put "$KEYS_VAULT_NAME" password "$values/password"
# All at once, so that an interrupted run leaves no mix of old and new secrets.
azd env set SECRET_VERSIONS "${versions#,}" --cwd "$(dirname "$0")/.."
echo "the secrets are stored; infra/upgrade.mjs starts apps with them"
