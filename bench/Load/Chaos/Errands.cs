using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Load.Operators;
using Cloud.Testing;

namespace Cloud.Load.Chaos;

/// <summary>What users and operators do on L1 during the faults. Each errand must reach its end after them.</summary>
internal sealed class Errands(Run run, PublicL1 l1, Site site, CloudCommand cloud, Users users, Mishaps mishaps)
{
    /// <summary>The term that the owner changes, in basis points.</summary>
    private const ulong NewReward = 700;

    /// <summary>A join takes 10 slots. One key of five is then passed over 62 times in one seed of a million.</summary>
    private const int DrawSlots = 72;

    private static readonly Address MessagePasser = Address.Parse("0x4200000000000000000000000000000000000016");

    private volatile string? _hostedValidator;
    private volatile bool _hasHostedSlot;
    private volatile bool _isNoticeOver;

    private string[] Where => ["--rollup", $"{site.Rollup}", "--url", $"{site.Gateways[0].Node.Api}"];

    /// <summary>Schedules a change. Most of its delay passes before any node starts, which saves CPU.</summary>
    internal async Task PrepareAsync()
    {
        if (run.Has(Item.Governance))
        {
            await cloud.InsistAsync(
                CloudCommand.Owner,
                () => ["govern", "schedule", "term", "reporter-reward", $"{NewReward}", "--data", site.Origin]);
            await run.WaitAsync(22);
        }
    }

    internal Task RunAsync(Item item) => item switch
    {
        Item.Deposits => SendMessagesAsync(item, 20, (to, _) => RollupCalls.Deposit(to, 100_000, []), L1Account.Ether),
        Item.ForcedTransactions =>
            SendMessagesAsync(item, 21, (to, i) => RollupCalls.Force(to, L1Account.Gwei * i, 100_000, []), default),
        Item.Withdrawals => WithdrawAsync(),
        Item.Tokens => DepositTokensAsync(),
        Item.Fees => CollectFeesAsync(),
        Item.Governance => ExecuteChangeAsync(),
        Item.JoinAndExit => ReplaceValidatorAsync(),
        Item.ExitBelowFloor => ShrinkCommitteeAsync(),
        Item.HostedValidator => HostValidatorAsync(),
        Item.HostedFollower => HostFollowerAsync(),
        _ => Task.CompletedTask,
    };

    /// <summary>Waits for a notice and for luck, so that the time for the errands measures only the product.</summary>
    internal async Task AwaitDrawAsync()
    {
        if (run.Has(Item.ExitBelowFloor))
        {
            await run.UntilAsync(2 * Site.GovernanceSlots, () => Task.FromResult(_isNoticeOver));
        }

        if (!run.Has(Item.HostedValidator))
        {
            return;
        }

        // A slot from before this wait may have been lost to a fault.
        ulong? first = null;
        await run.RequireAsync(Check.Errands, DrawSlots, "the hosted validator is drawn as a proposer", async () =>
        {
            List<JsonNode> slots = await site.Gateways[0].Node.ListAsync("slots", run.Token);
            first ??= slots.Max(static slot => (ulong?)slot["slot"]);
            return _hasHostedSlot
                || slots.Exists(slot => $"{slot["proposer"]}" == _hostedValidator && (ulong)slot["slot"]! >= first);
        });
    }

    /// <summary>Ends when L1 has checkpoints with all of them. Forced ones with a value fail on the L2.</summary>
    private async Task SendMessagesAsync(Item item, int account, Func<Address, ulong, Bytes> call, UInt256 value)
    {
        Random random = run.Scenario.RandomOf($"{item}");
        L1Account sender = await OpenAccountAsync(account);
        for (ulong i = 0; i < 5; i++)
        {
            await run.WaitAsync(random.NextDouble() * 3);
            await sender.SendAsync(site.Rollup, call(users.Traveller.Account.Address, i), value);
        }

        // A reorganisation can take messages back.
        await run.WaitAsync(1);
        ulong queued = await CountQueuedAsync();
        while (RollupTips.Read(await AskAsync("tips", BlockTag.Latest))!.PendingDeposits
            < Math.Min(queued, await CountQueuedAsync()))
        {
            await run.WaitAsync(1);
        }

        async Task<ulong> CountQueuedAsync() =>
            (ulong)UInt256.FromBigEndian((await AskAsync("depositCount", BlockTag.Latest)).Span);
    }

    private async Task<Bytes> AskAsync(string function, BlockTag block) =>
        await l1.Client.CallAsync(new(site.Rollup, ByName.Rollup(function)), block)
            is CallOutcome.Returned returned
            ? returned.Data
            : throw new InvalidOperationException($"{function}() reverts.");

