using Cloud.L1.Client;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Tests.Sending;

/// <summary>Keeps one lane in memory, and has nothing to send.</summary>
internal sealed class MemoryLaneOwner(LaneState lane) : ILaneOwner
{
    private LaneState _lane = lane;

    public LaneState LaneOf(Address key) => _lane;

    public Task<bool> StoreAsync(LaneDecision decision)
    {
        _lane = decision.State;
        return Task.FromResult(true);
    }

    public Task<L1Request?> RequestOfAsync(LaneItem item) => Task.FromResult<L1Request?>(null);

    public Inclusion? KnownInclusion(LaneItem item, Hash256 attempt) => null;

    public bool Accepts(L1Receipt receipt) => true;
}
