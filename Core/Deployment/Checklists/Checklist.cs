using System.Collections.Immutable;
using Cloud.Deployment.Plans;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Governance;
using Cloud.Settlement.L1;
using Cloud.Silo.Rollups;
using static System.FormattableString;

namespace Cloud.Deployment.Checklists;

/// <summary>What a rollup needs before it holds real money, the same for a plan and for one that runs.</summary>
/// <param name="l1">L1.</param>
/// <param name="endpoints">The node's L1 endpoints.</param>
/// <param name="hasArchive">Whether the node keeps blobs outside its data folder; null without a node.</param>
internal sealed class Checklist(IL1Client l1, IEnumerable<Uri> endpoints, bool? hasArchive)
{
    private static readonly ChecklistItem UnlimitedPayer = new(
        "payer",
        false,
        "the payer of the deployment can register or exit enough validators to stop the chain; replace its "
            + "validators by ones with another --withdrawer, then run cloud govern limit-seats with its key");

    private static readonly ChecklistItem AnyPayer =
        new("payer", false, "registration is open, so anybody with enough stake can stop the chain");

    /// <summary>The risks of a plan that no item names, for whoever shows both.</summary>
    internal static IEnumerable<string> OtherRisksOf(RollupPlan plan) =>
        plan.Risks().Except([ProverRisks.NoSpare, ProverRisks.OneImplementation, ProverRisks.NoSpareSecond]);

    /// <summary>Judges a plan.</summary>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal async Task<ImmutableArray<ChecklistItem>> OfAsync(RollupPlan plan, CancellationToken token)
    {
        RollupSafeguards guards = plan.Safeguards;
        return
        [
            .. Provers(guards.ProversWith(default)),
            await OwnerAsync(guards.IsRenounced ? default(Address) : plan.Owner, token).ConfigureAwait(false),
            .. Roles(guards.Guardian ?? default, guards.Council ?? default),
            .. Operation(new SeatShare(plan.CommitteeSize, plan.CommitteeSize)),
            guards.OpenRegistration ? AnyPayer : UnlimitedPayer,
        ];
    }

    /// <summary>Judges a rollup as L1 has it now; null for contract versions 1 and 2, which have no roles.</summary>
    /// <exception cref="IOException">L1 does not answer.</exception>
    internal async Task<ImmutableArray<ChecklistItem>?> OfAsync(
        Address rollup, IReadOnlyCollection<Address> ownValidators, CancellationToken token)
    {
        GovernanceReader reader = new(l1, rollup);
        if ((await reader.ReadAsync(token).ConfigureAwait(false)).OrThrow() is not { } state)
        {
            return null;
        }

        GovernanceDetails details = (await reader.ReadDetailsAsync(state.Block, token).ConfigureAwait(false)).OrThrow();
        ProverSet? set = details.Provers;
        return
        [
            .. set is null ? [new("provers", null, "this release does not know the verifier's kind")] : Provers(set),
            await OwnerAsync(state.Owner, token).ConfigureAwait(false),
            .. Roles(state.Guardian, state.Council),
            .. Operation(
                (await SeatShare.ReadAsync(l1, rollup, ownValidators, [], token).ConfigureAwait(false)).OrThrow()),
            await PayerAsync(state, !details.Terms[RollupTerm.OpenRegistration].IsZero, token).ConfigureAwait(false),
        ];
    }

    private static ChecklistItem[] Provers(ProverSet set)
    {
        string first = Invariant($"a proof needs {set.FirstThreshold} of {set.First.Length} provers");
        string second = Invariant($"a proof needs {set.SecondThreshold} of {set.SecondCount} second provers");
        return
        [
            Item(
                "provers",
                set.Threshold > 1 && set.First.Length > set.FirstThreshold,
                $"{first}, which must run on different machines",
                $"{first}, so one key can forge or stop it; name three on different machines, with a threshold of two"),
            Item(
                "second-group",
                set.SecondCount > set.SecondThreshold,
                $"{second}, which must run preconf-prover",
                set.SecondCount == 0 ? ProverRisks.OneImplementation : ProverRisks.NoSpareSecond),
        ];
    }

    private static ChecklistItem[] Roles(Address guardian, Address council) =>
    [
        Item("guardian", !guardian.IsZero, $"{guardian} can pause payouts", "no guardian can pause payouts"),
        Item(
            "council",
            !council.IsZero,
            $"{council} can mend a stalled or vetoed chain at once, and take all funds then",
            "nobody can mend a stalled or vetoed chain at once; decide on a council"),
    ];

    private static ChecklistItem Item(string name, bool? isMet, string met, string open) =>
        new(name, isMet, isMet == true ? met : open);

    private ChecklistItem[] Operation(SeatShare seats) =>
    [
        Item(
            "archive",
            hasArchive,
            "blobs are kept outside the data folder",
            "L1 prunes blobs after 18 days; start the node with --blobs on storage that outlives the machine"),
        Item(
            "l1-endpoints",
            endpoints.DistinctBy(static url => url.Authority).Count() > 1,
            "L1 has several endpoints",
            "one L1 endpoint can stop or mislead the node; give --l1 two of different providers"),
        new("seats", seats.IsTolerated, seats.ToString()),
    ];

    private async Task<ChecklistItem> PayerAsync(GovernanceState state, bool isOpen, CancellationToken token)
    {
        PinnedViews views = new(l1, state.Calls.Rollup, BlockTag.Of(state.Block), token);
        (Address payer, bool isAdmitted, UInt256 seats) = state.Rules.HasRemedies
            ? Read(views.Result(await views.CallAsync(RollupCalls.Query("registrar")).ConfigureAwait(false)).OrThrow())
            : default;
        if (isOpen || payer.IsZero)
        {
            return isOpen ? AnyPayer : new("payer", null, "L1 names no payer of version 3, or after an upgrade");
        }

        if (isAdmitted
            || !(await SeatShare.ReadOfPayerAsync(l1, state.Calls.Rollup, payer, seats, token).ConfigureAwait(false))
                .OrThrow().IsTolerated)
        {
            return UnlimitedPayer;
        }

        // L1 does not list the validators that wait to join.
        return views.Result(await views.NumberAsync("pendingChanges").ConfigureAwait(false)).OrThrow() == 0
            ? new("payer", true, $"the payer {payer} can register {seats} more validators")
            : new("payer", null, "validators are joining or leaving; check again in the next epoch");

        static (Address, bool, UInt256) Read(Bytes answer)
        {
            AbiReader reader = new(answer.Span);
            return (reader.Address(), reader.UInt64() != 0, reader.UInt256());
        }
    }

    /// <summary>An owner of null is the payer, and zero is nobody.</summary>
    private async Task<ChecklistItem> OwnerAsync(Address? owner, CancellationToken token) => owner is { IsZero: true }
        ? new("owner", true, "nobody can change the rollup")
        : Item(
            "owner",
            owner is { } named && !GuardingParties.IsKey(
                (await l1.GetCodeAsync(named, BlockTag.Latest, token).ConfigureAwait(false)).OrThrow()),
            $"the owner {owner} is a contract",
            "one key can schedule any change; make a multisig the owner");
}