    private async Task WithdrawAsync()
    {
        Wallet wallet = users.Traveller;
        await l1.FundAsync(wallet.Account.Address);
        JsonNode? sent = null;
        while (sent is null)
        {
            sent = await wallet.ReachAsync(
                new() { To = MessagePasser, Value = L1Account.Ether, GasLimit = 200_000 }, "proven", 1_000);
        }

        string hash = $"{sent["hash"]}";
        await cloud.InsistAsync(wallet.Account, () => ["withdraw", "--transaction", hash, "--wait", .. Where]);
    }

    /// <summary>The first deposit opens the bridge, which takes a message in each direction.</summary>
    private async Task DepositTokensAsync()
    {
        // A deposit takes its sender's nonce on the L2, where the holder's command needs that.
        (L1Account holder, L1Account payer) = (await OpenAccountAsync(22), await OpenAccountAsync(47));
        string artifact = Checkout.PathOf("bench/uniswap/node_modules/@uniswap/v2-core/build/ERC20.json");
        string code = $"{JsonNode.Parse(await File.ReadAllTextAsync(artifact))!["bytecode"]}";
        byte[] creation = [.. Hex.Decode(code), .. new AbiTuple().Add(L1Account.Ether * 1_000).Encode()];
        for (bool isDone = false; !isDone; await run.WaitAsync(isDone ? 0 : 3))
        {
            // A reorganisation may have removed the token, or the ETH that pays for its contract on the L2.
            await payer.SendAsync(site.Rollup, RollupCalls.Deposit(holder.Key.Address, 100_000, []), L1Account.Ether);
            L1Receipt? receipt = await holder.TransactAsync(run, null, creation);
            isDone = receipt?.ContractAddress is { } token
                && await cloud.TryAsync(holder.Key, ["deposit", "100", "--token", $"{token}", "--wait", .. Where]);
        }
    }

    /// <summary>A deposit stands for the fees of a busy month. The keeper takes all further steps.</summary>
    private async Task CollectFeesAsync()
    {
        Bytes deposit = RollupCalls.Deposit(VaultContract.Address, 100_000, []);
        await (await OpenAccountAsync(48)).SendAsync(site.Rollup, deposit, L1Account.Ether * 1_000);

        // Validators and provers have 65 %, and the treasury keeps a reserve.
        while (await l1.Client.GetBalanceAsync(Site.FeeRecipient, BlockTag.Latest) < L1Account.Ether * 250)
        {
            await run.WaitAsync(1);
        }

        run.Say("the fees are on L1");
    }

    private async Task ExecuteChangeAsync()
    {
        L1Account anybody = await OpenAccountAsync(23);
        while (UInt256.FromBigEndian((await AskAsync("reporterReward", BlockTag.Finalized)).Span) != NewReward)
        {
            JsonNode? shown = null;
            Installation gateway = site.Gateways[0].Node;
            if (await run.UntilAsync(0, async () => (shown = await gateway.GetAsync("governance", run.Token)) != null)
                && shown!["changes"] is JsonArray and [{ } change]
                && (DateTimeOffset)change["readyAt"]! < DateTimeOffset.UtcNow)
            {
                await cloud.TryAsync(anybody.Key, "govern", "execute", $"{change["id"]}", "--data", site.Origin);
            }

            await run.WaitAsync(2);
        }
    }

    private async Task ReplaceValidatorAsync()
    {
        Machine founder = site.Signers[0];
        await mishaps.InTurnAsync(async () =>
        {
            await cloud.InsistAsync(CloudCommand.Payer, () => ["validator", "register", "--data", founder.Data]);
            founder.Kill();
            founder.Start();
        });

        // An exit that a fault has cut short may have reached L1, so the command is not repeated.
        await run.WaitAsync(Site.EpochSlots + 1);
        Address leaver = site.Deployment.Genesis.Validators[0];
        await cloud.TryAsync(CloudCommand.Owner, "validator", "exit", $"{leaver}", "--data", site.Origin);
    }

