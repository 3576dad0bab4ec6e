using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.State;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Ingress;
using Cloud.Replica.Node;
using Cloud.Replica.Statuses;
using Cloud.Replica.Views;
using Cloud.Silo.Hosting;
using Cloud.Silo.Repair;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Cloud.Testing;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.Logging;

namespace Cloud.Host.Tests.Repair;

/// <summary>
/// The data folder of a stopped chain with its L1. It has finalized blocks, settled blocks without a proof, and
/// preconfirmed transactions that are not on L1. Tests work on copies.
/// </summary>
public sealed class StoppedChain : IAsyncLifetime
{
    internal static readonly TestAccount Sender = TestAccount.Of(0);
    internal static readonly TestAccount Prober = TestAccount.Of(1);
    internal static readonly Address Receiver = Address.Parse(new string('d', 40));

    private static readonly RollupPlan Plan = FundedAccounts.AddTo(
        Realistic.ShortPlan with { ProofWindow = 100 }, 3, throughInbox: false);

    private readonly string _root = Directory.CreateTempSubdirectory("repair-").FullName;
    private ImmutableArray<BlockView> _blocks;
    private ImmutableArray<(Address Address, Account Account)> _accounts;
    private ulong _nonce;

    /// <summary>The contract that the first transaction creates. Its slots 0 and 1 hold 1 and 2.</summary>
    internal static Address Contract =>
        new(Keccak256.Hash([0xd6, 0x94, .. Sender.Address.ToArray(), 0x80]).ToArray().AsSpan(12));

    /// <summary>The first transaction, which is finalized.</summary>
    internal Hash256 First { get; private set; }

    /// <summary>A transaction in a settled block that is not proven.</summary>
    internal Hash256 Unproven { get; private set; }

    /// <summary>The transactions that were preconfirmed last, with their blocks.</summary>
    internal List<(Hash256 Hash, ulong Block)> Promises { get; } = [];

    private string Folder => Path.Combine(_root, "original");

    public async ValueTask InitializeAsync()
    {
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(6));
        CancellationToken token = limit.Token;
        DevNetL1 l1 = Realistic.OwnL1();
        await using RollupHost host = await RollupHost.StartAsync(OptionsOf(Folder) with { OwnL1 = l1 }, token);
        ReplicaNode node = host.Replica;
        Hash256 last = First = await SendAsync(host, null, Hex.Decode("0x6001600055600260015560016000f3"));
        for (byte i = 1; i <= 20; i++)
        {
            last = await SendAsync(host, new Address([.. new byte[19], (byte)(0x40 + i)]));
        }

        await node.WaitForAsync<TransactionStatus.Proven>(last, token);
        Address prover = RollupKeys.LoadOrCreate(Path.Combine(Folder, RollupKeys.FileName), 0).Prover.Address;
        await l1.Chain.GiveAsync(prover, 0, token);
        Unproven = await SendAsync(host, Receiver);
        await UntilAsync(() => node.Disk!.TryFindTransaction(Unproven, out _) && node.View.Tips.Finalized.Number > 0);

        for (int i = 0; i < 3; i++)
        {
            Hash256 hash = await SendAsync(host, Receiver);
            await node.WaitForAsync<TransactionStatus.Preconfirmed>(hash, token);
            Promises.Add((hash, node.View.FindTransaction(hash)!.Block.Number));
        }

        // L1 stops first, so that the funded prover's proof is in no block.
        await l1.Chain.RunAsync(TimeSpan.Zero, token);
        await l1.Chain.GiveAsync(prover, UInt256.Parse("100000000000000000000"), token);
        Remember(node.View);
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>Flips a bit of some bytes, in each file of one column of the replica's state that has them.</summary>
    internal static void FlipInState(string folder, byte[] bytes, string column)
    {
        int flipped = 0;
        foreach (string file in Directory.GetFiles(Path.Combine(folder, "replica", "chain", "state"), "*.sst"))
        {
            byte[] stored = File.ReadAllBytes(file);
            if (stored.AsSpan().IndexOf(System.Text.Encoding.ASCII.GetBytes(column)) >= 0
                && stored.AsSpan().IndexOf(bytes) is >= 0 and var at)
            {
                stored[at] ^= 4;
                File.WriteAllBytes(file, stored);
                flipped++;
            }
        }

        Assert.NotEqual(0, flipped);
    }

