using System.Collections.Immutable;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;

namespace Cloud.Deployment.Governance;

/// <summary>The calls that govern one rollup (contracts/src/Governor.sol and GovernanceModule.sol).</summary>
/// <param name="Rollup">The rollup contract.</param>
/// <param name="Governor">Its governor.</param>
public sealed record GovernanceCalls(Address Rollup, Address Governor)
{
    private const int SelectorLength = 4;

    /// <summary>The treasury that the governor names; null for a rollup without one.</summary>
    public Address? Treasury { get; init; }

    /// <summary>The name under which the governor keeps a change.</summary>
    /// <param name="change">From <see cref="Encode"/>.</param>
    /// <param name="salt">Tells equal changes apart.</param>
    public static Hash256 IdOf(L1Call change, Hash256 salt) => Keccak256.Hash(Operation(change, salt).Encode());

    /// <summary>The call that the governor makes for a change.</summary>
    public L1Call Encode(GovernedChange change)
    {
        AbiTuple values = new();
        return change switch
        {
            GovernedChange.SetTerm c => ToRollup("setTerm", values.Add((ulong)c.Term).Add(c.Value)),
            GovernedChange.SetVerifier c => ToRollup("setVerifier", values.Add(c.Verifier)),
            GovernedChange.SetAdmitted c =>
                ToRollup("setAdmitted", values.Add(c.Account).Add(c.IsAdmitted ? 1UL : 0UL)),
            GovernedChange.SetStandby c => ToRollup("setStandby", values.Add(c.Verifier)),
            GovernedChange.SetCouncil c => ToRollup("setCouncil", values.Add(c.Council)),
            GovernedChange.SetSeats c => ToRollup("setSeats", values.Add(c.Payer).Add(c.Seats)),
            GovernedChange.Eject c => ToRollup("eject", values.Add(c.Validator)),
            GovernedChange.Together c =>
                new L1Call(Rollup, RollupCalls.Multicall([.. c.Changes.Select(one => Encode(one).Data)])),
            GovernedChange.SetGuardian c => ToRollup("setGuardian", values.Add(c.Guardian)),
            GovernedChange.SetFork c => ToRollup("setFork", values.Add(c.Fork.Id).Add(c.Fork.Time)),
            GovernedChange.Overrule c => ToRollup("overrule", values.Add(c.Verifier)),
            GovernedChange.UpgradeCore c => ToRollup("upgradeCore", values.Add(c.Code).AddBytes(c.FirstCall.Span)),
            GovernedChange.UpgradePortal c => ToRollup("upgradePortal", values.Add(c.Code).AddBytes(c.FirstCall.Span)),
            GovernedChange.SetOwner c => ToGovernor("setOwner", values.Add(c.Owner)),
            GovernedChange.SetPayee c => ToTreasury("setPayee", TreasuryCalls.Encode(c.Payee)),
            GovernedChange.RemovePayee c => ToTreasury("removePayee", values.Add(c.Account)),
            GovernedChange.SetRecipient c => ToTreasury("setRecipient", values.Add(c.Recipient)),
            GovernedChange.SetFeeTerms c => ToTreasury("setFeeTerms", TreasuryCalls.Encode(c.Terms)),
            GovernedChange.Other c => new L1Call(c.Target, c.Data),
            _ => throw new InvalidOperationException("A change of an unknown kind."),
        };
    }

    /// <summary>Reads a call of the governor. The rollup's <c>multicall</c> gives several changes.</summary>
    public ImmutableArray<GovernedChange> Decode(L1Call call)
    {
        ArgumentNullException.ThrowIfNull(call);
        if (!IsOnRollup(call, "multicall")
            || AbiArray.At(new Bytes(call.Data.Memory[SelectorLength..]), 0) is not { Count: > 0 } calls)
        {
            return [DecodeOne(call)];
        }

        // One level only: elements may overlap, so that nested lists could take exponential time.
        AbiReader reader = new(calls.Elements.Span);
        List<GovernedChange> changes = [];
        for (int i = 0; i < calls.Count; i++)
        {
            changes.Add(DecodeOne(new L1Call(Rollup, reader.Bytes())));
        }

        return [.. changes];
    }

    /// <summary>Schedules a change, by the owner.</summary>
    /// <param name="change">From <see cref="Encode"/>.</param>
    /// <param name="salt">Tells equal changes apart.</param>
    /// <param name="delay">Seconds, at least the governor's delay.</param>
    public L1Call Schedule(L1Call change, Hash256 salt, ulong delay) =>
        ToGovernor("schedule", Operation(change, salt).Add(delay));

