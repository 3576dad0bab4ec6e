using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Operators;
using Microsoft.AspNetCore.Routing;

namespace Cloud.Gateway;

/// <summary>A feature that a host adds to the gateway as a service.</summary>
internal interface IGatewayModule
{
    /// <summary>Its JSON-RPC methods.</summary>
    IEnumerable<RpcMethod> Methods() => [];

    /// <summary>Maps its routes of the operator API, behind that API's guard.</summary>
    void Map(IEndpointRouteBuilder application, OperatorEndpoints operators)
    {
    }
}
