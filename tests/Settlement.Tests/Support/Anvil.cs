using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Transactions;
using Cloud.Testing.L1;

namespace Cloud.Settlement.Tests.Support;

/// <summary>A real L1 execution layer on a free loopback port. Each transaction is mined at once.</summary>
public sealed class Anvil : IAsyncLifetime
{
    public const ulong ChainId = AnvilProcess.ChainId;

    private readonly ConcurrentDictionary<string, bool> _users = [];
    private string[] _arguments = [];
    private AnvilProcess? _process;
    private HttpJsonRpc? _rpc;
    private L1Client? _client;
    private ulong _nonce;

    /// <summary>The first account of anvil's well-known phrase.</summary>
    public static byte[] RichKey { get; } = Hex.Decode("0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80");

    public static Address Rich { get; } = AddressOf(RichKey);

    public Uri Address => Use(_process).Address;

    public IJsonRpc Rpc => Use(_rpc);

    public L1Client Client => Use(_client);

    /// <summary>The rollups that earlier tests have deployed on this chain.</summary>
    internal SharedRollups Rollups => field ??= new SharedRollups(this);

    /// <summary>Whether the running test has yet to use the chain, and so loses nothing if it goes back.</summary>
    internal bool IsUnused => !_users.ContainsKey(RunningTest);

    private static string RunningTest => TestContext.Current.Test?.UniqueID ?? "";

    /// <summary>One with more command-line arguments.</summary>
    public static async Task<Anvil> StartAsync(params string[] arguments)
    {
        Anvil anvil = new() { _arguments = arguments };
        await anvil.InitializeAsync();
        return anvil;
    }

    public static Address AddressOf(ReadOnlySpan<byte> key) =>
        Secp256k1.TryGetAddress(key, out Address address) ? address : throw new ArgumentException("No key.", nameof(key));

    public async ValueTask InitializeAsync()
    {
        // These tests prove hundreds of blobs, and anvil checks each with a library of its own.
        Kzg.EnsureTables();

        _process = await AnvilPool.Of(_arguments).TakeAsync();

        // A connection of its own, so that work which outlives a test cannot reach the next test's chain.
        _rpc = new HttpJsonRpc(_process.Address, TimeSpan.FromMinutes(1), 64 << 20, TimeProvider.System);
        _client = new L1Client(_rpc);
    }

    public ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _process, null) is { } process)
        {
            _rpc!.Dispose();
            AnvilPool.Of(_arguments).Return(process);
        }

        return ValueTask.CompletedTask;
    }

    public async Task<JsonElement> AskAsync(string method, params JsonNode?[] parameters) =>
        await Rpc.CallAsync(method, new JsonArray(parameters), TestContext.Current.CancellationToken);

    public async Task<L1Block> HeadAsync() =>
        (await Client.GetBlockAsync(BlockTag.Latest, TestContext.Current.CancellationToken))!;

    /// <summary>Mines an empty block at a time in seconds since 1970, later than the head's.</summary>
    public async Task GoToAsync(ulong time)
    {
        await AskAsync("evm_setNextBlockTimestamp", time);
        await AskAsync("evm_mine");
    }

    /// <summary>Sends a transaction of the rich account and gives its receipt.</summary>
    public Task<L1Receipt> SendAsync(Address? to, Bytes data, UInt256 value = default, BlobSidecar? sidecar = null, ulong gas = 15_000_000) =>
        SendAsync(RichKey, to, data, value, sidecar, gas);

    public async Task<L1Receipt> SendAsync(byte[] key, Address? to, Bytes data, UInt256 value = default, BlobSidecar? sidecar = null, ulong gas = 15_000_000)
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        bool rich = key.AsSpan().SequenceEqual(RichKey);
        ulong nonce = rich ? _nonce : await Client.GetNonceAsync(AddressOf(key), BlockTag.Pending, cancel);
        L1Transaction transaction = new()
        {
            ChainId = ChainId,
            Nonce = nonce,
            MaxPriorityFeePerGas = UInt256.One,
            MaxFeePerGas = 2_000_000_000UL,
            MaxFeePerBlobGas = sidecar is null ? default : 1_000_000_000UL,
            GasLimit = gas,
            To = to,
            Value = value,
            Data = data,
            Sidecar = sidecar,
        };
        SignedL1Transaction signed = transaction.With(Secp256k1.Sign(key, Keccak256.Hash(transaction.SigningMessage())));
        SendOutcome outcome = await Client.SendAsync(signed.Raw.Memory, cancel);
        Assert.Equal(new SendOutcome.Accepted(signed.Hash), outcome);
        if (rich)
        {
            _nonce++;
        }

        return await ReceiptAsync(signed.Hash);
    }

    /// <summary>Puts a transaction of the rich account into the pool, for a block that is mined to order.</summary>
    public async Task<Hash256> QueueAsync(Address to, Bytes data, ulong gas)
    {
        L1Transaction transaction = new()
        {
            ChainId = ChainId,
            Nonce = _nonce++,
            MaxPriorityFeePerGas = UInt256.One,
            MaxFeePerGas = 2_000_000_000UL,
            GasLimit = gas,
            To = to,
            Data = data,
        };
        SignedL1Transaction signed = transaction.With(Secp256k1.Sign(RichKey, Keccak256.Hash(transaction.SigningMessage())));
        Assert.Equal(new SendOutcome.Accepted(signed.Hash), await Client.SendAsync(signed.Raw.Memory, TestContext.Current.CancellationToken));
        return signed.Hash;
    }

    /// <summary>After a rollback the rich account's nonce is read again.</summary>
    public void ForgetNonce() => _nonce = Client.GetNonceAsync(Rich, BlockTag.Latest).GetAwaiter().GetResult();

    /// <summary>Waits until a transaction is mined.</summary>
    public async Task<L1Receipt> ReceiptAsync(Hash256 transaction)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(60));
        while (true)
        {
            if (await Client.GetReceiptAsync(transaction, limit.Token) is { } receipt)
            {
                return receipt;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(2), TimeProvider.System, limit.Token);
        }
    }

    /// <summary>What a call would revert with; fails where it would not revert.</summary>
    public async Task<ContractError> RevertAsync(L1Call call)
    {
        CallOutcome outcome = await Client.CallAsync(call, BlockTag.Latest, TestContext.Current.CancellationToken);
        CallOutcome.Reverted reverted = Assert.IsType<CallOutcome.Reverted>(outcome);
        ContractError? error = ContractVersions.Explain(reverted.Data);
        Assert.True(error is not null, $"no known error: {reverted.Data} {reverted.Message}");
        return error;
    }

    public async Task<Bytes> CallAsync(L1Call call)
    {
        CallOutcome outcome = await Client.CallAsync(call, BlockTag.Latest, TestContext.Current.CancellationToken);
        return Assert.IsType<CallOutcome.Returned>(outcome).Data;
    }

    private T Use<T>(T? part)
        where T : class
    {
        _users[RunningTest] = true;
        return part ?? throw new InvalidOperationException("Anvil is not started.");
    }
}
