using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Slashing;

/// <summary>Makes the calls about a locked checkpoint that does not reach L1.</summary>
internal abstract class WithholdingCalls(RollupClock clock)
{
    protected RollupClock Clock => clock;

    /// <summary>Keeps other checkpoints out of a called one's place; null where a call reserves none.</summary>
    internal abstract CallRule? Rule { get; }

    internal static WithholdingCalls Of(IRollupContract contract, RollupClock clock) => contract is IOwnCalls own
        ? own.CallsOn(clock)
        : new ReservingCalls(clock, new CallRule(clock) { YieldsToRivals = true });

    /// <summary>Whether honest proposers lose stake unless somebody posts the called checkpoint now.</summary>
    internal abstract bool IsStakeAtRisk(WatcherView view);

    /// <summary>The state in which a call's debtors are found: the present one, or that after its slot.</summary>
    internal abstract RollupState ChooseState(RollupState now, RollupState? whenPassed);

    /// <summary>Whether a call is of use to an installation with these validators.</summary>
    internal abstract bool Serves(IReadOnlyCollection<Address> own, RollupState state);

    /// <summary>Whether the contract takes a call with this lock, given the calls that it has.</summary>
    internal abstract bool MayCall(RollupState state, LockCertificate locked);

    /// <summary>Calls for the child of L1's tip; null if L1 lacks its committee or the messages it consumes.</summary>
    internal Bytes? CallFor(RollupState state, LockCertificate locked) =>
        state.Committees.TryGetValue(clock.EpochOf(locked.Checkpoint.Slot), out Committee? committee)
        && state.Inbox.CountAt(locked.Checkpoint.InHash) is { } deposits
            ? Encode(state.Pending.Record.BlobsHash, deposits, locked, committee)
            : default(Bytes?);

    /// <summary>The proposers that have yet to pay for a called checkpoint, each with the call that slashes.</summary>
    /// <param name="state">The contract.</param>
    /// <param name="current">L1's slot.</param>
    /// <param name="called">The lock of the called checkpoint, which can have the evidence.</param>
    internal IEnumerable<(CalledCheckpoint Call, Address Proposer, Bytes Evidence)> FindDebtors(
        RollupState state, ulong current, LockCertificate? called) =>
        FindLiable(state, current, called).Where(static debtor => !debtor.Call.Paid.Contains(debtor.Proposer));

    protected abstract Bytes Encode(Hash256 parentBlobs, ulong deposits, LockCertificate locked, Committee voters);

    protected abstract IEnumerable<(CalledCheckpoint Call, Address Proposer, Bytes Evidence)> FindLiable(
        RollupState state, ulong current, LockCertificate? called);
}
