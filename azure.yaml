# yaml-language-server: $schema=https://raw.githubusercontent.com/Azure/azure-dev/main/schemas/v1.0/azure.yaml.json
name: preconf-cloud
metadata:
  template: preconf-cloud@0.1
infra:
  provider: bicep
  path: infra
  module: main
# Silos are not azd services: deploying a second revision beside a running silo would give two processes one endpoint and one signer.
# The first provision lays the foundations; the hook builds the image; put-rollup.sh fills the vaults; upgrade.mjs starts or replaces silos and gateways.
hooks:
  preprovision:
    shell: sh
    run: node infra/check-provision.mjs
    interactive: true
  postprovision:
    shell: sh
    run: ./infra/build-image.sh
    interactive: true