    /// <summary>Copies the folder. The copy is deleted with the fixture.</summary>
    internal string Copy(string name)
    {
        string copy = Path.Combine(_root, name);
        foreach (string file in Directory.GetFiles(Folder, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(copy, Path.GetRelativePath(Folder, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }

        return copy;
    }

    /// <summary>Lets time pass for a stopped node and its L1.</summary>
    internal static void Skip(string folder, TimeSpan time)
    {
        string clock = Path.Combine(folder, "clock");
        File.WriteAllBytes(clock, BitConverter.GetBytes(BitConverter.ToInt64(File.ReadAllBytes(clock)) + time.Ticks));
    }

    /// <summary>Runs a node until a check passes, and restarts it for each repair as the program does.</summary>
    /// <returns>What the node has printed.</returns>
    internal static async Task<List<string>> RunAsync(
        string folder,
        Func<RollupHost, Task> check,
        Dictionary<string, string?>? settings = null,
        Func<Uri, CancellationToken, Task<Uri>>? l1Route = null,
        RollupPlan? plan = null,
        string? archive = null)
    {
        List<string> said = [];
        while (true)
        {
            RollupHostOptions options = OptionsOf(folder) with
            {
                Plan = plan ?? Plan,
                Progress = said.Add,
                Overrides = settings,
                L1Route = l1Route,
                Blobs = archive,
            };
            try
            {
                await using RollupHost host = await RollupHost.StartAsync(options);
                await check(host);
                if (RepairLog.FindDue(folder) is null)
                {
                    return said;
                }
            }
            catch (StorageException) when (RepairLog.FindDue(folder) is not null)
            {
                said.Add("stopped for a repair");
            }
        }
    }

    /// <summary>Waits for a condition, and throws what the node stops with meanwhile.</summary>
    internal static async Task UntilAsync(Func<bool> holds, RollupHost? host = null)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(4));
        using PeriodicTimer timer = new(TimeSpan.FromMilliseconds(50));
        while (!holds())
        {
            await (host?.Replica.Completion is { IsCompleted: true } stopped ? stopped : Task.CompletedTask);
            if (limit.IsCancellationRequested)
            {
                throw new TimeoutException(host is null ? null : Describe(host.Replica));
            }

            await timer.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        }

        static string Describe(ReplicaNode node) =>
            $"The node is at block {node.View.Latest.Number}. Stored: {node.Disk?.Head?.Number}, checkpointed: "
            + $"{node.View.Tips.Checkpointed.Number}, proven: {node.View.Tips.Proven.Number}, finalized: "
            + $"{node.View.Tips.Finalized.Number}. It may prune up to {node.Disk?.KeepsFrom}, and has blocks from "
            + $"{node.View.Oldest} and states from {node.View.OldestState}.";
    }

    /// <summary>Submits a transaction, again while a full backlog makes the node reject it.</summary>
    internal static async Task SubmitAsync(RollupHost host, Transaction transaction)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(4));
        while (await host.Replica.SubmitAsync(transaction.Raw.Memory) is SubmitOutcome.WaitsForL1
            && !host.Replica.Completion.IsCompleted)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, limit.Token);
        }
    }

    /// <summary>Sends a transaction of another account, unless it is known, and waits for a status.</summary>
    internal static async Task<Hash256> ProbeAsync(
        RollupHost host, Func<TransactionStatus, bool> isReached, ulong nonce = 0)
    {
        Transaction probe = Prober.Sign(FieldsOf(host, nonce, TestAccount.Of(2).Address, []));
        await SubmitAsync(host, probe);
        await UntilAsync(() => host.Replica.FindReport(probe.Hash) is { } report && isReached(report.Status), host);
        return probe.Hash;
    }

    /// <summary>Asserts that the node has the blocks, receipts, transactions and state that were on L1.</summary>
    /// <param name="host">The node.</param>
    /// <param name="archive">Has the state to compare with, for a node whose snapshot may be of a later block.</param>
    internal async Task AssertHistoryAsync(RollupHost host, RollupHost? archive = null)
    {
        BlockView newest = _blocks[^1];
        await UntilAsync(
            () => host.Replica.View is { Oldest: 0 } now && now.Tips.Checkpointed.Number >= newest.Number, host);
        ReplicaView view = host.Replica.View;
        foreach (BlockView expected in _blocks)
        {
            BlockView block = view.FindBlock(expected.Hash)!;
            Assert.Equal(expected.Header, block.Header);
            Assert.Equal(expected.Receipts.AsEnumerable(), block.Receipts);
            for (int i = 0; i < expected.Transactions.Length; i++)
            {
                TransactionView found = view.FindTransaction(expected.Transactions[i].Hash)!;
                Assert.Equal((expected.Hash, i), (found.Block.Hash, found.Index));
                Assert.Equal(expected.Transactions[i].Raw, found.Transaction.Raw);
            }
        }

        ulong number = archive is null ? newest.Number : view.Tips.Checkpointed.Number;
        await UntilAsync(() => (archive ?? host).Replica.View.Tips.Checkpointed.Number >= number, host);
        IStateReader state = host.Replica.View.FindState(number)!;
        Assert.All(_accounts, one => Assert.Equal(
            archive is null ? one.Account : AccountOf(archive.Replica.View.FindState(number)!, one.Address),
            AccountOf(state, one.Address)));
        Assert.Equal([1UL, 2, 0], new UInt256[] { 0, 1, 2 }.Select(slot => state.GetStorage(Contract, slot).U0));
        Assert.Equal([0], state.GetCode(AccountOf(state, Contract).CodeHash).ToArray());
    }

    /// <summary>Asserts that the gateway proves the first transaction, and finds it by its contract.</summary>
    internal async Task AssertServedAsync(RollupHost host)
    {
        await UntilAsync(() => host.Replica.FindReport(First)?.Status is TransactionStatus.Finalized, host);
        using HttpClient http = new() { BaseAddress = host.Address };
        byte[] text =
            await http.GetByteArrayAsync(new Uri($"api/v1/transactions/{First}/proof", UriKind.Relative));

        // L1 may have expired the checkpoint's events, so it is not asked.
        ProofVerdict verdict = new ProofVerifier(new() { StatusesOnL1 = 3 })
            .Verify(Assert.IsType<ProofReading.Ok>(TransactionProofJson.Read(text)).Proof);
        Assert.Equal((true, "finalized", true), (verdict.IsValid, verdict.Proven, verdict.Succeeded));

        object[] search = [Contract.ToString(), 0, 10];
        using HttpResponseMessage found = await http.PostAsJsonAsync(
            host.RpcUrl, new { jsonrpc = "2.0", id = 1, method = "ots_searchTransactionsBefore", @params = search });
        Assert.Contains(First.ToString(), await found.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    /// <summary>Asserts that the newest state root, which the node has signed, commits to the right accounts.</summary>
    internal void AssertRoot(RollupHost host)
    {
        ReplicaView view = host.Replica.View;
        IStateReader state = view.FindState(view.Latest.Number)!;
        foreach ((Address address, Account before) in _accounts)
        {
            AccountProof proof = host.Replica.Disk!.TryProve(state, address, [], CancellationToken.None)!;
            ReadOnlySpan<byte> parent = view.Latest.Header.StateRoot.ToArray();
            foreach (Bytes node in proof.Nodes)
            {
                Assert.True(parent.IndexOf(Keccak256.Hash(node.Span).ToArray()) >= 0);
                parent = node.Span;
            }

            Assert.True(address == Sender.Address || address == Receiver || proof.Account == before);
        }
    }

    /// <summary>Whether each last promise is kept in its block, or was reported as broken.</summary>
    /// <param name="node">The node.</param>
    /// <param name="broken">The reports seen so far, also from the node before a repair.</param>
    internal bool AccountsForPromises(ReplicaNode node, HashSet<Hash256> broken)
    {
        broken.UnionWith(Promises.Select(static promise => promise.Hash)
            .Where(hash => node.FindReport(hash)?.History.Any(static step => step.Broken is not null) == true));
        return Promises.TrueForAll(promise =>
            broken.Contains(promise.Hash) || node.View.FindTransaction(promise.Hash)?.Block.Number == promise.Block);
    }

    internal static RollupHostOptions OptionsOf(string folder) => new()
    {
        DataFolder = folder,
        Plan = Plan,
        Payer = LocalL1.Rich,
        OwnL1 = Realistic.OwnL1(),
        Listen = "http://127.0.0.1:0",
        LogLevel = LogLevel.Error,
    };

    private static Account AccountOf(IStateReader state, Address address) =>
        state.TryGetAccount(address, out Account account) ? account : default;

    internal static TransactionFields FieldsOf(RollupHost host, ulong nonce, Address? to, byte[] data) => new()
    {
        ChainId = host.ChainId,
        Nonce = nonce,
        GasLimit = 200_000,
        MaxFeePerGas = 10_000_000_000,
        MaxPriorityFeePerGas = 1_000_000,
        To = to,
        Value = 0x1122334455 + nonce,
        Data = data,
    };

    private async Task<Hash256> SendAsync(RollupHost host, Address? to, byte[]? data = null)
    {
        Transaction transaction = Sender.Sign(FieldsOf(host, _nonce++, to, data ?? []));
        return Assert.IsType<SubmitOutcome.Accepted>(await host.Replica.SubmitAsync(transaction.Raw.Memory)).Hash;
    }

    private void Remember(ReplicaView view)
    {
        ulong newest = view.Tips.Checkpointed.Number;
        _blocks = [.. Enumerable.Range(0, (int)newest + 1).Select(number => view.FindBlock((ulong)number)!)];
        IStateReader state = view.FindState(newest)!;
        _accounts = [.. _blocks.SelectMany(static block => block.Transactions)
            .Select(static transaction => transaction.To ?? Contract).Append(Sender.Address).Distinct()
            .Select(address => (address, AccountOf(state, address)))];
    }
}
