using System.Collections.Immutable;
using Cloud.Deployment.Fees;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;

namespace Cloud.Deployment.Governance;

/// <summary>One thing that a rollup's owner can change, after the delay.</summary>
public abstract record GovernedChange
{
    private GovernedChange()
    {
    }

    /// <summary>Whether it changes who can take what users have deposited.</summary>
    internal bool DecidesFunds => Parts().Any(static part => part
        is UpgradeCore or UpgradePortal or SetVerifier or SetStandby or SetCouncil or Overrule or Other
        or SetTerm { Term: RollupTerm.ChallengePeriod or RollupTerm.ShortChallengePeriod });

    /// <summary>What it does, in one sentence.</summary>
    public string Describe() => this switch
    {
        SetTerm c => $"The term {GovernanceText.NameOf(c.Term)} becomes {GovernanceText.ValueOf(c.Term, c.Value)}.",
        SetVerifier { Provers: { } set } c when set.IsAt(c.Verifier) =>
            $"A proof needs {set}, by the verifier {c.Verifier}.",
        SetVerifier c => $"The contract {c.Verifier} judges proofs; this release cannot vouch for its code.",
        SetStandby { Verifier.IsZero: true } => "No standby takes over from the provers any more.",
        SetStandby { Provers: { } set } c when set.IsAt(c.Verifier) =>
            $"When proofs stop, {set} can take over, by the verifier {c.Verifier}.",
        SetStandby c => $"When proofs stop, {c.Verifier} can judge them; this release cannot vouch for its code.",
        SetCouncil { Council.IsZero: true } => "There is no council any more.",
        SetCouncil c => $"{c.Council} becomes the council, which can replace all code at once under a veto or a stall.",
        SetSeats c => $"The validators that {c.Payer} may still register become {c.Seats}, without the allow-list.",
        Eject c => $"The validator {c.Validator} begins its exit, and keeps its stake.",
        Together c => string.Join(' ', c.Changes.Select(static change => change.Describe())),
        SetAdmitted { IsAdmitted: true } c => $"{c.Account} joins the allow-list for validators.",
        SetAdmitted c => $"{c.Account} leaves the allow-list for validators.",
        SetGuardian { Guardian.IsZero: true } => "Nobody can pause payouts any more.",
        SetGuardian c => $"{c.Guardian} becomes the guardian.",
        SetOwner { Owner.IsZero: true } => "The owner renounces: nobody can schedule a change again.",
        SetOwner c => $"{c.Owner} becomes the owner.",
        SetFork { Fork.Time: 0 } c => $"The fork {c.Fork.Name} is cancelled.",
        SetFork { Fork.Capacity: { } capacity } c => $"The L2 gets {capacity} at {GovernanceText.Time(c.Fork.Time)}.",
        SetFork c => $"The L2 switches to the rules of {c.Fork.Name} at {GovernanceText.Time(c.Fork.Time)}.",
        Overrule c => $"The verifier {c.Verifier} loses its veto, and the right to another.",
        UpgradeCore c => $"The rollup's code becomes that at {c.Code}{Then(c.FirstCall)}.",
        UpgradePortal c => $"The portal's code becomes that at {c.Code}{Then(c.FirstCall)}.",
        SetPayee { Payee: var payee } => $"The treasury refills {payee.Account} to {EtherAmount.Text(payee.Target)}, "
            + $"with at most {EtherAmount.Text(payee.DailyLimit)} a day.",
        RemovePayee c => $"The treasury no longer refills {c.Account}.",
        SetRecipient c => $"{c.Recipient} gets the treasury's surplus.",
        SetFeeTerms c => $"The base fee's floor becomes {GovernanceText.ValueOf(c.Terms)}.",
        Other c => $"The governor calls {c.Target} with data that this release cannot read.",
        _ => throw new InvalidOperationException("A change of an unknown kind."),
    };

    /// <summary>The changes that it is made of: itself, unless it is <see cref="Together"/>.</summary>
    internal ImmutableArray<GovernedChange> Parts() => this is Together all ? all.Changes : [this];

    private static string Then(Bytes firstCall) =>
        firstCall.IsEmpty ? ""
        : firstCall.Span.StartsWith(RollupAbi.GrowRingSelector.Span)
            ? ", and growRing fits the stored checkpoints to it"
        : ", and a call runs on it at once";

    /// <summary>Names the provers that take over when proofs stop.</summary>
    /// <param name="Verifier">Their contract; zero for no standby.</param>
    /// <param name="Provers">The provers that it names; null where that is not known.</param>
    public sealed record SetStandby(Address Verifier, ProverSet? Provers = null) : GovernedChange;

    /// <summary>Replaces the council; zero for nobody.</summary>
    public sealed record SetCouncil(Address Council) : GovernedChange;

    /// <summary>Lets a payer register so many more validators, and takes it off the allow-list.</summary>
    public sealed record SetSeats(Address Payer, UInt256 Seats) : GovernedChange;

    /// <summary>Begins a validator's exit.</summary>
    public sealed record Eject(Address Validator) : GovernedChange;

    /// <summary>Changes of the rollup contract that run in this order, all or none.</summary>
    public sealed record Together(ImmutableArray<GovernedChange> Changes) : GovernedChange;

    /// <summary>Changes a term.</summary>
    public sealed record SetTerm(RollupTerm Term, UInt256 Value) : GovernedChange;

    /// <summary>Replaces the contract that judges proofs, and with it the provers.</summary>
    /// <param name="Verifier">The contract.</param>
    /// <param name="Provers">The provers that it names; null where that is not known.</param>
    public sealed record SetVerifier(Address Verifier, ProverSet? Provers = null) : GovernedChange;

    /// <summary>Changes the allow-list of those who may register a validator.</summary>
    public sealed record SetAdmitted(Address Account, bool IsAdmitted) : GovernedChange;

    /// <summary>Replaces the guardian; zero for nobody.</summary>
    public sealed record SetGuardian(Address Guardian) : GovernedChange;

    /// <summary>Replaces the owner; zero renounces.</summary>
    public sealed record SetOwner(Address Owner) : GovernedChange;

    /// <summary>Schedules or moves a fork; the time zero cancels it.</summary>
    public sealed record SetFork(L2Fork Fork) : GovernedChange;

    /// <summary>Lifts a verifier's veto, and takes its right to another.</summary>
    public sealed record Overrule(Address Verifier) : GovernedChange;

    /// <summary>Replaces the core and its modules.</summary>
    public sealed record UpgradeCore(Address Code, Bytes FirstCall) : GovernedChange;

    /// <summary>Replaces the portal's code.</summary>
    public sealed record UpgradePortal(Address Code, Bytes FirstCall) : GovernedChange;

    /// <summary>A change of the treasury, which not every rollup has.</summary>
    public abstract record OfTreasury : GovernedChange
    {
        private protected OfTreasury()
        {
        }
    }

    /// <summary>Adds a key that the treasury refills, or changes its amounts.</summary>
    public sealed record SetPayee(TreasuryPayee Payee) : OfTreasury;

    /// <summary>Ends the refills of a key.</summary>
    public sealed record RemovePayee(Address Account) : OfTreasury;

    /// <summary>Names who gets the treasury's surplus.</summary>
    public sealed record SetRecipient(Address Recipient) : OfTreasury;

    /// <summary>Changes what honest proposers put into the base fee.</summary>
    public sealed record SetFeeTerms(FeeTerms Terms) : OfTreasury;

    /// <summary>Any other call of the governor.</summary>
    public sealed record Other(Address Target, Bytes Data) : GovernedChange;
}
