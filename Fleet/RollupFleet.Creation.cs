using System.Collections.Immutable;
using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>New rollups, and the names and chain ids that are taken.</summary>
internal sealed partial class RollupFleet
{
    /// <summary>Folder beside the rollups for those that are not deployed yet.</summary>
    internal const string CreatingFolder = ".creating";

    private const int MaxCreations = 16;

    private static readonly FleetChange.Unavailable NoPayer = new(RollupHostOptions.NoPayer);

    /// <summary>In their order. Replaced only by who holds <see cref="_changes"/>.</summary>
    private volatile ImmutableList<RollupCreation> _creations = [];

    internal IReadOnlyList<RollupCreation> Creations => _creations;

    internal Address Payer => _options.Rollup.Payer.Address;

    /// <summary>Without the cache that the rollups share: a sender needs L1's newest block.</summary>
    private L1Client FreshL1 => new(_l1);

    internal async Task<UInt256> ReadPayerBalanceAsync(CancellationToken token)
    {
        ulong id = await FreshL1.GetChainIdAsync(token).ConfigureAwait(false);
        return !_options.Rollup.HasPayerOn(id) ? throw new L1Exception(new L1Failure.Unavailable(NoPayer.Why))
        : await FreshL1.GetBalanceAsync(Payer, BlockTag.Latest, token).ConfigureAwait(false);
    }

    /// <summary>Checks a request and records it. The deployment then runs in the background.</summary>
    internal Task<FleetChange> CreateAsync(CreationRequest request, CancellationToken token) =>
        ChangeAsync(async () =>
        {
            if (FindBrought(request.Name, request.Mark) is { } earlier)
            {
                return earlier;
            }

            ulong l1ChainId = await new L1Check(FreshL1).ChainIdAsync(token).ConfigureAwait(false);
            RollupPlan defaults = _options.Rollup.Plan.For(l1ChainId) with { ChainId = DrawChainId() };
            request = new(request.Description.WithDefault("longestRest", UsualRest)) { Mark = request.Mark };
            if (request.Description["network"] is L1Network network && (ulong)network != l1ChainId)
            {
                return new FleetChange.Invalid("network", $"This host is on L1 chain {l1ChainId}, not on {network}.");
            }

            if (!request.TryPlan(defaults, out RollupPlan? plan, out FleetChange.Invalid? fault))
            {
                return fault;
            }

            FleetChange change = await RefuseUnsafeAsync(plan, l1ChainId, token).ConfigureAwait(false)
                ?? RefuseTaken(request.Name!) ?? RefuseTaken(plan.ChainId) ?? RefuseMore()
                ?? await FundAsync(request.FixedTo(plan), plan, l1ChainId, token).ConfigureAwait(false);
            if (request.DryRun == true || change is not FleetChange.Quoted { Record: var record })
            {
                return change;
            }

            using FolderDraft draft = Draft(request, l1ChainId, plan.CommitteeSize, new HostedTerms());
            record.Save(draft.Folder);
            Begin(draft.MoveTo(CreationFolderOf(request.Name!)), record);
            return new FleetChange.Done(request.Name!);
        }, token);

