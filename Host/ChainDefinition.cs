using System.Globalization;
using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;

namespace Cloud.Host;

/// <summary>A rollup in the form that viem's <c>defineChain</c> and wagmi take.</summary>
internal static class ChainDefinition
{
    /// <summary>Describes a rollup.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <param name="gateway">The gateway's address, without a final slash.</param>
    /// <param name="webSocket">The address of its WebSocket.</param>
    /// <param name="title">The setting <c>Gateway:Status:Name</c>; null where it is not set.</param>
    /// <param name="flashblock">The interval of flashblocks.</param>
    /// <returns>JSON on one line.</returns>
    internal static string Of(
        RollupDeployment deployment, string gateway, Uri webSocket, string? title, TimeSpan flashblock)
    {
        JsonObject contracts = [];
        if (deployment.Genesis.Accounts.Any(static account =>
            account.Address == Predeploys.Multicall3.Address && !account.Code.IsEmpty))
        {
            contracts["multicall3"] = new JsonObject { ["address"] = Predeploys.Multicall3.Address.ToString() };
        }

        // The portal also has the functions of the OP Stack's output oracle.
        string l1 = deployment.L1ChainId.ToString(CultureInfo.InvariantCulture);
        foreach (string name in deployment.Portal is null ? [] : (string[])["portal", "l2OutputOracle"])
        {
            contracts[name] = new JsonObject { [l1] = new JsonObject { ["address"] = deployment.Portal.ToString() } };
        }

        ulong id = deployment.Genesis.Chain.ChainId;
        JsonObject urls = new()
        {
            ["http"] = new JsonArray($"{gateway}/rpc"),
            ["webSocket"] = new JsonArray(webSocket.ToString()),
        };
        return new JsonObject
        {
            ["id"] = id,
            ["name"] = title ?? string.Create(CultureInfo.InvariantCulture, $"Preconf Cloud {id}"),
            ["nativeCurrency"] = new JsonObject { ["name"] = "Ether", ["symbol"] = "ETH", ["decimals"] = 18 },
            ["rpcUrls"] = new JsonObject { ["default"] = urls },

            // In ms. viem derives its polling interval from the first, and with the second it reads pending state.
            ["blockTime"] = (long)deployment.Genesis.Timing.Chunk.TotalMilliseconds,
            ["experimental_preconfirmationTime"] = (long)flashblock.TotalMilliseconds,
            ["sourceId"] = deployment.L1ChainId,
            ["contracts"] = contracts,
        }.ToJsonString();
    }
}
