using Cloud.Protocol.Messages;
using Cloud.Protocol.Validation;
using Cloud.Replica.Chain;

namespace Cloud.Replica.Node;

// Slots whose end this node has not heard of: its own links or the proposer may have failed (docs/internals/peers.md).
public sealed partial class ReplicaNode
{
    /// <summary>Whether other installations may know more of a slot. While they may, the node abandons none.</summary>
    /// <remarks>It is called in the node's turns, and must not stay true without a bound.</remarks>
    public Func<bool> AwaitsPeers { get; set; } = static () => false;

    /// <summary>Ends a slot that has no proposal with the chunks and flashblocks that are here.</summary>
    /// <param name="slot">A slot whose receive deadline has passed.</param>
    /// <returns>The closing checkpoint, once it is durable; null if there is nothing to close.</returns>
    public Task<CheckpointProposal?> CloseSlotAsync(ulong slot) => _turns.AskAsync(now =>
    {
        // After a restart the members may not have attested it yet.
        if (_checkpoints.Find(slot) is { IsClosing: true } known)
        {
            return known;
        }

        if (_own.FindClosing(slot, chunk => _proofs.CertificateOf(in chunk) is not null) is not { } closing
            || _driver.HandleCheckpoint(new(closing.WithoutLastChunk(), new Validity.Accepted(default)), now)
                is not ChainOutcome.Accepted)
        {
            return null;
        }

        if (closing.LastChunk is { } last)
        {
            _engine.Begin(last, isFromL1: true, now);
        }

        return closing.WithoutLastChunk();
    });
}
