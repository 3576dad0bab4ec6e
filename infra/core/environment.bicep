param location string
param tags object
param name string
param networkName string
param workspaceId string

resource network 'Microsoft.Network/virtualNetworks@2024-01-01' = {
  name: networkName
  location: location
  tags: tags
  properties: {
    addressSpace: { addressPrefixes: [ '10.40.0.0/16' ] }
    subnets: [
      {
        name: 'apps'
        properties: {
          addressPrefix: '10.40.0.0/23'
          delegations: [
            {
              name: 'apps'
              properties: { serviceName: 'Microsoft.App/environments' }
            }
          ]
        }
      }
      // An Application Gateway needs a subnet to itself.
      {
        name: 'balancer'
        properties: { addressPrefix: '10.40.2.0/24' }
      }
      // For the machine that runs upgrade.mjs, which must reach the apps.
      {
        name: 'operators'
        properties: { addressPrefix: '10.40.3.0/27' }
      }
    ]
  }
}

resource environment 'Microsoft.App/managedEnvironments@2024-03-01' = {
  name: name
  location: location
  tags: tags
  properties: {
    zoneRedundant: true
    appLogsConfiguration: { destination: 'azure-monitor' }
    vnetConfiguration: {
      infrastructureSubnetId: network.properties.subnets[0].id
      // Only the network reaches the silos; what is public stands before it, with TLS and limits of its own.
      internal: true
    }
    workloadProfiles: [
      {
        name: 'Consumption'
        workloadProfileType: 'Consumption'
      }
    ]
  }
}

resource logs 'Microsoft.Insights/diagnosticSettings@2021-05-01-preview' = {
  name: 'logs'
  scope: environment
  properties: {
    workspaceId: workspaceId
    logs: [
      {
        categoryGroup: 'allLogs'
        enabled: true
      }
    ]
  }
}

output id string = environment.id
output staticIp string = environment.properties.staticIp
output domain string = environment.properties.defaultDomain
output networkId string = network.id
output balancerSubnetId string = network.properties.subnets[1].id
output operatorSubnetId string = network.properties.subnets[2].id
