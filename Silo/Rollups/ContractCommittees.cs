using Cloud.Consensus.Ports;
using Cloud.Protocol.Committees;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;

namespace Cloud.Silo.Rollups;

/// <summary>The committees that the rollup contract has drawn in settled L1 blocks.</summary>
/// <remarks>A draw depends on its block, so a reorganisation changes it, and callers keep the first answer.</remarks>
/// <param name="depth">The blocks on top of a draw after which it counts, unless it is final before.</param>
internal sealed class ContractCommittees(ulong depth) : ICommitteeSource
{
    private volatile RollupL1? _l1;

    private RollupState? State => _l1?.View?.SettledState(depth);

    public ValueTask<Committee?> GetAsync(ulong epoch, CancellationToken cancellationToken = default) =>
        new(State?.Committees.GetValueOrDefault(epoch));

    public ValueTask<ulong> CountSkippedAsync(ulong epoch, CancellationToken cancellationToken = default) =>
        new(State?.CountSkipped(epoch) ?? 0);

    /// <summary>Names L1, which itself needs grains that need committees.</summary>
    internal void Connect(RollupL1 l1) => _l1 = l1;
}
