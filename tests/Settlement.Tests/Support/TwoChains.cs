using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Tests.Support;

/// <summary>A rollup whose L2 is another anvil: it executes the inbox's messages as their senders, its checkpoints have that state, and outputs and withdrawals are proven from it.</summary>
internal sealed class TwoChains : IAsyncDisposable
{
    public const uint Delay = 600;
    private const ulong L2Gas = 10_000_000;

    private TwoChains(Anvil l1, Anvil l2, TestRollup rollup, Address portal)
    {
        (L1, L2, Rollup, Portal) = (l1, l2, rollup, portal);
        Guide = new WithdrawalGuide(l1.Client, l2.Rpc, portal);
    }

    public Anvil L1 { get; }

    public Anvil L2 { get; }

    public TestRollup Rollup { get; }

    public Address Portal { get; }

    public WithdrawalGuide Guide { get; }

    /// <summary>Messages of the inbox that the L2 has executed.</summary>
    public ulong Taken { get; set; }

    /// <summary>The slot of the last checkpoint.</summary>
    public ulong Slot { get; private set; }

    /// <summary>The header of the last checkpoint.</summary>
    public CheckpointHeader Header { get; private set; } = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static async Task<TwoChains> StartAsync(
        Func<RollupParameters, RollupParameters>? change = null, int version = TestRollup.Newest)
    {
        Anvil l1 = await Anvil.StartAsync();
        Anvil l2 = await Anvil.StartAsync("--auto-impersonate", "--gas-price", "0", "--base-fee", "0");
        await l2.AskAsync("anvil_setCode", Withdrawal.MessagePasser.ToString(), ContractArtifact.MessagePasser.Code.ToString());
        TestRollup rollup = await TestRollup.StartAsync(
            l1, change: p => (change?.Invoke(p) ?? p) with { WithdrawalDelay = Delay }, version: version);
        return new TwoChains(l1, l2, rollup, (await WithdrawalGuide.FindPortalAsync(l1.Client, rollup.Address, Cancel))!.Value);
    }

    public async ValueTask DisposeAsync()
    {
        await L1.DisposeAsync();
        await L2.DisposeAsync();
    }

    /// <summary>Sends a transaction on the L2 as anybody; it costs no gas.</summary>
    public async Task<L1Receipt> ActAsync(Address from, Address? to, Bytes data, UInt256 value = default, ulong gas = L2Gas)
    {
        JsonObject transaction = new() { ["from"] = from.ToString(), ["gas"] = Hex(gas), ["gasPrice"] = "0x0", ["value"] = Hex(value), ["data"] = data.ToString() };
        if (to is { } target)
        {
            transaction["to"] = target.ToString();
        }

        return await L2.ReceiptAsync(Hash256.Parse((await L2.AskAsync("eth_sendTransaction", transaction)).GetString()!));
    }

    /// <summary>The L2 executes what the inbox has and it has not seen.</summary>
    public async Task<ImmutableArray<L1Receipt>> TakeMessagesAsync()
    {
        ImmutableArray<L1Receipt>.Builder receipts = ImmutableArray.CreateBuilder<L1Receipt>();
        foreach (InboxMessage message in (await ReadInboxAsync()).Where(message => message.Index > Taken))
        {
            UInt256 balance = await L2.Client.GetBalanceAsync(message.Sender, BlockTag.Latest, Cancel);
            await L2.AskAsync("anvil_setBalance", message.Sender.ToString(), Hex(balance + message.Minted));
            receipts.Add(await ActAsync(message.Sender, message.To, message.Data, message.Sent, message.GasLimit));
            Taken = message.Index;
        }

        return receipts.DrainToImmutable();
    }

    /// <summary>Posts the L2's state in the next slot, proves it, and tells the portal of it.</summary>
    public async Task CheckpointAsync()
    {
        Slot++;
        await Rollup.GoToSlotAsync(Slot);
        if (Slot % Rollup.Parameters.EpochSlots == 0)
        {
            await Rollup.SetUpAsync();
        }

        await L2.AskAsync("evm_mine");
        JsonElement block = await L2.AskAsync("eth_getBlockByNumber", "latest", false);
        CheckpointHeader plain = Rollup.Header(Slot, inHash: new Hash256((await Rollup.QueryAsync("inHashOf", Taken)).Span));
        Header = new CheckpointHeader(
            Slot, plain.Parent, Convert.ToUInt64(block.GetProperty("number").GetString(), 16), 1, plain.ChunksHash, Hash256.Parse(block.GetProperty("hash").GetString()!),
            Hash256.Parse(block.GetProperty("stateRoot").GetString()!), plain.InHash, plain.OutHash, plain.Timestamp, plain.FeeRecipient, plain.GasUsed);
        await Rollup.ProposeAsync(Header, Sidecars.One, Taken);
        ulong number = Rollup.TipNumber;
        await Rollup.SendAsync(Rollup.SubmitProof(number, Rollup.Tip, null, await Rollup.ProofAsync(number)));
        await PortalAsync(PortalCalls.ProposeOutput(number, Rollup.Tip, Header, (await ProveAsync(Withdrawal.MessagePasser)).Account));
    }

    /// <summary>Nodes from the L2's newest state root to an account, and from there to a slot.</summary>
    public async Task<(ImmutableArray<Bytes> Account, ImmutableArray<Bytes> Slot)> ProveAsync(Address account, Hash256? slot = null)
    {
        JsonElement proof = await L2.AskAsync("eth_getProof", account.ToString(), slot is { } key ? new JsonArray(key.ToString()) : [], "latest");
        return (Nodes(proof.GetProperty("accountProof")), slot is null ? [] : Nodes(proof.GetProperty("storageProof")[0].GetProperty("proof")));

        static ImmutableArray<Bytes> Nodes(JsonElement nodes) => [.. nodes.EnumerateArray().Select(node => Bytes.FromHex(node.GetString()!))];
    }

    /// <summary>Proves a withdrawal, waits for the delay, and pays it.</summary>
    /// <returns>What the payment did, also where it failed.</returns>
    public async Task<L1Receipt> PayAsync(L1Receipt left)
    {
        Withdrawal withdrawal = Assert.Single(left.Logs.Select(Withdrawal.Read).OfType<Withdrawal>());
        WithdrawalWay way = await Guide.FindWayAsync(withdrawal, left.BlockNumber, Cancel);
        await PortalAsync(await Guide.ProveAsync(withdrawal, Assert.IsType<WithdrawalStage.Provable>(way.Stage).Output, Cancel));
        await L1.GoToAsync((await L1.HeadAsync()).Timestamp + Delay);
        return await L1.SendAsync(Portal, PortalCalls.Deliver(withdrawal));
    }

    public async Task<L1Receipt> PortalAsync(Bytes data)
    {
        L1Receipt receipt = await L1.SendAsync(Portal, data);
        Assert.True(receipt.Succeeded);
        return receipt;
    }

    /// <summary>The messages that L1 has at present.</summary>
    public async Task<ImmutableArray<InboxMessage>> ReadInboxAsync()
    {
        ulong head = (await L1.HeadAsync()).Number;
        return
        [
            .. (await L1.Client.GetLogsAsync(new LogFilter(Rollup.Address, 0, head), Cancel))
                .Select(RollupEvent.Read).OfType<RollupEvent.DepositQueued>()
                .Select(queued => new InboxMessage(queued.Index, queued.Sender, queued.To, queued.Value, queued.GasLimit, queued.Data)),
        ];
    }

    private static string Hex(UInt256 value) => $"0x{((BigInteger)value).ToString("x", CultureInfo.InvariantCulture).TrimStart('0').PadLeft(1, '0')}";
}
