using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;

namespace Cloud.Load.Age;

/// <summary>The simulated L1 blocks of a made chain: headers, the contract's events, posting transactions.</summary>
/// <remarks>
/// A slot's first L1 block draws a committee and queues deposits, its second has the slot's checkpoint, and its third
/// proves the epoch before. There are no blobs and no receipts.
/// </remarks>
internal sealed class L1History : IJsonRpc
{
    internal const ulong DeploymentBlock = 1;

    private const ulong FirstOfSlotZero = DeploymentBlock + 1;

    private readonly GenesisConfig _genesis;
    private readonly ChainSize _size;
    private readonly ImmutableArray<CheckpointHeader> _checkpoints;
    private readonly Hash256[] _hashes;

    internal L1History(GenesisConfig genesis, ChainSize size, ImmutableArray<CheckpointHeader> checkpoints)
    {
        (_genesis, _size, _checkpoints) = (genesis, size, checkpoints);
        Inbox = ChainTraffic.InboxOf(size);
        _hashes = new Hash256[End + 1];
        for (ulong number = 0; number <= End; number++)
        {
            _hashes[number] = HeaderOf(number).ComputeHash();
        }
    }

    public string Endpoint => "history";

    internal Inbox Inbox { get; }

    /// <summary>The last checkpoint's number and slot.</summary>
    internal ulong Last => (ulong)_size.Checkpoints;

    /// <summary>The first block after the history. It has no events; anvil's chain begins at this height.</summary>
    internal ulong End => FirstOfSlotZero + ((Last + 2) * BlocksPerSlot);

    /// <summary>The committees that are drawn before <see cref="End"/>.</summary>
    internal IEnumerable<Committee> Committees => Enumerable
        .Range(0, (int)((Last + 1) / EpochSlots) + _genesis.Committee.ValidatorSetLag + 1)
        .Select(epoch => CommitteeOf((ulong)epoch));

    private ulong BlocksPerSlot => (ulong)(_genesis.Timing.Slot.Ticks / _genesis.Timing.L1Slot.Ticks);

    private ulong EpochSlots => (ulong)_genesis.Committee.SlotsPerEpoch;

    public Task<JsonElement> CallAsync(
        string method, JsonArray parameters, CancellationToken cancellationToken = default)
    {
        JsonNode first = parameters[0]!;
        JsonNode result = method switch
        {
            "eth_getBlockByNumber" => BlockOf(NumberOf(first) ?? End),
            "eth_getLogs" => LogsOf(NumberOf(first["fromBlock"])!.Value, NumberOf(first["toBlock"])!.Value),

            // It has no contract, so a watcher has nothing to compare its events with.
            "eth_call" when $"{first["data"] ?? first["input"]}" == $"{ByName.Rollup("epochSlots")}" => "0x",

            // The empty list of revocations.
            "eth_call" => JsonValue.Create($"0x{32:x64}{0:x64}"),
            _ => throw new NotSupportedException($"The made history has no {method}."),
        };
        return Task.FromResult<JsonElement>(
            JsonSerializer.SerializeToElement(result));
    }

    /// <summary>The height that a parameter names; null for a tag.</summary>
    internal static ulong? NumberOf(JsonNode? block) =>
        UInt256.TryParse(block?.ToString(), out UInt256 number) && number.IsUInt64 ? (ulong)number : null;

    internal static string Quantity(UInt256 number) => number.ToQuantity();

    internal static Hash256 Word(UInt256 number) => new(new AbiTuple().Add(number).Encode());

    internal Hash256 HashOf(ulong block) => _hashes[block];

    internal ulong TimeOf(ulong block) => (ulong)(_genesis.Timing.Genesis
        + (_genesis.Timing.L1Slot * ((double)block - FirstOfSlotZero))).ToUnixTimeSeconds();

    internal CheckpointRecord RecordOf(ulong checkpoint) => new(
        _checkpoints[(int)checkpoint - 1].Hash,
        CheckpointRecord.HashOfBlobs([BlobOf(checkpoint)]),
        checkpoint,
        _size.DepositsThrough(checkpoint));

    internal JsonObject BlockOf(ulong number)
    {
        BlockHeader header = HeaderOf(number);
        return new JsonObject
        {
            ["hash"] = $"{HashOf(number)}",
            ["parentHash"] = $"{header.ParentHash}",
            ["miner"] = $"{header.FeeRecipient}",
            ["stateRoot"] = $"{header.StateRoot}",
            ["transactionsRoot"] = $"{header.TransactionsRoot}",
            ["receiptsRoot"] = $"{header.ReceiptsRoot}",
            ["logsBloom"] = Hex.Encode(header.LogsBloom.Span),
            ["number"] = Quantity(number),
            ["gasLimit"] = Quantity(header.GasLimit),
            ["gasUsed"] = "0x0",
            ["timestamp"] = Quantity(header.Timestamp),
            ["extraData"] = "0x",
            ["mixHash"] = $"{header.PrevRandao}",
            ["baseFeePerGas"] = Quantity(header.BaseFeePerGas),
            ["withdrawalsRoot"] = $"{header.WithdrawalsRoot}",
            ["blobGasUsed"] = "0x0",
            ["excessBlobGas"] = "0x0",
            ["parentBeaconBlockRoot"] = $"{header.ParentBeaconBlockRoot}",
        };
    }

