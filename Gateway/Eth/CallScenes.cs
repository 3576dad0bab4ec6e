using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Execution.Processing;
using Cloud.Execution.Simulation;
using Cloud.Execution.State;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>Decides in which block a call runs, for every method that runs one. Thread-safe.</summary>
/// <param name="chain">The chain.</param>
internal sealed class CallScenes(ChainReader chain)
{
    private volatile Opening? _opening;

    /// <summary>Finds the block and the state for a call.</summary>
    /// <param name="moment">The chain.</param>
    /// <param name="reference">Which block. Pending is the one that a transaction sent now would get into.</param>
    /// <param name="scene">Both.</param>
    /// <returns>Why there is none, or null.</returns>
    public RpcError? Find(ChainMoment moment, BlockReference reference, out Scene scene)
    {
        ReplicaView view = moment.View;
        if (chain.FindScene(moment, reference, out scene) is { } missing)
        {
            return missing;
        }

        if (reference == BlockReference.Pending && view.Pending is not { IsComplete: false })
        {
            (ulong slot, uint index) = chain.Node.NextPlace(view);
            if (chain.Rules.FindObstacle(slot) is { } obstacle)
            {
                return RpcError.Server($"the rules of the next block are not known: {obstacle}");
            }

            Hash256 parent = view.Pending?.Hash ?? view.Latest.Hash;
            scene = Enter(
                scene, chain.Rules.ContextOf(scene.Header, in parent, slot, index, scene.Header.FeeRecipient, null));
        }

        if (reference == BlockReference.Pending || reference == BlockReference.Latest)
        {
            // Clients take the fee cap from the latest header or from eth_gasPrice, which follows the next block.
            UInt256 least = UInt256.Min(view.Latest.Header.BaseFeePerGas, chain.NextBaseFee(view));
            scene = scene with { LeastBaseFee = UInt256.Min(least, scene.Block.BaseFee) };
        }

        return null;
    }

    /// <summary>The start of the next block: after the protocol's own calls, and before its transactions.</summary>
    private Scene Enter(Scene parent, ChunkContext next)
    {
        Scene scene = parent with
        {
            Block = parent.Block with
            {
                Number = next.Number,
                Timestamp = next.Timestamp,
                GasLimit = next.GasLimit,
                BaseFee = next.BaseFeePerGas,
                PrevRandao = next.PrevRandao,
            },
            Rules = next.Chain.RulesAt(next.Timestamp),
        };
        if (_opening is not { } opening || (opening.Parent, opening.Timestamp) != (next.ParentHash, next.Timestamp))
        {
            using BlockExecution execution = new();
            execution.Open(scene.State, scene.Rules, scene.Block);
            execution.RunSystemCalls(next.ParentHash, next.ParentBeaconBlockRoot);
            _opening = opening = new Opening(next.ParentHash, next.Timestamp, execution.TakeChanges());
        }

        return scene with { State = new OverlaidState(scene.State, opening.Changes) };
    }

    /// <summary>What the protocol's calls change in a block, kept for the next call in the same one.</summary>
    private sealed record Opening(Hash256 Parent, ulong Timestamp, StateChanges Changes);
}
