using Cloud.Execution.Building;
using Cloud.Execution.State;
using Cloud.Replica.Views;
using Cloud.Settlement.Following;

namespace Cloud.Replica.Node;

/// <summary>Shows a replica's chain to the node's follower.</summary>
/// <param name="replica">A replica on disk.</param>
internal sealed class VerifiedChain(ReplicaNode replica) : IVerifiedChain
{
    public FollowerOrigin? Origin { get; } = FollowerOrigin.Of(replica.Disk!.World);

    public ulong Height => replica.View.Latest.Number;

    public bool Has(ulong number, Hash256 hash) => Has(replica.View, number, hash);

    public bool HasVerified(ulong number, Hash256 hash)
    {
        ReplicaView view = replica.View;
        return Has(view, number, hash) && view.FindRecent(in hash)?.Second is null;
    }

    public StateLayer? FindState(ulong number, Hash256 hash)
    {
        ReplicaView view = replica.View;
        return Has(view, number, hash) ? WorldStateLayer.LayerOf(view.FindState(number)) : null;
    }

    /// <summary>Above the newest block a view has only blocks that are not sealed.</summary>
    private static bool Has(ReplicaView view, ulong number, Hash256 hash) =>
        number <= view.Latest.Number && view.FindHeader(number)?.ComputeHash() == hash;
}
