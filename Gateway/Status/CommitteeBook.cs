using System.Collections.Concurrent;
using Cloud.Protocol.Committees;
using Cloud.Replica.Node;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;

namespace Cloud.Gateway.Status;

/// <summary>The committees by epoch: as L1 drew them where the host follows L1, otherwise drawn from the validators of the genesis configuration. Safe for several threads.</summary>
internal sealed class CommitteeBook(ReplicaNode node, SettlementBook settlement)
{
    private const int MaxEpochs = 64;

    private readonly ConcurrentDictionary<ulong, Committee?> _drawn = new();

    /// <summary>The epoch of a slot.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>Its number.</returns>
    public ulong EpochOf(ulong slot) => node.Genesis.Committee.EpochOf(slot);

    /// <summary>The committee of an epoch.</summary>
    /// <param name="epoch">The epoch.</param>
    /// <returns>Null where it is not known.</returns>
    public Committee? Find(ulong epoch)
    {
        RollupState? state = settlement.L1?.View?.State;
        Committee? known = state?.Committees.GetValueOrDefault(epoch);
        bool isOpen = settlement.L1 is not null && (state is null || epoch >= EpochOf(state.Proven.Record.Slot));
        if (known is not null || isOpen || _drawn.TryGetValue(epoch, out known))
        {
            return known;
        }

        if (_drawn.Count >= MaxEpochs)
        {
            _drawn.Clear();
        }

        return _drawn[epoch] = settlement.L1 is { } l1 ? ReadProven(l1, epoch) : Draw(epoch);
    }

    /// <summary>The committee of a slot.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>Null where it is not known.</returns>
    public Committee? OfSlot(ulong slot) => Find(EpochOf(slot));

    /// <summary>Who proposes in a slot.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>Null where the committee is not known.</returns>
    public Address? ProposerAt(ulong slot) => OfSlot(slot)?.ProposerAt(slot);

    /// <summary>The watcher's state forgets a proven epoch. It had it when the epoch's first checkpoint came.</summary>
    private Committee? ReadProven(RollupL1 l1, ulong epoch) =>
        l1.FindFrom(epoch * (ulong)node.Genesis.Committee.SlotsPerEpoch) is { } posted
            ? l1.Watcher.Find(log => log.Restore(posted.Block.Number).State)?.Committees.GetValueOrDefault(epoch)
            : null;

    private Committee? Draw(ulong epoch) => !node.Genesis.Validators.IsEmpty && Committee.Draw(
        epoch,
        node.Genesis.Validators.AsSpan(),
        node.Genesis.Committee.CommitteeSize,
        CommitteeRules.Seed(epoch, node.Genesis.Randao)) is CommitteeResult.Formed formed ? formed.Committee : null;
}
