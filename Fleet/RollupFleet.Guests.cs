using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Webhooks;
using Cloud.L1.Bindings;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.Settlement.Joining;
using Cloud.Silo.Rollups;

namespace Cloud.Fleet;

/// <summary>Customers' followers and members of other operators' rollups.</summary>
internal sealed partial class RollupFleet
{
    private const int MaxPeers = 8;

    /// <summary>A guest begins and ends as a follower, which has no cluster, and its order is a local file.</summary>
    private static readonly FleetChange.Refused NoGuestsInCluster = new(
        "This host has shared storage, and a node of another operator's rollup keeps its state in one process.",
        "Use a second host with Silo:GrainStorage Local, a lasting disk and its own PRECONF_L1_KEY.");

    /// <summary>Checks a request, and starts a follower. A validator is paid for once that has caught up.</summary>
    internal async Task<FleetChange> AddGuestAsync(
        string name, GuestRequest request, bool joins, CancellationToken token)
    {
        if (FindBrought(name, request.Mark) is { } earlier)
        {
            return earlier;
        }

        RequestFields fields = request.Check(name);
        Address? meant = fields.Account("rollup", request.Rollup ?? (joins ? "" : null));
        Address? withdrawer = fields.Account("withdrawer", request.Withdrawer ?? (joins ? "" : null));
        Address? feeRecipient = fields.Account("feeRecipient", request.FeeRecipient) ?? withdrawer;
        fields.Rule(
            joins || request is { Withdrawer: null, FeeRecipient: null, BudgetEther: null },
            "body",
            "A follower has no withdrawer, feeRecipient or budgetEther. Use join for a validator.");
        fields.Rule(request.Peers?.Count is > 0 and <= MaxPeers, "peers", $"peers is a list of 1 to {MaxPeers} URLs.");
        TimeSpan? rest = fields.DurationFromZero("longestRest", request.LongestRest);
        fields.Rule(rest is null || rest <= TimeSpan.FromDays(1), "longestRest", "longestRest is from 0 to a day.");
        List<Uri> peers = [];
        foreach (string? text in fields.Fault is null ? request.Peers! : [])
        {
            peers.Add((await ReadUrlAsync(fields, "peers", text, token).ConfigureAwait(false))!);
        }

        if (fields.Fault is not null || IsClustered)
        {
            return (FleetChange?)fields.Fault ?? NoGuestsInCluster;
        }

        // Outside the turn, so that a slow peer holds up no other customer.
        Adoption adoption = await FetchAsync(peers, meant, joins, token).ConfigureAwait(false);
        return adoption is Adoption.Refused refused
            ? new FleetChange.Refused(refused.What, refused.Remedy)
            : await ChangeAsync(StoreAsync, token).ConfigureAwait(false);

        async Task<FleetChange> StoreAsync()
        {
            RollupDeployment fetched = ((Adoption.Adopted)adoption).Deployment;
            if (joins && !_options.Rollup.HasPayerOn(fetched.L1ChainId))
            {
                return NoPayer;
            }

            if (request.FeeRecipient is null && await GuardingParties
                .IsContractAsync(FreshL1, fetched.L1ChainId, withdrawer, token).ConfigureAwait(false) == true)
            {
                return new FleetChange.Invalid(
                    "feeRecipient", "The withdrawer is a contract on L1, so name a key that can spend the tips on L2.");
            }

            using FolderDraft draft =
                Draft(request, fetched.L1ChainId, joins ? 1 : 0, new(Peers: peers) { LongestRest = rest });
            RollupDeployment deployment = fetched with
            {
                Prover = draft.Keys.Prover.Address,
                FeeRecipient = feeRecipient,
            };
            FleetChange? refusal = RefuseTaken(name) ?? (withdrawer is { } customer
                ? await OrderAsync(draft, deployment, customer, request.Budget!.Value, token).ConfigureAwait(false)
                : null);
            if (refusal is null)
            {
                deployment.Save(draft.Folder);
                Host(name, draft.MoveTo(Path.Combine(_options.Folder, name)));
            }

            return refusal ?? new FleetChange.Done(name);
        }
    }

    private static async Task<FleetChange?> RefuseSeatedAsync(HostedRollup rollup, CancellationToken token)
    {
        string? duty = rollup.Guest is { } guest ? await guest.FindDutyAsync(token).ConfigureAwait(false)
            : rollup.IsGuest ? "Its validators have not been read yet."
            : null;
        return duty is null ? null : new FleetChange.Refused(
            $"{rollup.Name} must keep running. {duty}",
            "The withdrawer begins the exit with cloud validator exit. --force leaves the seat empty.");
    }

    private async Task<Adoption> FetchAsync(List<Uri> urls, Address? meant, bool joins, CancellationToken token)
    {
        List<PeerClient> peers = urls.ConvertAll(url => new PeerClient(
            new PeerUrl(url) { Connect = AllowsPrivateAddresses ? null : PublicAddresses.ConnectAsync },
            TimeProvider.System));
        try
        {
            Adoption outcome = await new RollupAdopter(FreshL1).AdoptAsync(peers, token).ConfigureAwait(false);
            return outcome is not Adoption.Adopted { Deployment: var found } ? outcome
                : RollupAdopter.RefuseUnmeant(found, meant, "the field rollup")
                    ?? (joins ? RollupAdopter.RefuseMembers(found) : null) ?? outcome;
        }
        finally
        {
            peers.ForEach(static peer => peer.Dispose());
        }
    }

    /// <summary>Writes the order into the draft; null unless it is refused.</summary>
    private async Task<FleetChange?> OrderAsync(
        FolderDraft draft, RollupDeployment deployment, Address withdrawer, UInt256 limit, CancellationToken token)
    {
        if (withdrawer == deployment.Portal || withdrawer == deployment.Genesis.Rollup)
        {
            return new FleetChange.Invalid("withdrawer", "A contract of the rollup could never begin the exit.");
        }

        PinnedViews views = new(FreshL1, deployment.Genesis.Rollup, BlockTag.Latest, token);
        UInt256 stake = await views.ReadAsync(RollupAbi.RequiredStake).ConfigureAwait(false);
        RollupPlan usual = _options.Rollup.Plan;
        DeploymentQuote prices = await QuoteAsync(usual, draft.Folder, token).ConfigureAwait(false);
        DeploymentQuote quote = new(prices.Fork, prices.GasPrice, [StakeOrder.CostOf(stake)]);
        if (stake > limit || CreationBudget.Divide(limit, quote, usual.KeyFunds) is not { } budget)
        {
            return new FleetChange.Invalid(
                "budgetEther",
                $"The budget of {EtherAmount.Text(limit)} is too small. The stake is {EtherAmount.Text(stake)}, and "
                + $"at L1's present prices the validator needs {EtherAmount.Text(CreationBudget.Least(quote))}.");
        }

        StakeOrder order = new(withdrawer, stake, budget);
        order.Save(draft.Folder);
        L1Request[] steps = await order.StepsAsync(deployment, draft.Keys, token).ConfigureAwait(false);
        return await RefuseUnfundedAsync(budget, token).ConfigureAwait(false)
            ?? await order.CheckAsync(FreshL1, steps[^1], Payer, token).ConfigureAwait(false);
    }
}
