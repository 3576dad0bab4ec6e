targetScope = 'subscription'

@minLength(1)
@maxLength(64)
@description('Name of the environment; all resources carry it as a tag.')
param environmentName string

@minLength(1)
@description('Region. One with availability zones, since sign-once data is kept zone-redundant.')
param location string

@description('Image by digest: REGISTRY/preconf-cloud@sha256:DIGEST. Empty: only the foundations are laid.')
param siloImage string = ''

@description('The cluster format of the image. build-image.sh sets it.')
param siloFormat string = ''

@description('NAME:VERSION of each secret, separated by commas. put-rollup.sh sets it.')
param secretVersions string = ''

@description('A hash of what the apps are made from. upgrade.mjs sets it, and tells old apps from new ones by it.')
param appsStamp string = ''

@minValue(3)
@maxValue(9)
@description('Number of silos. Each is an app of its own with one replica.')
param siloCount int = 3

@minValue(0)
@maxValue(900)
@description('Added to every silo port. upgrade.mjs sets it, to 0 and 100 in turn.')
param firstPort int = 0

@minValue(1)
@maxValue(9)
@description('Number of gateways. Each is an app of its own; what is public balances between their addresses.')
param gatewayCount int = 2

@minValue(0)
@maxValue(8)
@description('Proxies that append to X-Forwarded-For: the ingress of Container Apps, and the HTTP load balancer.')
param trustedProxies int = 2

@minValue(64)
@description('Blocks that each app keeps whole. A transaction takes 640 bytes of its 8 GiB.')
param blockHistory int = 43200

var abbreviations = loadJsonContent('abbreviations.json')
var token = toLower(uniqueString(subscription().id, environmentName, location))
var tags = { 'azd-env-name': environmentName }
var appTags = union(tags, { 'preconf-stamp': appsStamp, 'preconf-format': siloFormat })
var appPrefix = '${abbreviations.appContainerApps}${token}'

resource group 'Microsoft.Resources/resourceGroups@2024-03-01' = {
  name: '${abbreviations.resourcesResourceGroups}${environmentName}'
  location: location
  tags: tags
}

module monitoring 'core/monitoring.bicep' = {
  name: 'monitoring'
  scope: group
  params: {
    location: location
    tags: tags
    workspaceName: '${abbreviations.operationalInsightsWorkspaces}${token}'
    insightsName: '${abbreviations.insightsComponents}${token}'
  }
}

module identity 'core/identity.bicep' = {
  name: 'identity'
  scope: group
  params: {
    location: location
    tags: tags
    name: '${abbreviations.managedIdentityUserAssignedIdentities}${token}'
  }
}

module gatewayIdentity 'core/identity.bicep' = {
  name: 'gateway-identity'
  scope: group
  params: {
    location: location
    tags: tags
    name: '${abbreviations.managedIdentityUserAssignedIdentities}gw-${token}'
  }
}

// What all processes need of the rollup. Nothing in it signs.
module rollupVault 'core/vault.bicep' = {
  name: 'rollup-vault'
  scope: group
  params: {
    location: location
    tags: tags
    name: '${abbreviations.keyVaultVaults}r${token}'
    principalIds: [ identity.outputs.principalId, gatewayIdentity.outputs.principalId ]
  }
}

// The keys, for silos only.
module keysVault 'core/vault.bicep' = {
  name: 'keys-vault'
  scope: group
  params: {
    location: location
    tags: tags
    name: '${abbreviations.keyVaultVaults}k${token}'
    principalIds: [ identity.outputs.principalId ]
  }
}

module registry 'core/registry.bicep' = {
  name: 'registry'
  scope: group
  params: {
    location: location
    tags: tags
    name: '${abbreviations.containerRegistryRegistries}${token}'
    principalIds: [ identity.outputs.principalId, gatewayIdentity.outputs.principalId ]
  }
}

