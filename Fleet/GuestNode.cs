using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Provisioning;
using Cloud.Deployment.Validators;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Eth;
using Cloud.Gateway.Operators;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Silo.Hosting;
using Cloud.Silo.Operating;
using Cloud.Storage;
using Cloud.Tenants;

namespace Cloud.Fleet;

/// <summary>
/// One run of a customer's node in another operator's rollup. It is a member while L1 has a stake of its validators,
/// and otherwise a follower.
/// </summary>
internal sealed class GuestNode(RollupHostOptions options, IL1Client l1, RollupDeployment deployment)
{
    private static readonly TimeSpan MineLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ReceiptPoll = TimeSpan.FromMilliseconds(250);

    private readonly RollupDeployment _deployment = deployment;
    private readonly RollupKeys _keys = RollupKeys.LoadOrCreateOn(
        deployment.L1ChainId,
        Path.Combine(options.DataFolder, RollupKeys.FileName),
        0,
        options.KeyPassword);

    private volatile ValidatorDuties[] _validators = [];
    private volatile HostedCondition? _condition;
    private volatile RollupHost? _host;

    // The contract refused the registration at the last attempt, and none that was signed can still be mined.
    private volatile bool _isRefused;

    // L1 did not say at the start whether the stake is paid. The next start books it, so the order must stay.
    private bool _isUnbooked;

    public GuestNode(RollupHostOptions options, IL1Client l1)
        : this(options, l1, RollupDeployment.Load(options.DataFolder)!)
    {
    }

    /// <summary>Whether this run is a member's.</summary>
    internal bool Signs { get; private set; }

    /// <summary>Its validators, as last read from L1.</summary>
    internal IReadOnlyList<ValidatorDuties> Validators => _validators;

    /// <summary>Why it is not yet what the customer has asked for; null if it is.</summary>
    internal HostedCondition? Condition => _condition;

    /// <summary>What the host should know before it keeps paying for the node.</summary>
    internal string[] Warnings => _keys.Signers.Any() && !_deployment.Genesis.UnbackedEther.IsZero
        ? ["The rollup's block 0 funds accounts, so it collects no fees and repays no member."]
        : [];

    private string Folder => options.DataFolder;

    private string Journal => Path.Combine(Folder, StakeOrder.JournalFile);

    private bool HasPayer => options.HasPayerOn(_deployment.L1ChainId);

    private bool HasStake => _validators.Any(static one => one.Validator.Status != RegistrationStatus.None);

    /// <summary>Whether L1's newest block has the validator that the host pays for.</summary>
    private bool IsRegistered => _validators[0].Validator.Status != RegistrationStatus.None;

    /// <summary>Chooses the role of this run.</summary>
    internal async Task OpenAsync(CancellationToken token)
    {
        bool isOrdered = StakeOrder.Load(Folder) is { IsMined: false };
        _condition = isOrdered ? new("starting", Step: "catching up before the validator is registered") : null;
        try
        {
            await ReadAsync(_validators, token).ConfigureAwait(false);
            Signs = HasStake;
            await BookStakeAsync(token).ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            // The chain goes on without L1, and may need this seat. The first poll that succeeds corrects the role.
            Signs |= !isOrdered && _validators is [];
            _isUnbooked = File.Exists(Path.Combine(Folder, StakeOrder.FileName)) && File.Exists(Journal);
            options.Progress?.Invoke($"L1 does not say whether the validator is registered: {failure.Message}");
        }
    }

    /// <summary>Reads L1, and pays what is due.</summary>
    /// <returns>Whether the node must restart in the other role.</returns>
    internal Task<bool> StepAsync(RollupHost host, CancellationToken token)
    {
        _host = host;
        INodeStanding standing = host.Services.GetRequiredService<INodeStanding>();
        return StepAsync(hasCaughtUp: standing is { SyncTarget: null, Peers: > 0 }, token);
    }