    internal JsonArray LogsOf(ulong from, ulong to)
    {
        JsonArray logs = [];
        for (ulong number = Math.Max(from, FirstOfSlotZero); number <= to && number < End; number++)
        {
            foreach ((int index, (string name, Hash256[] keys, AbiTuple data)) in EventsIn(number).Index())
            {
                Hash256[] topics = [ContractArtifact.Rollup.Topic(name), .. keys];
                logs.Add(new JsonObject
                {
                    ["address"] = $"{_genesis.Rollup}",
                    ["topics"] = new JsonArray([.. topics.Select(static topic => (JsonNode)$"{topic}")]),
                    ["data"] = Hex.Encode(data.Encode()),
                    ["blockNumber"] = Quantity(number),
                    ["blockHash"] = $"{HashOf(number)}",

                    // A block has one transaction, whose hash is the block's height.
                    ["transactionHash"] = $"{Word(number)}",
                    ["logIndex"] = Quantity((ulong)index),
                });
            }
        }

        return logs;
    }

    /// <summary>The transaction that posted a checkpoint; null for any other.</summary>
    internal JsonObject? FindTransaction(JsonNode? hash)
    {
        if (NumberOf(hash) is not { } block || block < FirstOfSlotZero
            || Math.DivRem(block - FirstOfSlotZero, BlocksPerSlot) is not ( > 0 and var slot, 1) || slot > Last)
        {
            return null;
        }

        Bytes input = RollupCalls.Propose(
            default, default, _checkpoints[(int)slot - 1].Encode(), _size.DepositsThrough(slot), []);
        return new JsonObject
        {
            ["hash"] = $"{Word(block)}",
            ["input"] = $"{input}",
            ["blobVersionedHashes"] = new JsonArray($"{BlobOf(slot)}"),
        };
    }

    private static Hash256 BlobOf(ulong checkpoint) => Word((UInt256.One << 248) + checkpoint);

    private static Hash256 Word(Address address) => new(new AbiTuple().Add(address).Encode());

    private BlockHeader HeaderOf(ulong number) => new()
    {
        ParentHash = number == 0 ? default : _hashes[number - 1],
        Number = number,
        GasLimit = 60_000_000,
        Timestamp = TimeOf(number),
        BaseFeePerGas = 1_000_000_000,
    };

    private IEnumerable<(string Name, Hash256[] Keys, AbiTuple Data)> EventsIn(ulong block)
    {
        (ulong slot, ulong place) = Math.DivRem(block - FirstOfSlotZero, BlocksPerSlot);
        bool beginsEpoch = slot % EpochSlots == 0;
        if (place == 0)
        {
            ulong newest = (slot / EpochSlots) + (ulong)_genesis.Committee.ValidatorSetLag;
            for (ulong epoch = slot == 0 ? 0 : newest; beginsEpoch && epoch <= newest; epoch++)
            {
                yield return ("CommitteeDrawn", [Word(epoch)], DrawingOf(epoch));
            }

            for (ulong index = _size.DepositsThrough(slot) + 1; index <= _size.DepositsThrough(slot + 1); index++)
            {
                InboxMessage message = Inbox[index];
                yield return (
                    "DepositQueued",
                    [Word(index), Word(message.Sender), Word(message.To)],
                    new AbiTuple().Add(message.Value).Add(message.GasLimit).AddBytes([]).Add(Inbox.HashAt(index)));
            }
        }
        else if (place == 1 && slot > 0 && slot <= Last)
        {
            CheckpointRecord record = RecordOf(slot);
            yield return (
                "CheckpointProposed",
                [Word(slot), record.PayloadHash],
                new AbiTuple().Add(record.BlobsHash).Add(slot).Add(record.DepositCount));
        }
        else if (place == 2 && slot > 0 && (beginsEpoch || slot == Last + 1))
        {
            ulong from = Math.Max(1, (slot - 1) / EpochSlots * EpochSlots);
            yield return (
                "EpochProven", [Word(from), Word(slot - 1)], new AbiTuple().Add(RecordOf(slot - 1).PayloadHash));
        }
    }

    private Committee CommitteeOf(ulong epoch) => ((CommitteeResult.Formed)Committee.Of(
        epoch, _genesis.Validators, Keccak256.Hash(Word(epoch).ToArray()))).Committee;

    private AbiTuple DrawingOf(ulong epoch)
    {
        Committee committee = CommitteeOf(epoch);
        AbiTuple members = _genesis.Validators.Aggregate(new AbiTuple(), static (all, member) => all.Add(member));
        return new AbiTuple().Add(committee.Seed).Add(committee.Commitment()).AddArray(members);
    }
}
