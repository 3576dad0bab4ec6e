using System.Collections.Immutable;
using Cloud.Protocol.Messages;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;

namespace Cloud.Simulation.Doubles;

/// <content>Mends, drops and roll-backs, and the provers' part in them.</content>
public sealed partial class SimulatedL1
{
    /// <summary>Slots after its posting at which the provers object to a wrong body.</summary>
    public const int ObjectionSlots = 8;

    // What the provers refuse to prove, and from when its committee's votes are sent. No reorganisation changes that.
    private readonly List<(CheckpointHeader Header, DateTimeOffset VotesAt)> _disputes = [];

    // These two keep what a reorganisation has taken back, because a node may still be reading the old blocks.
    private readonly HashSet<Hash256> _derivable = [];
    private readonly HashSet<ulong> _rolledBack = [];

    /// <summary>The number of the first checkpoint that has a wrong body and no mend; null for none.</summary>
    public ulong? FirstWrongBody =>
        State.Landed.Find(static landed => landed.Verdict == AttestationVerdict.Unreadable)?.Number;

    /// <summary>The slot of the newest checkpoint that can be derived from L1; null for none.</summary>
    public ulong? DerivableSlot => Derivable(State).LastOrDefault()?.Header.Slot;

    /// <summary>Whether no wrong body is on the chain or in the pool, and no checkpoint there is disputed.</summary>
    public bool IsSound => FirstWrongBody is null && !State.Landed.Exists(landed => IsDisputed(landed.Header))
        && !_pool.Exists(static pending => pending.Verdict == AttestationVerdict.Unreadable);

    /// <summary>The first checkpoint of each roll-back on the chain.</summary>
    public IEnumerable<CheckpointHeader> RolledBack => State.RolledBack.Values;

    /// <summary>How many wrong bodies the chain has mended.</summary>
    public int Mends => State.WrongBodies.Values.Count(static wrong => wrong.MendedAt is not null);

    /// <summary>How many drops the chain has.</summary>
    public int Drops => State.Drops;

    /// <summary>How often a locked checkpoint has taken the place of a called one.</summary>
    public int PassedCalls => State.PassedCalls;

    /// <summary>Whether a checkpoint that ends with a block could ever be derived from L1.</summary>
    /// <param name="block">The hash of an L2 block.</param>
    /// <returns>False while it or a checkpoint below it has bad attestations or a wrong body.</returns>
    public bool WasDerivable(Hash256 block) => _derivable.Contains(block);

    /// <summary>Whether a roll-back has ever begun at a slot.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>True also while a reorganisation has taken it back, because its votes are sent again.</returns>
    public bool WasRolledBack(ulong slot) => _rolledBack.Contains(slot);

    /// <summary>Posts a checkpoint's data again. That needs blobs, so a fee spike delays it.</summary>
    /// <param name="number">The checkpoint with the wrong body.</param>
    /// <param name="publication">The data.</param>
    public void Mend(ulong number, CheckpointPublication publication) =>
        SendRepair(new Pending(publication, AttestationVerdict.Valid) { Mends = number });

    /// <summary>Has a checkpoint removed with all later ones, if the provers object to it.</summary>
    /// <param name="number">The checkpoint.</param>
    /// <param name="rival">A locked checkpoint on the same parent.</param>
    public void Drop(ulong number, CheckpointHeader rival) =>
        SendRepair(new Pending(null, default) { Drop = (number, rival) });

    /// <summary>Lets the provers dispute an unproven checkpoint, and its committee vote to roll it back.</summary>
    /// <param name="number">The checkpoint.</param>
    /// <param name="votesAt">When the votes are sent. The contract takes them only after its window.</param>
    public void RollBack(ulong number, DateTimeOffset votesAt = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(number, State.Proven);
        _disputes.Add((State.Landed[(int)number - 1].Header, votesAt));
    }

    private static IEnumerable<RollupChange.CheckpointLanded> Derivable(Contract contract) =>
        contract.Landed.TakeWhile(static landed => landed.Verdict == AttestationVerdict.Valid);