    /// <summary>A validator leaves a set at its floor, after notice. Ends when L1 has a slot without it.</summary>
    private async Task ShrinkCommitteeAsync()
    {
        L1Account user = await OpenAccountAsync(26);
        await UntilAsync(async () => await site.Gateways[0].Node.ReadTipAsync("checkpointed", run.Token) > 0);

        Address leaver = site.Deployment.Genesis.Validators[0];
        await UntilAsync(LeaveAsync);
        await run.WaitAsync(Site.GovernanceSlots);
        _isNoticeOver = true;
        ulong? first = null;
        await UntilAsync(async () => await LeaveAsync()
            && (first ??= await FindSmallerAsync()) is not null
            && (await site.Gateways[0].Node.ListAsync("slots", run.Token))
                .Exists(slot => (ulong)slot["slot"]! >= first && $"{slot["result"]}" == "checkpoint-mined"));
        run.Say("L1 has a slot of a committee below the floor");

        Task UntilAsync(Func<Task<bool>> holds) => KeepAwakeUntilAsync(user, holds);

        Task<bool> LeaveAsync() => ExitAsync(leaver, CloudCommand.Owner, "--force", "--data", site.Origin);

        async Task<ulong?> FindSmallerAsync() =>
            await site.Gateways[0].Node.GetAsync("committee", run.Token) is var committee
            && (int)committee["size"]! < run.Scenario.Validators ? (ulong)committee["firstSlot"]! : null;
    }

    /// <summary>One call has a host join. The validator proposes a slot, exits, and serves its last seat.</summary>
    private async Task HostValidatorAsync()
    {
        (Machine host, Installation founder) = (site.GuestHost!, site.Gateways[0].Node);
        L1Account customer = await OpenAccountAsync(24);
        JsonObject terms = new()
        {
            ["peers"] = new JsonArray($"{founder.Api}"),
            ["rollup"] = $"{site.Rollup}",
            ["withdrawer"] = $"{customer.Key.Address}",
        };
        string keys = Path.Combine(host.Data, RollupKeys.FileName);
        await UntilAsync(async () =>
            File.Exists(keys) || await site.AskHostAsync(host, HttpMethod.Post, "/join?wait=false", terms) is not null);

        string validator = _hostedValidator =
            $"{RollupKeys.LoadOrCreate(keys, 0, CloudCommand.KeyPassword).Signers[0].Address}";
        await UntilAsync(async () => (await founder.ListAsync("slots", run.Token)).Exists(
            slot => $"{slot["proposer"]}" == validator && $"{slot["result"]}" == "checkpoint-mined"));
        _hasHostedSlot = true;
        run.Say($"L1 has a slot of the hosted validator {validator}");

        await UntilAsync(async () =>
            await ExitAsync(Address.Parse(validator), customer.Key, "--rollup", $"{site.Rollup}")
            && await ShowsAsync("last seat is over"));
        run.Say("the hosted validator has exited, and its last seat is over");

        async Task<bool> ShowsAsync(string words) =>
            (await site.AskHostAsync(host, HttpMethod.Get, ""))?.Contains(words, StringComparison.Ordinal) == true;

        Task UntilAsync(Func<Task<bool>> holds) => KeepAwakeUntilAsync(customer, holds);
    }

    /// <summary>Sends an exit that L1 lacks. A fault can cut it short, and a reorganisation can take it back.</summary>
    /// <returns>Whether L1 has it, or the command has succeeded.</returns>
    private async Task<bool> ExitAsync(Address validator, TestAccount withdrawer, params string[] options) =>
        (await RegisteredValidator.ReadAsync(l1.Client, site.Rollup, validator, run.Token)).Status
            != RegistrationStatus.Active
        || await cloud.TryAsync(withdrawer, ["validator", "exit", $"{validator}", .. options]);

    /// <summary>Asks once in each slot. A resting chain builds a slot only for a reason, such as a deposit.</summary>
    private async Task KeepAwakeUntilAsync(L1Account sender, Func<Task<bool>> holds)
    {
        for (; !await run.UntilAsync(0, holds); await run.WaitAsync(1))
        {
            if (run.Has(Item.Resting))
            {
                await sender.SendAsync(site.Rollup, RollupCalls.Deposit(sender.Key.Address, 100_000, []), 1);
            }
        }
    }

    /// <summary>The verdict later holds that follower against L1, like every other node.</summary>
    private async Task HostFollowerAsync()
    {
        Machine host = site.GuestHost!;
        JsonObject terms = new()
        {
            ["peers"] = new JsonArray(
                [.. site.Gateways.Append(site.NextHost).OfType<Machine>().Select(one => $"{one.Node.Api}")]),
            ["rollup"] = $"{site.Rollup}",
        };
        while (!await run.UntilAsync(1, async () => await site.AskHostAsync(host, HttpMethod.Get, "") is not null
            || await site.AskHostAsync(host, HttpMethod.Post, "/follow?wait=false", terms) is not null))
        {
            run.Say($"{host} does not follow yet");
        }
    }

    private async Task<L1Account> OpenAccountAsync(int number)
    {
        await l1.FundAsync(TestAccount.Of(number).Address);
        return new L1Account(l1, TestAccount.Of(number));
    }
}
