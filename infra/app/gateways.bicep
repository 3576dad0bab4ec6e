param location string
param tags object
param namePrefix string
param image string
param count int
param trustedProxies int
param firstPort int
param environmentId string
param advertisedAddress string
param identityId string
param identityClientId string
param registryEndpoint string
param blobEndpoint string
param archiveEndpoint string
param blockHistory int
param rollupVaultUri string
param secretVersions string
param clusterId string

// Azure restarts every app within half an hour when a secret that it names without a version changes.
var versions = toObject(split(secretVersions, ','), pair => split(pair, ':')[0], pair => split(pair, ':')[1])

// A gateway is a member of the cluster that hosts none of the rollup's grains and holds no key. As a member it needs ports of its own, so that more of them are more apps and not more replicas of one.
resource gateways 'Microsoft.App/containerApps@2024-03-01' = [for i in range(0, count): {
  name: '${namePrefix}-gw${firstPort + i}'
  location: location
  tags: union(tags, { 'azd-service-name': 'gateway-${i}' })
  identity: {
    type: 'UserAssigned'
    userAssignedIdentities: { '${identityId}': {} }
  }
  properties: {
    environmentId: environmentId
    workloadProfileName: 'Consumption'
    configuration: {
      activeRevisionsMode: 'Single'
      registries: [
        {
          server: registryEndpoint
          identity: identityId
        }
      ]
      secrets: [
        { name: 'rollup', keyVaultUrl: '${rollupVaultUri}secrets/rollup/${versions.rollup}', identity: identityId }
        { name: 'genesis1', keyVaultUrl: '${rollupVaultUri}secrets/genesis1/${versions.genesis1}', identity: identityId }
        { name: 'genesis2', keyVaultUrl: '${rollupVaultUri}secrets/genesis2/${versions.genesis2}', identity: identityId }
        { name: 'genesis3', keyVaultUrl: '${rollupVaultUri}secrets/genesis3/${versions.genesis3}', identity: identityId }
        { name: 'genesis4', keyVaultUrl: '${rollupVaultUri}secrets/genesis4/${versions.genesis4}', identity: identityId }
        { name: 'l1', keyVaultUrl: '${rollupVaultUri}secrets/l1/${versions.l1}', identity: identityId }
        { name: 'beacon', keyVaultUrl: '${rollupVaultUri}secrets/beacon/${versions.beacon}', identity: identityId }
        { name: 'operator', keyVaultUrl: '${rollupVaultUri}secrets/operator/${versions.operator}', identity: identityId }
      ]
      ingress: {
        external: true
        transport: 'http'
        targetPort: 8080
        allowInsecure: false
        additionalPortMappings: [
          {
            external: true
            targetPort: 12111 + firstPort + i
            exposedPort: 12111 + firstPort + i
          }
          {
            external: true
            targetPort: 31000 + firstPort + i
            exposedPort: 31000 + firstPort + i
          }
        ]
      }
    }
    template: {
      terminationGracePeriodSeconds: 60
      initContainers: [
        {
          name: 'rollup'
          image: image
          command: [ 'sh', '-c', 'install -m 600 /rollup/rollup.json /data/ && cat /rollup/genesis.? | base64 -d | gunzip >/data/genesis.json' ]
          resources: {
            cpu: json('0.25')
            memory: '0.5Gi'
          }
          volumeMounts: [
            { volumeName: 'data', mountPath: '/data' }
            { volumeName: 'rollup', mountPath: '/rollup' }
          ]
        }
      ]
      containers: [
        {
          name: 'gateway'
          image: image
          resources: {
            cpu: json('2.0')
            memory: '4Gi'
          }
          env: [
            { name: 'AZURE_CLIENT_ID', value: identityClientId }
            { name: 'PRECONF_L1', secretRef: 'l1' }
            { name: 'PRECONF_L1_BEACON', secretRef: 'beacon' }
            { name: 'PRECONF_BLOBS', value: '${archiveEndpoint}checkpoints' }
            { name: 'Gateway__Keys__OperatorKey', secretRef: 'operator' }
            { name: 'Silo__Role', value: 'Gateway' }
            { name: 'Silo__ClusterId', value: clusterId }
            { name: 'Silo__GrainStorage', value: 'Azure' }
            { name: 'Silo__StorageConnection', value: blobEndpoint }
            { name: 'Silo__SiloPort', value: string(12111 + firstPort + i) }
            { name: 'Silo__ClientPort', value: string(31000 + firstPort + i) }
            { name: 'Silo__AdvertisedAddress', value: advertisedAddress }
            { name: 'Silo__BlockHistory', value: string(blockHistory) }
            { name: 'Gateway__Limits__TrustedProxies', value: string(trustedProxies) }
          ]
          probes: [
            // The platform routes no port of an app that is not ready. A member needs its peers to become ready, and
            // while it drains, so this asks only whether Orleans listens. A startup probe would delay that too.
            // Four minutes, because Azure restarts an app that fails it, and a snapshot is installed first.
            {
              type: 'Readiness'
              tcpSocket: { port: 12111 + firstPort + i }
              periodSeconds: 8
              failureThreshold: 30
            }
            // It answers during the whole start. Five minutes, because a restart loses the data folder.
            {
              type: 'Liveness'
              httpGet: { path: '/health/live', port: 8080 }
              periodSeconds: 30
              failureThreshold: 10
            }
          ]
          volumeMounts: [ { volumeName: 'data', mountPath: '/data' } ]
        }
      ]
      volumes: [
        // A cache of 8 GiB that a snapshot, L1 and the peers fill again. LMDB is not safe on a file share.
        { name: 'data', storageType: 'EmptyDir' }
        {
          name: 'rollup'
          storageType: 'Secret'
          secrets: [
            { secretRef: 'rollup', path: 'rollup.json' }
            { secretRef: 'genesis1', path: 'genesis.1' }
            { secretRef: 'genesis2', path: 'genesis.2' }
            { secretRef: 'genesis3', path: 'genesis.3' }
            { secretRef: 'genesis4', path: 'genesis.4' }
          ]
        }
      ]
      scale: {
        minReplicas: 1
        maxReplicas: 1
      }
    }
  }
}]