    /// <summary>Rollup.sol, mend. Readers report a mend that fits as its checkpoint and all later ones again.</summary>
    private static Execution ExecuteMend(
        ulong number,
        CheckpointHeader header,
        DateTimeOffset at,
        ref Contract contract,
        ImmutableArray<RollupChange>.Builder changes)
    {
        if (At(contract, number) is not { } wrong)
        {
            return Execution.Never;
        }

        if (wrong.Header == header && wrong.Verdict == AttestationVerdict.Unreadable)
        {
            int index = (int)number - 1;
            contract = contract with
            {
                Landed = contract.Landed.SetItem(index, wrong with { Verdict = AttestationVerdict.Valid }),
                WrongBodies = contract.WrongBodies.SetItem(
                    header.Hash, contract.WrongBodies[header.Hash] with { MendedAt = at }),
            };
            changes.AddRange(contract.Landed.Skip(index));
        }

        return Execution.Done;
    }

    private void SendRepair(Pending repair)
    {
        if (!_pool.Exists(pending => (pending.Mends, pending.Drop) == (repair.Mends, repair.Drop))
            && _random.NextDouble() >= _options.Lost)
        {
            _pool.Add(repair);
        }
    }

    private bool IsDisputed(CheckpointHeader header) => _disputes.Exists(dispute => dispute.Header == header);

    /// <summary>Provers wait until a mend is final, or a reorganisation could leave a proof without data.</summary>
    private bool IsEndorsed(Contract contract, CheckpointHeader header) => !IsDisputed(header)
        && (contract.WrongBodies.GetValueOrDefault(header.Hash) is not { } wrong || wrong.MendedAt <= FinalTime);

    /// <summary>The provers object to a wrong body at which they have stopped. A later mend does not undo it.</summary>
    private Contract WithObjection(Contract contract, DateTimeOffset at) =>
        at >= ProversReturn
        && contract.Landed.Find(landed => landed.Verdict != AttestationVerdict.Valid || IsDisputed(landed.Header))
            is { Verdict: AttestationVerdict.Unreadable, Header.Hash: var hash }
        && contract.WrongBodies[hash] is var wrong && at >= wrong.PostedAt + (_timetable.Timing.Slot * ObjectionSlots)
            ? contract with { WrongBodies = contract.WrongBodies.SetItem(hash, wrong with { IsObjected = true }) }
            : contract;

    /// <summary>EvidenceModule.sol, drop.</summary>
    private Execution ExecuteDrop(
        ulong number,
        CheckpointHeader rival,
        ulong slot,
        ref Contract contract,
        ImmutableArray<RollupChange>.Builder changes)
    {
        if (number <= contract.Proven || At(contract, number)?.Header is not { } wrong
            || rival.Parent != wrong.Parent || rival.Slot < wrong.Slot || rival == wrong
            || rival.Slot > slot || rival.Slot < FirstOpenIn(slot) || contract.RolledBack.ContainsKey(rival.Slot)
            || contract.WrongBodies.GetValueOrDefault(wrong.Hash) is not { IsObjected: true })
        {
            return Execution.Never;
        }

        contract = contract with { Landed = contract.Landed.GetRange(0, (int)number - 1), Drops = contract.Drops + 1 };
        changes.Add(new RollupChange.CheckpointInvalidated(number, wrong.Hash));
        return Execution.Done;
    }

    /// <summary>EvidenceModule.sol, rollBack.</summary>
    private Contract RollBackDisputed(
        Contract contract, DateTimeOffset at, ImmutableArray<RollupChange>.Builder changes)
    {
        if (contract.Landed.Find(landed => at >= _timetable.InclusionEnd(landed.Header.Slot)
            && _disputes.Exists(dispute => dispute.Header == landed.Header && at >= dispute.VotesAt))
            is not var (number, first, _))
        {
            return contract;
        }

        _rolledBack.Add(first.Slot);
        changes.Add(new RollupChange.CheckpointInvalidated(number, first.Hash) { RolledBackSlot = first.Slot });
        return contract with
        {
            Landed = contract.Landed.GetRange(0, (int)number - 1),
            RolledBack = contract.RolledBack.Add(first.Slot, first),
        };
    }

    private sealed record WrongBody(DateTimeOffset PostedAt, DateTimeOffset? MendedAt = null, bool IsObjected = false);
}
