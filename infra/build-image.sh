#!/bin/sh
# Builds the image in the registry and remembers its digest and its cluster format for upgrade.mjs. Does nothing where a digest is set already.
set -eu
if [ -n "${SILO_IMAGE:-}" ]; then
  echo "the image is $SILO_IMAGE; to build a new one: azd env set SILO_IMAGE '' and azd provision"
  exit 0
fi
: "${AZURE_CONTAINER_REGISTRY_NAME:?run this by azd provision}" "${AZURE_SUBSCRIPTION_ID:?run this by azd provision}"
cd "$(dirname "$0")/.."
format=$(sed -n 's/.* const int Number = \([0-9][0-9]*\);/\1/p' Core/Storage/StoredFormat.cs)
: "${format:?Core/Storage/StoredFormat.cs names no format}"
tag=$(git rev-parse --short=12 HEAD)
az acr build --subscription "$AZURE_SUBSCRIPTION_ID" --registry "$AZURE_CONTAINER_REGISTRY_NAME" --image "preconf-cloud:$tag" --file Dockerfile .
digest=$(az acr repository show --subscription "$AZURE_SUBSCRIPTION_ID" --name "$AZURE_CONTAINER_REGISTRY_NAME" --image "preconf-cloud:$tag" --query digest --output tsv)
azd env set SILO_FORMAT "$format"
azd env set SILO_IMAGE "$AZURE_CONTAINER_REGISTRY_ENDPOINT/preconf-cloud@$digest"
echo "built preconf-cloud@$digest; once the rollup is in the vaults (infra/put-rollup.sh DATA), infra/upgrade.mjs starts silos and gateways from it"
