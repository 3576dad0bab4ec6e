using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Consensus.Cluster;

/// <summary>Gives flashblocks to their chunks' tallies, from which a silo pulls what it missed. Thread-safe.</summary>
/// <remarks>Nobody waits for it. A tally takes them only in order, so one call is under way at a time.</remarks>
internal sealed class FlashblockCopies(IChunkTallies tallies, PipelineOptions options, SiloTurns turns, DutyScope scope)
{
    // Half of the time after which a silo pulls what it has missed.
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(25);

    private readonly Lock _gate = new();
    private List<Flashblock> _waiting = [];
    private bool _isSending;

    internal void Add(Flashblock flashblock)
    {
        lock (_gate)
        {
            _waiting.Add(flashblock);
            if (_isSending)
            {
                return;
            }

            _isSending = true;
        }

        turns.StartInTurn(DutyKind.Notify, null, SendAllAsync);
    }

    private async Task SendAllAsync()
    {
        while (Take() is { } all)
        {
            foreach (IGrouping<(ulong Slot, uint Chunk), Flashblock> chunk in all.GroupBy(
                static one => (one.Payload.Slot, one.Payload.Chunk)))
            {
                await scope.Runner.RunAsync(DutyKind.Notify, chunk.Key.Slot, () => SendAsync(chunk));
            }

            await scope.DelayAsync(Gathering);
        }
    }

    /// <summary>A failure drops the rest, so a silent tally costs one timeout in a round and no backlog.</summary>
    private async Task SendAsync(IGrouping<(ulong Slot, uint Chunk), Flashblock> chunk)
    {
        foreach (Flashblock[] some in chunk.Chunk(tallies.MaxFlashblocks))
        {
            await tallies.Add(chunk.Key.Slot, chunk.Key.Chunk, [.. some])
                .Within(options.FlashblockReplication, scope);
        }
    }

    private List<Flashblock>? Take()
    {
        lock (_gate)
        {
            (List<Flashblock> all, _waiting) = (_waiting, []);
            _isSending = all.Count > 0;
            return _isSending ? all : null;
        }
    }
}