    /// <summary>Executes a change whose delay is over, by anyone.</summary>
    public L1Call Execute(L1Call change, Hash256 salt) => ToGovernor("execute", Operation(change, salt));

    /// <summary>Cancels a change, by the owner.</summary>
    public L1Call Cancel(Hash256 id) => ToGovernor("cancel", new AbiTuple().Add(id));

    /// <summary>Pauses payouts, by the guardian.</summary>
    public L1Call Pause() => ToRollup("pause", new AbiTuple());

    /// <summary>Ends the pause, by the guardian.</summary>
    public L1Call Unpause() => ToRollup("unpause", new AbiTuple());

    /// <summary>Lowers the number of validators that the sender may still register.</summary>
    internal L1Call LimitSeats(ulong seats) => ToRollup("limitSeats", new AbiTuple().Add(seats));

    internal L1Call ToGovernor(string function, AbiTuple arguments) =>
        new(Governor, arguments.EncodeCall(ContractArtifact.Governor.Selector(function).Span));

    private static AbiTuple Operation(L1Call change, Hash256 salt)
    {
        ArgumentNullException.ThrowIfNull(change);
        return new AbiTuple().Add(change.To).Add(UInt256.Zero).AddBytes(change.Data.Span).Add(Hash256.Zero).Add(salt);
    }

    private L1Call ToRollup(string function, AbiTuple arguments) =>
        new(Rollup, arguments.EncodeCall(ContractArtifact.Rollup.Selector(function).Span));

    private L1Call ToTreasury(string function, AbiTuple arguments) => new(
        Treasury ?? throw new InvalidOperationException("The rollup has no treasury."),
        arguments.EncodeCall(TreasuryCalls.Artifact.Selector(function).Span));

    private bool IsOnRollup(L1Call call, string function) =>
        call.To == Rollup && call.Data.Span.StartsWith(ContractArtifact.Rollup.Selector(function).Span);

    private GovernedChange DecodeOne(L1Call call)
    {
        AbiReader reader = new(call.Data.Span[Math.Min(SelectorLength, call.Data.Length)..]);
        bool setsOwner =
            call.To == Governor && call.Data.Span.StartsWith(ContractArtifact.Governor.Selector("setOwner").Span);
        GovernedChange? change = setsOwner ? new GovernedChange.SetOwner(reader.Address())
            : Is("setTerm") && reader.UInt64() is var term && term <= (ulong)RollupTerm.StandbyDelay
                ? new GovernedChange.SetTerm((RollupTerm)term, reader.UInt256())
            : Is("setVerifier") ? new GovernedChange.SetVerifier(reader.Address())
            : Is("setAdmitted") ? new GovernedChange.SetAdmitted(reader.Address(), reader.Boolean())
            : Is("setStandby") ? new GovernedChange.SetStandby(reader.Address())
            : Is("setCouncil") ? new GovernedChange.SetCouncil(reader.Address())
            : Is("setSeats") ? new GovernedChange.SetSeats(reader.Address(), reader.UInt256())
            : Is("eject") ? new GovernedChange.Eject(reader.Address())
            : Is("setGuardian") ? new GovernedChange.SetGuardian(reader.Address())
            : Is("setFork") ? new GovernedChange.SetFork(new L2Fork(reader.Hash(), reader.UInt64()))
            : Is("overrule") ? new GovernedChange.Overrule(reader.Address())
            : Is("upgradeCore") ? new GovernedChange.UpgradeCore(reader.Address(), reader.Bytes())
            : Is("upgradePortal") ? new GovernedChange.UpgradePortal(reader.Address(), reader.Bytes())
            : IsOnTreasury("setPayee") ? new GovernedChange.SetPayee(TreasuryCalls.ReadPayee(ref reader))
            : IsOnTreasury("removePayee") ? new GovernedChange.RemovePayee(reader.Address())
            : IsOnTreasury("setRecipient") ? new GovernedChange.SetRecipient(reader.Address())
            : IsOnTreasury("setFeeTerms") ? new GovernedChange.SetFeeTerms(TreasuryCalls.ReadTerms(ref reader))
            : null;
        return change is null || reader.Failed ? new GovernedChange.Other(call.To, call.Data) : change;

        bool Is(string function) => IsOnRollup(call, function);

        bool IsOnTreasury(string function) =>
            call.To == Treasury && call.Data.Span.StartsWith(TreasuryCalls.Artifact.Selector(function).Span);
    }
}