// Membership and grain state. Slashing protection is rewritten many times a second, and an old copy of it is unsafe.
module storage 'core/storage.bicep' = {
  name: 'storage'
  scope: group
  params: {
    location: location
    tags: tags
    name: '${abbreviations.storageStorageAccounts}${token}'
    principalIds: [ identity.outputs.principalId, gatewayIdentity.outputs.principalId ]
    containers: []
    keepsOldBlobs: false
  }
}

// The archive: the blobs of checkpoints, which L1 forgets after 18 days, locks, snapshots and the lease.
module archive 'core/storage.bicep' = {
  name: 'archive'
  scope: group
  params: {
    location: location
    tags: tags
    name: '${abbreviations.storageStorageAccounts}a${token}'
    principalIds: [ identity.outputs.principalId, gatewayIdentity.outputs.principalId ]
    containers: [ 'checkpoints' ]
    keepsOldBlobs: true
  }
}

module environment 'core/environment.bicep' = {
  name: 'environment'
  scope: group
  params: {
    location: location
    tags: tags
    name: '${abbreviations.appManagedEnvironments}${token}'
    networkName: '${abbreviations.networkVirtualNetworks}${token}'
    workspaceId: monitoring.outputs.workspaceId
  }
}

module dns 'core/dns.bicep' = {
  name: 'dns'
  scope: group
  params: {
    tags: tags
    domain: environment.outputs.domain
    address: environment.outputs.staticIp
    networkId: environment.outputs.networkId
  }
}

module silos 'app/silos.bicep' = if (!empty(siloImage)) {
  name: 'silos'
  scope: group
  params: {
    location: location
    tags: appTags
    namePrefix: appPrefix
    image: siloImage
    count: siloCount
    firstPort: firstPort
    environmentId: environment.outputs.id
    advertisedAddress: environment.outputs.staticIp
    identityId: identity.outputs.id
    identityClientId: identity.outputs.clientId
    registryEndpoint: registry.outputs.endpoint
    blobEndpoint: storage.outputs.blobEndpoint
    archiveEndpoint: archive.outputs.blobEndpoint
    blockHistory: blockHistory
    rollupVaultUri: rollupVault.outputs.uri
    keysVaultUri: keysVault.outputs.uri
    secretVersions: secretVersions
    clusterId: environmentName
  }
}

module gateways 'app/gateways.bicep' = if (!empty(siloImage)) {
  name: 'gateways'
  scope: group
  params: {
    location: location
    tags: appTags
    namePrefix: appPrefix
    image: siloImage
    count: gatewayCount
    trustedProxies: trustedProxies
    firstPort: firstPort
    environmentId: environment.outputs.id
    advertisedAddress: environment.outputs.staticIp
    identityId: gatewayIdentity.outputs.id
    identityClientId: gatewayIdentity.outputs.clientId
    registryEndpoint: registry.outputs.endpoint
    blobEndpoint: storage.outputs.blobEndpoint
    archiveEndpoint: archive.outputs.blobEndpoint
    blockHistory: blockHistory
    rollupVaultUri: rollupVault.outputs.uri
    secretVersions: secretVersions
    clusterId: environmentName
  }
}

output AZURE_CONTAINER_REGISTRY_ENDPOINT string = registry.outputs.endpoint
output AZURE_CONTAINER_REGISTRY_NAME string = registry.outputs.name
output AZURE_RESOURCE_GROUP string = group.name
output ROLLUP_VAULT_NAME string = rollupVault.outputs.name
output KEYS_VAULT_NAME string = keysVault.outputs.name
// Both sets of ports, so that an upgrade needs no change of the balancer.
output GATEWAY_ADDRESSES array = map(
  concat(range(0, gatewayCount), range(100, gatewayCount)),
  number => 'https://${appPrefix}-gw${number}.${environment.outputs.domain}'
)
output APPS_STATIC_IP string = environment.outputs.staticIp
output BALANCER_SUBNET_ID string = environment.outputs.balancerSubnetId
output OPERATOR_SUBNET_ID string = environment.outputs.operatorSubnetId
output STORAGE_BLOB_ENDPOINT string = storage.outputs.blobEndpoint
output ARCHIVE_BLOB_ENDPOINT string = archive.outputs.blobEndpoint