    /// <inheritdoc cref="StepAsync(RollupHost, CancellationToken)"/>
    internal async Task<bool> StepAsync(bool hasCaughtUp, CancellationToken token)
    {
        try
        {
            await ReadAsync(_validators, token).ConfigureAwait(false);

            // A new member must begin to sign even if L1 gives no receipt.
            if ((!HasStake || Signs) && !await CloseOrderIfFinalAsync(token).ConfigureAwait(false))
            {
                return true;
            }

            if (UpdateOrder() is { IsMined: false } order)
            {
                if (order.Failure is not null || !HasPayer)
                {
                    _condition = new("stuck", order.Failure ?? RollupHostOptions.NoPayer);
                }
                else if (hasCaughtUp || File.Exists(Journal))
                {
                    await PayAsync(order, hasCaughtUp, token).ConfigureAwait(false);
                    await ReadAsync(_validators, token).ConfigureAwait(false);
                    _ = UpdateOrder();
                }
            }
            else if (HasStake == Signs)
            {
                _condition = null;
            }

            return HasStake != Signs;
        }
        catch (IOException failure)
        {
            _condition = new("stuck", $"Its validator cannot be looked after: {failure.Message}");
            return false;
        }
    }

    /// <summary>Why the node must keep running; null if it may stop.</summary>
    internal async Task<string?> FindDutyAsync(CancellationToken token)
    {
        try
        {
            // An endpoint may have left the event of a removal out of an earlier reading.
            await ReadAsync([], token).ConfigureAwait(false);
            return Array.Find(_validators, static one => one.MustSign) is { } seated
                ? $"Its validator {seated.Validator.Address} must still sign: {seated.Describe()}."
                : StakeOrder.Load(Folder) is { Failure: null } && File.Exists(Journal) && !_isRefused
                    ? "Its validator is being registered."
                    : null;
        }
        catch (IOException failure)
        {
            return $"It is not known whether its validator has a seat: {failure.Message}";
        }
    }

    /// <summary>Replaces a payment that is pending, which would hold up all later ones of the host.</summary>
    internal async Task AbandonAsync(CancellationToken token)
    {
        if (!File.Exists(Journal) || !HasPayer)
        {
            return;
        }

        RollupProvisioner payer = new(l1, _deployment.L1ChainId, options.Payer, ReceiptPoll, TimeProvider.System)
        {
            Turn = options.PayerTurn,
        };
        try
        {
            SenderOutcome? outcome = await payer.AbandonJournalAsync(Journal, token).ConfigureAwait(false);
            if (((outcome as SenderOutcome.Mined)?.Receipt.TransactionHash ?? (outcome as SenderOutcome.NotMined)?.Hash)
                is { } transfer && StakeOrder.Load(Folder) is { } order)
            {
                (order with { Replacement = transfer }).Save(Folder);
            }

            if (outcome is not (null or SenderOutcome.Mined))
            {
                options.Progress?.Invoke($"its pending transaction was not replaced: {outcome.Describe()}");
            }
        }
        catch (StorageException damage)
        {
            options.Progress?.Invoke($"its pending transaction is not known: {damage.File}: {damage.Rule}");
        }
    }

    private async Task ReadAsync(ValidatorDuties[] known, CancellationToken token)
    {
        // The operator API can add keys while the node runs.
        ImmutableArray<Address> added = _host?.Node.Parts.Keys.Validators ?? [];
        List<ValidatorDuties> read = [];
        foreach (Address key in _keys.Signers.Select(static key => key.Address).Union(added))
        {
            ValidatorDuties? earlier = Array.Find(known, one => one.Validator.Address == key);
            read.Add(await ValidatorDuties.ReadAsync(l1, _deployment.Genesis.Rollup, key, earlier, token)
                .ConfigureAwait(false));
        }

        _validators = [.. read];
    }

    /// <summary>Stores whether L1's newest block has the registration, which a reorganisation can undo.</summary>
    private StakeOrder? UpdateOrder()
    {
        StakeOrder? order = StakeOrder.Load(Folder);
        if (order is null || order.IsMined == IsRegistered)
        {
            return order;
        }

        order = order with { IsMined = !order.IsMined };
        order.Save(Folder);
        if (!order.IsMined)
        {
            options.Progress?.Invoke("L1 no longer has the validator's registration, which was not final");
        }

        return order;
    }

