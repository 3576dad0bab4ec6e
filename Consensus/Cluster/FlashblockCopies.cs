using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Grains.Hosting;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Consensus.Cluster;

/// <summary>Gives flashblocks to their chunks' tallies, from which a silo pulls what it missed. Thread-safe.</summary>
/// <remarks>Nobody waits for it. A tally takes them only in order, so one call is under way at a time.</remarks>
internal sealed class FlashblockCopies(
    IChunkTallies tallies, PipelineOptions options, SiloTurns turns, DutyRunner duties, TimeProvider time)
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

        turns.StartInTurn(DutyKind.Notify, null, SendAsync);
    }

    private async Task SendAsync()
    {
        while (Take() is { } all)
        {
            foreach (Flashblock[] some in all.GroupBy(static one => (one.Payload.Slot, one.Payload.Chunk))
                .SelectMany(chunk => chunk.Chunk(tallies.MaxFlashblocks)))
            {
                (ulong slot, uint chunk) = (some[0].Payload.Slot, some[0].Payload.Chunk);
                ImmutableArray<Flashblock> flashblocks = [.. some];
                await duties.RunAsync(
                    DutyKind.Notify,
                    slot,
                    () => tallies.Add(slot, chunk, flashblocks)
                        .Within(options.FlashblockReplication, time, turns.Stopped));
            }

            await Task.Delay(Gathering, time, turns.Stopped);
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
