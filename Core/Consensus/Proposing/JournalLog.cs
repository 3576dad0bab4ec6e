using Cloud.Consensus.Ports;
using Cloud.Consensus.Signing;
using Cloud.Protocol.Flashblocks;
using Cloud.Replica.Node;

namespace Cloud.Consensus.Proposing;

/// <summary>The replica's journal as the log of a process that runs alone.</summary>
/// <remarks>
/// Appending is the replica's own step: it refuses a second flashblock at a position, and journals the first before
/// its signature leaves the process.
/// </remarks>
internal sealed class JournalLog(ILocal<IBuildingReplica> replica, Address key, ulong slot) : IFlashblockLog
{
    private static readonly Task<LedgerOutcome.Refused?> LeftToReplica = Task.FromResult<LedgerOutcome.Refused?>(null);

    public Task<bool> IsThereAsync() => replica.Node.HasTermAsync(slot, key);

    public async Task<IReadOnlyList<FlashblockPayload>?> TakeOverAsync() => await IsThereAsync() ? [] : null;

    public async Task<bool> BeginAsync()
    {
        await replica.Node.BeginTermAsync(slot, key);
        return true;
    }

    public Task<LedgerOutcome.Refused?> AppendAsync(FlashblockPayload payload) => LeftToReplica;

    public Task EndAsync() => Task.CompletedTask;
}
