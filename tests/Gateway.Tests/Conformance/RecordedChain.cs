using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Blocks;
using Cloud.Execution.State;
using Cloud.Gateway.Tests.Support;
using Cloud.Protocol.Checkpoints;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;

namespace Cloud.Gateway.Tests.Conformance;

/// <summary>The chain of execution-apis' tests, on a node of this product.</summary>
internal sealed class RecordedChain : TestChain
{
    private static readonly TimeSpan EthereumSlot = TimeSpan.FromSeconds(12);
    private readonly ExecutionApis _apis;
    private readonly bool _startsAtHead;
    private readonly Dictionary<string, string> _hashes = [];
    private string _newest = "";

    private RecordedChain(ExecutionApis apis, bool startsAtHead)
        : base(null, genesis => Change(genesis, apis, startsAtHead))
    {
        _apis = apis;
        _startsAtHead = startsAtHead;
    }

    /// <summary>Starts on a folder that has their newest block and the state after it: every hash and root is theirs.</summary>
    public static Task<RecordedChain> AtHeadAsync(ExecutionApis apis) => OpenAsync(new RecordedChain(apis, startsAtHead: true), null);

    /// <summary>Executes their transactions from block 0 on, in the same blocks, by today's rules: hashes, times and some gas differ. In the place of a blob transaction stands one without blobs.</summary>
    public static async Task<RecordedChain> FromGenesisAsync(ExecutionApis apis)
    {
        RecordedChain chain = await OpenAsync(new RecordedChain(apis, startsAtHead: false), null);
        chain._hashes.Add(apis.GenesisHash, chain.Node.View.Latest.Hash.ToString());
        foreach (RecordedBlock block in apis.Blocks)
        {
            foreach (Bytes transaction in block.Transactions)
            {
                await chain.ResultAsync("eth_sendRawTransaction", WithoutBlobs(transaction, apis).ToString());
            }

            await chain.SealAsync();
            ExecutedBlock built = chain.Node.View.Latest;
            Assert.Equal(block.Transactions.Length, built.Transactions.Length);
            chain._hashes.Add(block.Hash.ToString(), built.Hash.ToString());
            for (int i = 0; i < built.Transactions.Length; i++)
            {
                chain._hashes.Add(Keccak256.Hash(block.Transactions[i].Span).ToString(), built.Transactions[i].Hash.ToString());
            }
        }

        chain._newest = apis.Blocks[^1].Hash.ToString();
        return chain;
    }

    /// <summary>Whether an exchange speaks of a block or transaction below their newest block.</summary>
    public bool Names(Exchange exchange)
    {
        using JsonDocument request = JsonDocument.Parse(exchange.Request);
        return request.RootElement.TryGetProperty("params", out JsonElement parameters)
            && (parameters.EnumerateArray().Any(parameter => IsNumber(parameter) || (parameter.ValueKind == JsonValueKind.Object && parameter.TryGetProperty("fromBlock", out JsonElement from) && IsNumber(from)))
                || Names(exchange.Request)

                // BLOCKHASH in a simulation.
                || (exchange.Name.StartsWith("eth_simulateV1/", StringComparison.Ordinal) && Names(exchange.Answer.GetRawText())));
    }

    /// <summary>An exchange with this chain's hashes in the place of theirs.</summary>
    public Exchange Translate(Exchange exchange)
    {
        StringBuilder request = new(exchange.Request);
        StringBuilder answer = new(exchange.Answer.GetRawText());
        foreach ((string theirs, string ours) in _hashes)
        {
            request.Replace(theirs, ours);
            answer.Replace(theirs, ours);
        }

        using JsonDocument translated = JsonDocument.Parse(answer.ToString());
        return exchange with { Request = request.ToString(), Answer = translated.RootElement.Clone() };
    }

    private bool Names(string text) => _hashes.Keys.Any(hash => hash != _newest && text.Contains(hash, StringComparison.Ordinal));

    private bool IsNumber(JsonElement parameter) =>
        parameter.ValueKind == JsonValueKind.String
        && (parameter.GetString() == "earliest"
            || (parameter.GetString()!.Length <= "0x36".Length && UInt256.TryParse(parameter.GetString(), out UInt256 number) && number < (ulong)_apis.Blocks.Length));

