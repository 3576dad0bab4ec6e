using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;

namespace Cloud.Deployment.Governance;

/// <summary>The calls that govern one rollup (contracts/src/Governor.sol and GovernanceModule.sol).</summary>
/// <param name="Rollup">The rollup contract.</param>
/// <param name="Governor">Its governor.</param>
public sealed record GovernanceCalls(Address Rollup, Address Governor)
{
    /// <summary>The treasury that the governor names; null for a rollup without one.</summary>
    public Address? Treasury { get; init; }

    /// <summary>The name under which the governor keeps a change.</summary>
    /// <param name="change">From <see cref="Encode"/>.</param>
    /// <param name="salt">Tells equal changes apart.</param>
    public static Hash256 IdOf(L1Call change, Hash256 salt)
    {
        ArgumentNullException.ThrowIfNull(change);
        return Keccak256.Hash(
            new AbiTuple().Add(change.To).Add(UInt256.Zero).AddBytes(change.Data.Span)
                .Add(Hash256.Zero).Add(salt).Encode());
    }

    /// <summary>The call that the governor makes for a change.</summary>
    public L1Call Encode(GovernedChange change) => change switch
    {
        GovernedChange.SetTerm c => new(Rollup, RollupAbi.SetTerm((ulong)c.Term, c.Value)),
        GovernedChange.SetVerifier c => new(Rollup, RollupAbi.SetVerifier(c.Verifier)),
        GovernedChange.SetAdmitted c => new(Rollup, RollupAbi.SetAdmitted(c.Account, c.IsAdmitted)),
        GovernedChange.SetStandby c => new(Rollup, RollupAbi.SetStandby(c.Verifier)),
        GovernedChange.SetCouncil c => new(Rollup, RollupAbi.SetCouncil(c.Council)),
        GovernedChange.SetSeats c => new(Rollup, RollupAbi.SetSeats(c.Payer, c.Seats)),
        GovernedChange.Eject c => new(Rollup, RollupAbi.Eject(c.Validator)),
        GovernedChange.Together c => new(Rollup, RollupAbi.Multicall(c.Changes.Select(one => Encode(one).Data))),
        GovernedChange.SetGuardian c => new(Rollup, RollupAbi.SetGuardian(c.Guardian)),
        GovernedChange.SetFork c => new(Rollup, RollupAbi.SetFork(c.Fork.Id, c.Fork.Time)),
        GovernedChange.Overrule c => new(
            Rollup, ContractVersions.All.Select(one => one.Overrule(c.Verifier)).OfType<Bytes>().First()),
        GovernedChange.UpgradeCore c => new(Rollup, RollupAbi.UpgradeCore(c.Code, c.FirstCall)),
        GovernedChange.UpgradePortal c => new(Rollup, RollupAbi.UpgradePortal(c.Code, c.FirstCall)),
        GovernedChange.SetOwner c => new(Governor, GovernorAbi.SetOwner(c.Owner)),
        GovernedChange.SetPayee c => ToTreasury(TreasuryAbi.SetPayee(TreasuryCalls.ToAbi(c.Payee))),
        GovernedChange.RemovePayee c => ToTreasury(TreasuryAbi.RemovePayee(c.Account)),
        GovernedChange.SetRecipient c => ToTreasury(TreasuryAbi.SetRecipient(c.Recipient)),
        GovernedChange.SetFeeTerms c => ToTreasury(TreasuryAbi.SetFeeTerms(TreasuryCalls.ToAbi(c.Terms))),
        GovernedChange.Other c => new(c.Target, c.Data),
        _ => throw new InvalidOperationException("A change of an unknown kind."),
    };

    /// <summary>Reads a call of the governor. The rollup's <c>multicall</c> gives several changes.</summary>
    public ImmutableArray<GovernedChange> Decode(L1Call call)
    {
        ArgumentNullException.ThrowIfNull(call);

        // One level only: elements may overlap, so that nested lists could take exponential time.
        return call.To == Rollup && RollupAbi.ReadMulticall(call.Data) is { IsEmpty: false } calls
            ? [.. calls.Select(data => DecodeOne(new L1Call(Rollup, data)))]
            : [DecodeOne(call)];
    }

