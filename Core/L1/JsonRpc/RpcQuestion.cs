using System.Text.Json.Nodes;

namespace Cloud.L1.JsonRpc;

/// <summary>A call, before it is known which server gets it.</summary>
/// <param name="Method">Name of the method.</param>
/// <param name="Parameters">Its parameters in their order.</param>
/// <param name="WantsHeader">Whether it asks for a block, of which the header is enough.</param>
internal sealed record RpcQuestion(string Method, JsonArray Parameters, bool WantsHeader = false)
{
    /// <summary>Characters of a hash with its prefix.</summary>
    private const int HashLength = 66;

    /// <summary>Whether it asks for the newest header.</summary>
    public bool IsForHead => WantsHeader && $"{Parameters[0]}" == BlockTag.Latest.Text;

    /// <summary>Whether it asks for the newest final header.</summary>
    public bool IsForFinal => WantsHeader && $"{Parameters[0]}" == BlockTag.Finalized.Text;

    /// <summary>Whether it simulates a transaction with blobs.</summary>
    public bool HasBlobHashes => Parameters is [JsonObject call, ..] && call.ContainsKey("blobVersionedHashes");

    /// <summary>Asks for the header of a block, which is named by a tag, a height or a hash.</summary>
    public static RpcQuestion ForHeader(string block) =>
        new(block.Length == HashLength ? "eth_getBlockByHash" : "eth_getBlockByNumber", [block, false], true);
}
