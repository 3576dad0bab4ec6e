using System.Text.Json;
using System.Text.Json.Serialization;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;

namespace Cloud.Settlement.Joining;

/// <summary>What a node says of itself at <c>/peer/node</c>. Nothing in it is signed.</summary>
/// <param name="Rollup">Address of the rollup contract.</param>
/// <param name="GenesisHash">Hash of the L2's block 0.</param>
/// <param name="Now">The node's time.</param>
/// <param name="HasOwnClock">Whether that is the time of a local L1, which differs from the real time.</param>
/// <param name="Peers">Its links to other nodes.</param>
public sealed record PeerDescription(
    string Rollup, string GenesisHash, DateTimeOffset Now, bool HasOwnClock, IReadOnlyList<PeerDescription.Link> Peers)
{
    /// <summary>How it is written.</summary>
    public static JsonSerializerOptions Json { get; } = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>The newest that the node knows; null for none, or if the genesis file has the time.</summary>
    [JsonInclude]
    internal RestNotice? Rest { get; init; }

    /// <summary>The hash of a rollup's block 0, which tells apart development chains that share an address.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <returns>The hash.</returns>
    public static Hash256 GenesisHashOf(RollupDeployment deployment)
    {
        ArgumentNullException.ThrowIfNull(deployment);
        return GenesisBlock.HeaderOf(deployment.Genesis, deployment.GenesisStateRoot).ComputeHash();
    }

    /// <summary>Whether the node says that it runs a rollup.</summary>
    /// <param name="deployment">The rollup.</param>
    /// <returns>True if it names the same block 0, which contains the rollup's address.</returns>
    public bool Runs(RollupDeployment deployment) => GenesisHash == GenesisHashOf(deployment).ToString();

    /// <summary>A link that has completed the handshake. Network addresses are not shown.</summary>
    /// <param name="Member">The validator key that the peer has proven; null for a follower.</param>
    /// <param name="IsDialed">Whether this node dialed it.</param>
    /// <param name="Since">When the handshake ended.</param>
    /// <param name="RoundTripMs">The newest round trip; 0 before the first.</param>
    public sealed record Link(string? Member, bool IsDialed, DateTimeOffset Since, double RoundTripMs);
}