    /// <summary>Runs one change at a time. A failure of L1 or of the disk becomes its answer.</summary>
    private async Task<FleetChange> ChangeAsync(Func<Task<FleetChange>> change, CancellationToken cancellationToken)
    {
        await _changes.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await change().ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return new FleetChange.Unavailable($"Nothing was created or paid: {exception.Message}");
        }
        catch (DescriptionException broken)
        {
            return new FleetChange.Invalid(broken.Field, broken.Message);
        }
        catch (RollupStartException exception)
        {
            return new FleetChange.Unavailable($"Nothing was created or paid: {exception.What}");
        }
        finally
        {
            _changes.Release();
        }
    }

    /// <summary>Abandons a creation. Its folder is kept, since its keys may hold ETH.</summary>
    internal async Task<FleetChange> CancelAsync(string name, string? mark, CancellationToken cancellationToken)
    {
        if (FindSetAside(name, mark) is not null)
        {
            return new FleetChange.Done(name);
        }

        await _changes.WaitAsync(cancellationToken).ConfigureAwait(false);
        RollupCreation? creation = FindCreation(name);
        Task ended = creation?.CancelAsync() ?? Task.CompletedTask;
        _changes.Release();
        if (creation is null)
        {
            return Find(name) is null
                ? new FleetChange.Unknown(name)
                : new FleetChange.Refused($"The rollup {name} is already created.", "Use cloud rollup remove.");
        }

        // This may take L1 blocks. Other changes need not wait, and a client that hangs up must not end it.
        await ended.ConfigureAwait(false);
        await _changes.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        try
        {
            if (_creations.Contains(creation))
            {
                RequestMarks.Add(creation.Folder, mark);
                RemovedRollup.SetAside(_options.Folder, creation.Folder, TimeProvider.System.GetUtcNow());
                _creations = _creations.Remove(creation);
            }

            return new FleetChange.Done(name);
        }
        finally
        {
            _changes.Release();
        }
    }

    internal RollupCreation? FindCreation(string name) => _creations.Find(creation => creation.Name == name);

    /// <summary>A rollup that is added keeps its chain id, so two can have the same.</summary>
    internal string[] WarningsOf(HostedRollup rollup) =>
        rollup is { IsGuest: false, ChainId: { } id }
        && NamesWith(id).Where(name => name != rollup.Name && Find(name)?.IsGuest != true).ToArray()
            is [_, ..] others
            ? [$"{rollup.Name} has the same chain id, {id}, as {string.Join(", ", others)}. "
                + "A transaction that is signed for one can be replayed on the other."]
            : [];

    private IEnumerable<string> NamesWith(ulong chainId) =>
        _creations.Where(creation => creation.Record.Request.ChainId == chainId).Select(creation => creation.Name)
            .Union(All.Where(rollup => rollup.ChainId == chainId).Select(rollup => rollup.Name));

    private ulong DrawChainId()
    {
        ulong id;
        do
        {
            id = PublicGate.DrawChainId();
        }
        while (NamesWith(id).Any());
        return id;
    }

    private FleetChange Missing(string name) => FindCreation(name) is null
        ? new FleetChange.Unknown(name)
        : new FleetChange.Refused($"The rollup {name} is being created.", "Wait, or use cloud rollup cancel.");

    private FleetChange.Refused? RefuseTaken(string name) =>
        File.Exists(Path.Combine(CreationFolderOf(name), CreationRecord.FileName))
            ? new($"The rollup {name} is being created already.", "cloud rollup list shows its progress.")
            : _rollups.ContainsKey(name) || Path.Exists(Path.Combine(_options.Folder, name))
                ? new($"There is a rollup {name} already.", "Choose another name, or remove that one first.")
                : null;

    private FleetChange.Refused? RefuseTaken(ulong chainId) => NamesWith(chainId).FirstOrDefault() is { } other
        ? new($"The chain id {chainId} is taken by {other}.", "Choose another one, or omit it to get a free one.")
        : null;

    private async Task<FleetChange?> RefuseUnsafeAsync(RollupPlan plan, ulong l1ChainId, CancellationToken token)
    {
        if (await RollupCreation.CheckGateAsync(plan, _options, FreshL1, l1ChainId, token).ConfigureAwait(false)
            is { } open)
        {
            return new FleetChange.Invalid("body", open);
        }

        return _options.Rollup.HasPayerOn(l1ChainId) ? null : NoPayer;
    }

    private FleetChange.Refused? RefuseMore() => _creations.Count >= MaxCreations
        ? new($"{MaxCreations} rollups are being created, which is the limit.", "Try again when one is done.")
        : null;

    private string CreationFolderOf(string name) => Path.Combine(_options.Folder, CreatingFolder, name);

    /// <summary>Quotes the creation if both its budget and the payer's balance cover it.</summary>
    private async Task<FleetChange> FundAsync(
        CreationRequest request, RollupPlan plan, ulong l1ChainId, CancellationToken token)
    {
        string folder = CreationFolderOf(request.Name!);
        if (l1ChainId == plan.ChainId)
        {
            return new FleetChange.Refused($"The chain id {plan.ChainId} is taken by L1.", "Choose another one.");
        }

        if (plan.Safeguards.PartiesWith(plan.Owner ?? Payer, default).Faults().FirstOrDefault() is { } fault)
        {
            return new FleetChange.Invalid("council", fault);
        }

        DeploymentQuote quote = await QuoteAsync(plan with { KeyFunds = default }, folder, token).ConfigureAwait(false);
        UInt256 limit = request.Budget!.Value;
        if (CreationBudget.Divide(limit, quote, plan.KeyFunds) is not { } budget)
        {
            return new FleetChange.Invalid(
                "budgetEther",
                $"The budget of {EtherAmount.Text(limit)} is too small. At L1's present prices the rollup needs "
                + $"{EtherAmount.Text(CreationBudget.Least(quote))}, of which {EtherAmount.Text(quote.Value)} are "
                + "stakes. Raise the budget, or choose a smaller committee.");
        }

        long order = _creations.Select(other => other.Record.Order).LastOrDefault() + 1;
        CreationRecord record = new(order, request, budget.KeyFunds.ToString(), budget.FeeCap.ToString())
        {
            L1ChainId = l1ChainId,
            Risks = [.. plan.Risks()],
        };
        return await RefuseUnfundedAsync(budget, token).ConfigureAwait(false) ?? new FleetChange.Quoted(record, budget);
    }

    private async Task<FleetChange?> RefuseUnfundedAsync(CreationBudget budget, CancellationToken token)
    {
        // Before the block, since an order that is mined after it says that it owes nothing.
        (string Folder, StakeOrder? Order)[] guests =
            [.. All.Where(static one => one.IsGuest).Select(static one => (one.Folder, StakeOrder.Load(one.Folder)))];

        // Of one block, so that a step is either in the balance or owed. A creation learns of its receipts later.
        L1Client l1 = FreshL1;
        BlockTag block = BlockTag.Of((await l1.GetHeadAsync(token).ConfigureAwait(false)).Number);
        ulong nonce = await l1.GetNonceAsync(Payer, block, token).ConfigureAwait(false);
        UInt256 balance = await l1.GetBalanceAsync(Payer, block, token).ConfigureAwait(false);
        UInt256 owed = default;
        foreach (RollupCreation other in _creations)
        {
            owed += await other.ReadOwedAsync(nonce, token).ConfigureAwait(false);
        }

        foreach ((string folder, StakeOrder? order) in guests)
        {
            owed += order?.FindOwed(folder, Payer, nonce) ?? default;
        }

        return balance >= owed + budget.Needed ? null : new FleetChange.Refused(
            $"The host's payer {Payer} has {EtherAmount.Text(balance)} on L1. This rollup needs "
            + $"{EtherAmount.Text(budget.Needed)}, and those before it need {EtherAmount.Text(owed)}.",
            "Send ETH to the payer, lower the budget, or start the host with another PRECONF_L1_KEY.");
    }

    private async Task<DeploymentQuote> QuoteAsync(RollupPlan plan, string folder, CancellationToken token) =>
        await DeploymentQuote.ReadAsync(FreshL1, plan, folder, token).ConfigureAwait(false);

    private FolderDraft Draft(CustomerRequest request, ulong l1ChainId, int validators, HostedTerms terms)
    {
        RollupKeys.RequirePassword(l1ChainId, RollupKeys.FileName, _options.Rollup.KeyPassword);
        FolderDraft draft = new(_options.Folder, validators, _options.Rollup.KeyPassword);
        request.SaveQuotas(draft.Folder, ReadSettings().GetValue("Gateway:Keys:RequireForRpc", false));
        (terms with { Title = request.Title }).Save(draft.Folder);
        RequestMarks.Add(draft.Folder, request.Mark);
        return draft;
    }

    private void Begin(string folder, CreationRecord record)
    {
        RollupCreation creation = new(folder, record, _options, FreshL1);
        ImmutableList<RollupCreation> earlier = _creations;
        _creations = earlier.Add(creation);
        creation.Start(earlier, AdoptAsync);
    }

    private async Task AdoptAsync(RollupCreation creation, CancellationToken stopped)
    {
        await _changes.WaitAsync(stopped).ConfigureAwait(false);
        try
        {
            stopped.ThrowIfCancellationRequested();
            string folder = Path.Combine(_options.Folder, creation.Name);
            Directory.Move(creation.Folder, folder);
            Host(creation.Name, folder);
            _creations = _creations.Remove(creation);
        }
        finally
        {
            _changes.Release();
        }
    }

    private void ResumeCreations()
    {
        string parent = Path.Combine(_options.Folder, CreatingFolder);
        List<(string Folder, CreationRecord Record)> found = [];
        foreach (string folder in Directory.Exists(parent) ? Directory.GetDirectories(parent) : [])
        {
            try
            {
                if (RollupName.IsValid(Path.GetFileName(folder)))
                {
                    found.Add((folder, CreationRecord.Load(folder)));
                }
            }
            catch (StorageException exception)
            {
                _options.Progress?.Invoke($"{exception.File}: {exception.Rule} {exception.Remedy}");
            }
        }

        foreach ((string folder, CreationRecord record) in found.OrderBy(one => one.Record.Order))
        {
            Begin(folder, record);
        }
    }
}