    /// <summary>By the receipt, because the validator's whole life can pass while the host is down.</summary>
    /// <returns>False if it is final, and the node must restart to book it first.</returns>
    private async Task<bool> CloseOrderIfFinalAsync(CancellationToken token)
    {
        if (StakeOrder.Load(Folder) is not { } order)
        {
            return true;
        }

        // An exit ends it too, because the endpoint may have dropped the receipt.
        bool hasLeft = _validators[0].Validator.WithdrawableAt is not null;
        bool isFinal = !hasLeft && await IsFinalAsync(order, token).ConfigureAwait(false);
        if (hasLeft || (isFinal && !_isUnbooked))
        {
            File.Delete(Path.Combine(Folder, StakeOrder.FileName));
        }

        return !(isFinal && _isUnbooked);
    }

    /// <summary>Lists the host's stake among the node's payments, or not after a reorganisation.</summary>
    /// <remarks>The node restarts after both, and only before its start does nobody else write that file.</remarks>
    private async Task BookStakeAsync(CancellationToken token)
    {
        if (StakeOrder.Load(Folder) is not { } order)
        {
            return;
        }

        L1Request registration = (await order.StepsAsync(_deployment, _keys, token).ConfigureAwait(false))[^1];
        List<StepPayment> sent = await StepPayment.ReadAsync(l1, Journal, registration, token).ConfigureAwait(false);
        PaymentBook book = new(Path.Combine(Folder, RollupBackup.PaymentsFile));
        Address validator = _keys.Signers[0].Address;
        ValidatorPayment? booked = book.All.FirstOrDefault(one => one.Validator == validator);
        StepPayment? paid = sent.Find(one => !one.IsPending && (one.Receipt?.Succeeded ?? IsRegistered));
        if (paid is not null && booked is null)
        {
            UInt256 gas = paid.Receipt is { } mined ? mined.EffectiveGasPrice * mined.GasUsed : default;
            book.Replace(PaymentBook.Encode(book.All.Add(new(
                TimeProvider.System.GetUtcNow(), ApiKey.ConfiguredId, validator, "register",
                paid.Receipt?.TransactionHash ?? default, order.Stake + gas, default))));
        }
        else if (paid is null && booked is not null && !IsRegistered)
        {
            book.Replace(PaymentBook.Encode(book.All.Remove(booked)));
        }
    }

    private async Task<bool> IsFinalAsync(StakeOrder order, CancellationToken token)
    {
        L1Request registration = (await order.StepsAsync(_deployment, _keys, token).ConfigureAwait(false))[^1];
        List<StepPayment> sent = await StepPayment.ReadAsync(l1, Journal, registration, token).ConfigureAwait(false);

        // Without any, somebody else has registered the key, and the host owes no stake.
        return sent.Count == 0
            ? order.IsMined
            : sent.Exists(payment => payment.IsFinal && (payment.Receipt?.Succeeded ?? IsRegistered));
    }

