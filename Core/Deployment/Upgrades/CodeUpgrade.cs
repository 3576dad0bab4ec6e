using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.Silo.Rollups;
using static Cloud.Deployment.Governance.GovernanceText;

namespace Cloud.Deployment.Upgrades;

/// <summary>The step of a running rollup to this release's code: the contracts to create, and one change.</summary>
/// <remarks>The same rollup and wishes give the same addresses, so a run can be repeated, also by a user.</remarks>
/// <param name="running">The rollup's code.</param>
/// <param name="state">Its governance.</param>
/// <param name="details">Its provers and vetoes.</param>
/// <param name="wishes">What else changes.</param>
internal sealed class CodeUpgrade(
    RunningCode running, GovernanceState state, GovernanceDetails details, UpgradeWishes wishes)
{
    private const ulong LargestRing = 1UL << 31;

    /// <summary>All checkpoints move to a larger ring in one transaction, for 25,000 gas or more each.</summary>
    private const ulong MostMoved = 500;

    private RollupParameters Former => running.Parameters;

    private bool IsPublic => !RollupPlan.IsDevelopmentChain(running.Contracts.L1ChainId);

    private ulong Epoch => (ulong)Former.EpochSlots * Former.SlotDuration;

    private uint Window => wishes.ProofWindow ?? Math.Max(
        Former.ProofWindow,
        IsPublic && !wishes.KeepsRing ? (uint)Math.Ceiling(PublicPeriods.Present.ProofWindow.TotalSeconds / Epoch) : 0);

    private bool GrowsRing => Parameters.RingSize != Former.RingSize;

    /// <summary>The provers; null for a verifier of another kind.</summary>
    private ProverSet? Provers => details.Provers;

    /// <summary>Whether the owner gives up the overruling of vetoes, which the standby then has to decide.</summary>
    private bool EndsOverruling => !state.Contract.JudgesVetoes;

    private ProverSet? Standby => wishes.Standby ?? details.StandbyProvers;

    /// <summary>What the new code holds.</summary>
    internal RollupParameters Parameters
    {
        get
        {
            RollupParameters next = Former with
            {
                ChainId = wishes.ChainId,
                ProofWindow = Window,
                RingSize = Math.Max(Former.RingSize, RollupParameters.MinRingSize(Former.EpochSlots, Window)),
                ExitDelay = Math.Max(
                    Former.ExitDelay,
                    RollupParameters.MinExitDelay(Former.SlotDuration, Former.EpochSlots, Former.CommitteeLag, Window)),
                CloseDelay = Math.Max(Former.CloseDelay, (Window + 1UL) * Epoch),
            };
            next = !IsPublic ? next : next with
            {
                CloseDelay = Math.Max(next.SafeCloseDelay, AtLeast(next.CloseDelay, PublicPeriods.Present.CloseDelay)),
                AbsenceWindow = AtLeast(next.AbsenceWindow, PublicPeriods.Present.AbsenceWindow),
                L1BlockTime = PublicPeriods.L1BlockTime,
            };
            return next with
            {
                StandbyDelay = wishes.StandbyDelay
                    ?? (Former.StandbyDelay != 0 ? Former.StandbyDelay : PublicPeriods.StandbyDelayOf(next, IsPublic)),
            };
        }
    }

    /// <summary>Finds what the contracts would refuse.</summary>
    /// <returns>Cause and remedy; null for nothing.</returns>
    internal (string Cause, string Remedy)? Check()
    {
        RollupParameters next = Parameters;
        bool usesDelay = wishes.Standby is not null || wishes.StandbyDelay is not null;
        return !running.IsOf(wishes.ChainId)
                ? ($"{wishes.ChainId} is not the chain id of this rollup", "correct --chain-id")
            : Window < Former.ProofWindow
                ? ($"the proof window has {Former.ProofWindow} epochs, and can only grow", "give no fewer")
            : Former.EpochSlots * (Window + 2UL) >= LargestRing
                ? ($"no ring of checkpoints holds a proof window of {Window} epochs", "give fewer")
            : GrowsRing && wishes.KeepsRing
                ? ($"a proof window of {Window} epochs needs a larger ring of checkpoints", "leave that to the owner")
            : GrowsRing && running.Unproven > MostMoved
                ? ($"{running.Unproven} unproven checkpoints are too many to move to a larger ring", "prove them first")
            : EndsOverruling && !wishes.KeepsRing && details.Vetoes is [var veto, ..]
                ? ($"the prover {veto.Verifier} has vetoed a proof, and no upgrade runs under a veto",
                    "have the veto lifted or overruled first")
            : EndsOverruling && IsPublic && Standby?.SecondCount is not > 0
                ? ("the rollup has no standby of both implementations, which the new code needs to decide a veto",
                    "the owner names one with --standby-provers and --standby-second-prover")
            : EndsOverruling && Standby?.Provers
                .FirstOrDefault(key => Provers?.Provers.Contains(key) == true) is { IsZero: false } shared
                ? ($"the standby shares the key {shared} with the provers", "name another one with --standby-provers")
            : !state.Contract.HasRemedies && Provers is null
                ? ($"the verifier {Former.Verifier} lists no provers, and the new code needs a new verifier",
                    "schedule the provers first")
            : !state.Contract.HasRemedies && running.AwaitsValidators
                ? ($"the rollup waits for its first {Former.MinCommittee} validators, and the new code would start "
                    + "it with fewer", "register them first")
            : usesDelay && !next.HasValidStandbyDelay
                ? ($"the standby delay is {Period(next.StandbyDelay)}",
                    $"give more than proving takes, {Period(next.ProvingTime)}, and less than the proof window, "
                        + Period(next.ProofTime))
            : null;
    }

    /// <summary>What is allowed, but the owner should know.</summary>
    internal IEnumerable<string> Risks()
    {
        // The new code holds these periods, so the change's own description cannot show them.
        (string Name, ulong From, ulong To)[] periods =
        [
            ("the proof window", Former.ProofWindow * Epoch, Window * Epoch),
            ("the close delay", Former.CloseDelay, Parameters.CloseDelay),
            ("the absence window", Former.AbsenceWindow, Parameters.AbsenceWindow),
            ("the exit delay of validators", Former.ExitDelay, Parameters.ExitDelay),
        ];
        foreach ((string name, ulong from, ulong to) in periods.Where(static period => period.To != period.From))
        {
            yield return $"{name} grows from {Period(from)} to {Period(to)}";
        }

        if (!state.Contract.HasRemedies)
        {
            yield return "accounts on the allow-list can still pay for any number of validators; after the upgrade, "
                + "limit each with cloud govern schedule seats";
        }

        if (GrowsRing)
        {
            yield return "the ring of checkpoints grows, so a publication fund pays no reward for earlier checkpoints "
                + "afterwards; claim those before the execution";
        }

        if (!state.Contract.JudgesVetoes && Provers?.SecondCount is not > 0)
        {
            yield return "without second provers, every withdrawal waits for the whole challenge period";
        }

        ulong toReact = ReactionTime.Of(ContractVersions.Newest, state.Delay, state.ExitTime, state.MaxPause);
        if (IsPublic && toReact < ReactionTime.Wanted)
        {
            yield return $"users have only {ReactionTime.InDays(toReact)} to react to later changes, because the "
                + "governance delay is fixed";
        }
    }

    /// <summary>The code to create, in order, and the change. The change names the verifiers that it needs.</summary>
    internal (ImmutableArray<FixedCreation> Code, GovernedChange.Together Change) Plan()
    {
        RollupParameters next = Parameters;
        RollupContracts contracts = running.Contracts;
        List<FixedCreation> code = [];
        foreach (RollupPart part in RunningCode.Replaced)
        {
            code.Add(new FixedCreation($"the new {part}", contracts.Creation(part, next).Data));
            contracts = contracts with { Addresses = contracts.Addresses.SetItem(part, code[^1].Address) };
        }

        // From older code the call also records the ring's size, so that it cannot run again with another one.
        Bytes grow = GrowsRing || !state.Contract.HasRemedies ? RollupAbi.GrowRing(Former.RingSize) : default;
        GovernedChange?[] changes =
        [
            new GovernedChange.UpgradeCore(contracts.Addresses[RollupPart.Core], grow),

            // After the core, of which it asks more than older code answers.
            new GovernedChange.UpgradePortal(contracts.Addresses[RollupPart.PortalCode], default),

            // An older verifier cannot say whether provers block a proof.
            state.Contract.HasRemedies ? null : new GovernedChange.SetVerifier(Provers!.Verifier, Provers),
            next.AbsenceWindow == Former.AbsenceWindow
                ? null
                : new GovernedChange.SetTerm(RollupTerm.AbsenceWindow, next.AbsenceWindow),
            next.StandbyDelay == Former.StandbyDelay
                ? null
                : new GovernedChange.SetTerm(RollupTerm.StandbyDelay, next.StandbyDelay),
            wishes.Standby is { } standby ? new GovernedChange.SetStandby(standby.Verifier, standby) : null,
            wishes.Council is { } council ? new GovernedChange.SetCouncil(council) : null,
        ];
        return ([.. code], new GovernedChange.Together([.. changes.OfType<GovernedChange>()]));
    }

    private static ulong AtLeast(ulong seconds, TimeSpan least) => Math.Max(seconds, (ulong)least.TotalSeconds);
}