    private static Bytes WithoutBlobs(Bytes transaction, ExecutionApis apis)
    {
        if (transaction.Span[0] != (byte)TransactionType.Blob)
        {
            return transaction;
        }

        RlpReader envelope = new(transaction.Span[1..]);
        if (!envelope.TryReadList(out RlpReader fields) || !fields.TryReadUInt64(out _) || !fields.TryReadUInt64(out ulong nonce)
            || !fields.TryReadUInt256(out UInt256 tip) || !fields.TryReadUInt256(out UInt256 cap) || !fields.TryReadUInt64(out ulong gas)
            || !fields.TryReadAddress(out Address to) || !fields.TryReadUInt256(out UInt256 value) || !fields.TryReadBytes(int.MaxValue, out Bytes data))
        {
            throw new InvalidDataException($"Not a blob transaction: {transaction}");
        }

        return new TransactionFields
        {
            ChainId = apis.ChainId,
            Nonce = nonce,
            MaxPriorityFeePerGas = tip,
            MaxFeePerGas = cap,
            GasLimit = gas,
            To = to,
            Value = value,
            Data = data,
        }.Sign(apis.SenderKey).Raw;
    }

    protected override void Prepare(string folder)
    {
        if (!_startsAtHead)
        {
            return;
        }

        RecordedBlock recorded = _apis.Blocks[^1];
        Assert.Null(Block.TryDecode(recorded.Raw.Span, new TransactionRules(), out Block? block));
        using WorldState world = WorldState.Open(Path.Combine(folder, "chain", "state"), new WorldStateOptions());
        StateLayer state = world.Flattened.TryExtend(GenesisBlock.ChangesOf(Genesis), block!.Header.Number)!;
        Assert.Equal(block.Header.StateRoot, state.StateRoot);
        ImmutableArray<Receipt> receipts = Receipts();
        Assert.Equal(block.Header.ReceiptsRoot, Block.ReceiptsRootOf(receipts));
        using BlockStore blocks = BlockStore.Open(Path.Combine(folder, "chain", "blocks"));
        blocks.Append(block, receipts);
        Assert.True(world.TryFlatten(state, block.Hash));
    }

    private static GenesisConfig Change(GenesisConfig genesis, ExecutionApis apis, bool startsAtHead) => genesis with
    {
        Chain = genesis.Chain with { ChainId = apis.ChainId },
        Accounts = startsAtHead ? apis.Head : apis.Genesis,
        GasLimit = 200_000_000,

        // A simulated block comes one chunk after the one before; with them it is a slot of Ethereum's.
        Timing = ConsensusTiming.WithDefaults(genesis.Timing.Profile, genesis.Timing.Genesis, 100 * EthereumSlot, EthereumSlot, EthereumSlot),
        SlotLimits = new SlotLimits(2_000_000_000, 100_000, 10_000_000),

        // Their first blocks are from before EIP-1559, with transactions that pay 1 wei for gas.
        Fees = new FeeRules(0, 0, 2, 8),
    };

    /// <summary>Receipts are in no block. These are read from an answer, and checked against the block's root.</summary>
    private ImmutableArray<Receipt> Receipts() =>
    [
        .. _apis.Find("eth_getBlockReceipts/get-block-receipts-latest").Answer.GetProperty("result").EnumerateArray().Select(receipt => new Receipt
        {
            Type = (TransactionType)Quantity(receipt, "type"),
            Succeeded = Quantity(receipt, "status") == 1,
            CumulativeGasUsed = Quantity(receipt, "cumulativeGasUsed"),
            Logs =
            [
                .. receipt.GetProperty("logs").EnumerateArray().Select(log => new Log(
                    Protocol.Primitives.Address.Parse(log.GetProperty("address").GetString()!),
                    [.. log.GetProperty("topics").EnumerateArray().Select(topic => Hash256.Parse(topic.GetString()!))],
                    Bytes.FromHex(log.GetProperty("data").GetString()!))),
            ],
        }),
    ];

    private static ulong Quantity(JsonElement element, string name) => (ulong)UInt256.Parse(element.GetProperty(name).GetString()!);
}
