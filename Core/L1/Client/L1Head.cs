using Cloud.L1.JsonRpc;

namespace Cloud.L1.Client;

/// <summary>Reads the newest block of a chain.</summary>
internal static class L1Head
{
    /// <summary>The newest block. A node that has none has failed, so that nobody takes height or time 0.</summary>
    public static async Task<L1Block> GetHeadAsync(this IL1Client client, CancellationToken token) =>
        await client.GetBlockAsync(BlockTag.Latest, token).ConfigureAwait(false) ?? throw new L1Exception(
            new L1Failure.Unavailable($"{client.Endpoint} has no newest block. Wait until the node is in sync."));
}