    /// <summary>Schedules a change, by the owner.</summary>
    /// <param name="change">From <see cref="Encode"/>.</param>
    /// <param name="salt">Tells equal changes apart.</param>
    /// <param name="delay">Seconds, at least the governor's delay.</param>
    public L1Call Schedule(L1Call change, Hash256 salt, ulong delay)
    {
        ArgumentNullException.ThrowIfNull(change);
        return new(
            Governor, GovernorAbi.Schedule(change.To, value: 0UL, change.Data, predecessor: default, salt, delay));
    }

    /// <summary>Executes a change whose delay is over, by anyone.</summary>
    public L1Call Execute(L1Call change, Hash256 salt)
    {
        ArgumentNullException.ThrowIfNull(change);
        return new(Governor, GovernorAbi.Execute(change.To, value: 0UL, change.Data, predecessor: default, salt));
    }

    /// <summary>Cancels a change, by the owner.</summary>
    public L1Call Cancel(Hash256 id) => new(Governor, GovernorAbi.Cancel(id));

    /// <summary>Pauses payouts, by the guardian.</summary>
    public L1Call Pause() => new(Rollup, RollupAbi.Pause);

    /// <summary>Ends the pause, by the guardian.</summary>
    public L1Call Unpause() => new(Rollup, RollupAbi.Unpause);

    /// <summary>Lowers the number of validators that the sender may still register.</summary>
    internal L1Call LimitSeats(ulong seats) => new(Rollup, RollupAbi.LimitSeats(seats));

    private static GovernedChange? OfRollup(Bytes data) => data switch
    {
        _ when RollupAbi.ReadSetTerm(data) is (<= (ulong)RollupTerm.StandbyDelay and var term, var value) =>
            new GovernedChange.SetTerm((RollupTerm)term, value),
        _ when RollupAbi.ReadSetVerifier(data) is { } verifier => new GovernedChange.SetVerifier(verifier),
        _ when RollupAbi.ReadSetAdmitted(data) is var (account, isAdmitted) =>
            new GovernedChange.SetAdmitted(account, isAdmitted),
        _ when RollupAbi.ReadSetStandby(data) is { } standby => new GovernedChange.SetStandby(standby),
        _ when RollupAbi.ReadSetCouncil(data) is { } council => new GovernedChange.SetCouncil(council),
        _ when RollupAbi.ReadSetSeats(data) is var (payer, seats) => new GovernedChange.SetSeats(payer, seats),
        _ when RollupAbi.ReadEject(data) is { } validator => new GovernedChange.Eject(validator),
        _ when RollupAbi.ReadSetGuardian(data) is { } guardian => new GovernedChange.SetGuardian(guardian),
        _ when RollupAbi.ReadSetFork(data) is var (id, time) => new GovernedChange.SetFork(new L2Fork(id, time)),
        _ when ContractVersions.All.Select(one => one.ReadOverrule(data)).OfType<Address>().ToArray()
            is [var vetoer, ..] => new GovernedChange.Overrule(vetoer),
        _ when RollupAbi.ReadUpgradeCore(data) is var (code, call) => new GovernedChange.UpgradeCore(code, call),
        _ when RollupAbi.ReadUpgradePortal(data) is var (code, call) => new GovernedChange.UpgradePortal(code, call),
        _ => null,
    };

    private static GovernedChange? OfTreasury(Bytes data) => data switch
    {
        _ when TreasuryAbi.ReadSetPayee(data) is { } payee => new GovernedChange.SetPayee(TreasuryCalls.FromAbi(payee)),
        _ when TreasuryAbi.ReadRemovePayee(data) is { } account => new GovernedChange.RemovePayee(account),
        _ when TreasuryAbi.ReadSetRecipient(data) is { } recipient => new GovernedChange.SetRecipient(recipient),
        _ when TreasuryAbi.ReadSetFeeTerms(data) is { } terms =>
            new GovernedChange.SetFeeTerms(TreasuryCalls.FromAbi(terms)),
        _ => null,
    };

    private L1Call ToTreasury(Bytes data) =>
        new(Treasury ?? throw new InvalidOperationException("The rollup has no treasury."), data);

    private GovernedChange DecodeOne(L1Call call) => call.To switch
    {
        var to when to == Governor && GovernorAbi.ReadSetOwner(call.Data) is { } owner =>
            new GovernedChange.SetOwner(owner),
        var to when to == Rollup && OfRollup(call.Data) is { } change => change,
        var to when to == Treasury && OfTreasury(call.Data) is { } change => change,
        _ => new GovernedChange.Other(call.To, call.Data),
    };
}