    /// <summary>The journal has each step before L1 does, so no repetition and no other key pays one twice.</summary>
    private async Task PayAsync(StakeOrder order, bool hasCaughtUp, CancellationToken token)
    {
        List<(L1Request Step, List<StepPayment> Sent)> steps = [];
        foreach (L1Request step in await order.StepsAsync(_deployment, _keys, token).ConfigureAwait(false))
        {
            steps.Add((step, await StepPayment.ReadAsync(l1, Journal, step, token).ConfigureAwait(false)));
        }

        // Only the newest step counts: each was signed after those before it, or after a former payer's were final.
        if (steps.FindLast(static one => one.Sent.Count > 0) is ({ } newest, var sent)
            && sent.Find(IsFormer) is { } former && StopsAt(order, newest, former.ForOtherPayer()))
        {
            return;
        }

        if (order.Replacement is { } transfer
            && steps.FindLast(static one => one.Sent.Count > 0) is ({ } replaced, [{ IsPending: false } payment])
            && payment.Receipt is null && await l1.GetReceiptAsync(transfer, token).ConfigureAwait(false) is not null)
        {
            // Until then a reorganisation could bring the step back, beside its repetition.
            ShowStep("waiting until the payment that was cancelled at the stop is final");
            if (payment.IsFinal)
            {
                (order with { Replacement = null }).Save(Folder);
                SendJournal.Open(Journal).Store(payment.Payer, SendJournal.IdOf(replaced), null);
            }

            return;
        }

        // A pending step holds up all payments of the host, so it goes on even if the node has fallen behind.
        L1Request[] due =
        [
            .. from one in steps
            where !one.Sent.Exists(IsFormer) && (hasCaughtUp || one.Sent.Exists(static bid => bid.IsPending))
            select one.Step,
        ];
        if (due is [])
        {
            return;
        }

        // Another join's pending registration can take the seat, and no simulation would show it.
        L1Sender payer = OpenPayer(order);
        if (!steps.SelectMany(static one => one.Sent).Any(static bid => bid.IsPending)
            && await payer.SettleBeforeAsync(due[^1], token).ConfigureAwait(false) is not null
            && await payer.AwaitPendingAsync(MineLimit, token).ConfigureAwait(false) is { } behind)
        {
            _ = StopsAt(order, due[0], behind);
            return;
        }

        // It asks again with the next poll, which also notices a registration that is mined meanwhile.
        if (!await options.JoinTurn.WaitAsync(0, token).ConfigureAwait(false))
        {
            ShowStep("waiting for another join's payments");
            return;
        }

        try
        {
            FleetChange.Refused? refused =
                await order.CheckAsync(l1, steps[^1].Step, payer.Address, token).ConfigureAwait(false);
            _isRefused = refused is not null && steps[^1].Sent.TrueForAll(static bid => bid.IsFinal);
            _condition = refused is null ? _condition : new("stuck", $"{refused.What} {refused.Remedy}");
            await (refused is null ? SendAsync(order, payer, due, token) : AbandonAsync(token)).ConfigureAwait(false);
        }
        finally
        {
            options.JoinTurn.Release();
        }
    }

    private bool IsFormer(StepPayment payment) => payment.Payer != options.Payer.Address;

    private L1Sender OpenPayer(StakeOrder order) =>
        new(l1, options.Payer, _deployment.L1ChainId, MineLimit, ReceiptPoll, TimeProvider.System)
        {
            FeeCap = order.Budget.FeeCap,
            Journal = SendJournal.Open(Journal, options.PayerTurn),
            SendsAlone = true,
        };

    private async Task SendAsync(StakeOrder order, L1Sender payer, L1Request[] steps, CancellationToken token)
    {
        foreach (L1Request step in steps)
        {
            ShowStep(step.Name);
            if (StopsAt(order, step, await payer.SendAsync(step, token).ConfigureAwait(false)))
            {
                return;
            }
        }
    }

    private void ShowStep(string step) =>
        _condition = _condition is { Reason: not null } ? _condition : new("starting", Step: step);

    /// <summary>Reports a step that is not mined; false if it is.</summary>
    private bool StopsAt(StakeOrder order, L1Request step, SenderOutcome outcome)
    {
        if (outcome is SenderOutcome.Mined)
        {
            return false;
        }

        string failure = $"It has stopped at {step.Name}: {outcome.Describe()}";
        if (outcome is SenderOutcome.Reverted or SenderOutcome.NotSent { IsNonceTaken: true })
        {
            failure += " Another attempt may cost ETH, so check L1, remove the node and join again.";
            (order with { Failure = failure }).Save(Folder);
        }

        if (failure != _condition?.Reason)
        {
            options.Progress?.Invoke($"warning: {failure}");
        }

        _condition = new("stuck", failure);
        return true;
    }
}
