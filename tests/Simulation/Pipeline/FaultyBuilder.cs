using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Execution.Ordering;
using Cloud.Execution.Pool;
using Cloud.Replica.Node;

namespace Cloud.Simulation.Pipeline;

/// <summary>An external builder that is often wrong. It reads its silo's mempool, and sends without a wire.</summary>
internal sealed class FaultyBuilder(ReplicaNode replica, Random random, TimeProvider time)
{
    private const ulong Id = 1;

    // With some 30 frames in a chunk and seven faults, about two chunks in three pass.
    private const int Odds = 500;

    internal async Task RunAsync()
    {
        ExternalBuilder builder = replica.Builder!;
        while (!replica.Completion.IsCompleted)
        {
            await Task.Delay(builder.Interval / 2, time);
            try
            {
                if (builder.Asked.TryRead(out BuilderSession? session) && !session.Stopped.IsCancellationRequested)
                {
                    await BuildAsync(session, builder.Interval / 3);
                }
            }
            catch (Exception exception) when (exception is OperationCanceledException or ForkDiscardedException)
            {
                // The chunk is over, or its parent has left the chain.
            }
        }
    }

    private async Task BuildAsync(BuilderSession session, TimeSpan pause)
    {
        using DraftChunk draft = new(session.Plan);
        using FrameCheck check = new(session, Id, replica.Senders);
        using PoolSelection pool = replica.Pool.Select(session.Plan.Context.BaseFeePerGas);
        for (ulong index = 0; !session.Stopped.IsCancellationRequested && !replica.Completion.IsCompleted; index++)
        {
            while (pool.TryNext(out Transaction? transaction, out Address sender))
            {
                // It ignores conditions, which is one more fault.
                _ = draft.TryAdd(transaction, in sender, session.Plan.Limits);
            }

            ChunkPrefix part = draft.Close();
            BuilderFrame frame = new(
                Id, index, index == 0 ? session.Plan.Context.ToBase() : null, [.. part.Transactions.Select(t => t.Raw)])
            {
                StateRoot = part.Header.StateRoot,
                BlockHash = part.Hash,
            };
            int fault = random.Next(Odds);
            Array.ForEach(Spoil(frame, fault), check.Take);
            await Task.Delay(fault == 6 ? pause * 20 : pause, time);
        }
    }

    private BuilderFrame[] Spoil(BuilderFrame frame, int fault) => fault switch
    {
        0 => [frame with { StateRoot = frame.BlockHash }],
        1 => [frame with { Transactions = [.. frame.Transactions, FarAhead()] }],
        2 => [frame with { Index = frame.Index + 1 }],
        3 => [frame, frame],
        4 => [frame with { PayloadId = Id + 1 }, frame],
        5 => [frame with { Transactions = [new Bytes(new byte[] { 1 })] }],
        _ => [frame],
    };

    private Bytes FarAhead() => SimulatedPipeline.Transfer(replica.Genesis.Chain.ChainId, user: 0, nonce: 1 << 30);
}
