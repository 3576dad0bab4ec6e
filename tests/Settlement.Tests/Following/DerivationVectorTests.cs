using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Nodes;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.Harness;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Following;

/// <summary>The product gives the values of the vectors that docs/internals/derivation.md describes.</summary>
/// <remarks>A failure means that a consensus rule has changed. Deployed rollups still need the old one.</remarks>
public sealed class DerivationVectorTests
{
    private static readonly GenesisConfig Genesis = GenesisWith(new JsonObject());

    [Fact]
    public void A_frame_packs_into_the_listed_blobs_and_comes_out_again() =>
        Assert.All(Cases("blobs", "frames"), vector =>
        {
            BlobFrame frame = FrameOf(vector);
            ImmutableArray<Bytes> blobs = Accepted(frame.Encode());
            Assert.Equal(Items(vector, "keccak").Select(HashOf), blobs.Select(blob => Keccak256.Hash(blob.Span)));
            Assert.StartsWith($"{vector["start"]}", blobs[0].ToString(), StringComparison.Ordinal);
            Assert.Equal(frame, Accepted(BlobFrame.Decode(blobs)));
        });

    [Fact]
    public void Blobs_that_break_the_format_are_rejected() => Assert.All(Cases("blobs", "rejected"), vector =>
    {
        BlobFrame frame = FrameOf(Cases("blobs", "frames")[(int)vector["frame"]!]);
        Assert.False(BlobFrame.Decode(Edited(Accepted(frame.Encode()), vector)).TryGet(out _, out _));
    });

    [Fact]
    public void A_message_gives_its_running_hash_and_its_transaction()
    {
        Hash256 inHash = default;
        foreach (JsonNode vector in Cases("deposits", "messages"))
        {
            InboxMessage message = MessageOf(vector);
            inHash = message.HashAfter(inHash);
            Assert.Equal(HashOf(vector["inHash"]), inHash);
            Assert.Equal(BytesOf(vector["transaction"]), message.ToTransaction(inHash).Raw);
        }
    }

    [Fact]
    public void The_genesis_file_gives_block_0()
    {
        JsonNode vector = Read("headers")["block0"]!;
        BlockHeader header = GenesisBlock.HeaderOf(Genesis, GenesisWorld.RootOf(Genesis));
        Assert.Equal(HashOf(vector["stateRoot"]), header.StateRoot);
        Assert.Equal(BytesOf(vector["rlp"]).ToArray(), header.Encode());
        Assert.Equal(HashOf(vector["hash"]), header.ComputeHash());
    }

    [Fact]
    public void A_place_and_a_parent_hash_give_timestamp_and_prev_randao() =>
        Assert.All(Cases("headers", "places"), vector =>
        {
            ChunkContext context = RulesOf(GenesisWith(vector)).ContextOf(
                new BlockHeader(), HashOf(vector["parentHash"]), Number(vector["slot"]), (uint)vector["index"]!,
                default, null);
            Assert.Equal(Number(vector["timestamp"]), context.Timestamp);
            Assert.Equal(HashOf(vector["prevRandao"]), context.PrevRandao);
        });

    [Fact]
    public void A_parent_gives_the_base_fee() => Assert.All(Cases("headers", "baseFees"), vector =>
    {
        BlockHeader parent = new()
        {
            GasLimit = Genesis.GasLimit,
            GasUsed = Number(vector["gasUsed"]),
            BaseFeePerGas = Wei(vector["baseFee"]),
            ExtraData = BytesOf(vector["extraData"]),
        };
        Assert.Equal(Wei(vector["next"]), RulesOf(GenesisWith(vector)).BaseFeeAfter(parent));
    });

    [Fact]
    public void A_timestamp_and_the_forks_give_the_rules() => Assert.All(Cases("headers", "forks"), vector =>
    {
        ForkSchedule schedule =
            new(Genesis.Chain with { OsakaTime = (ulong?)vector["osakaTime"] }, ForksOf(vector), ulong.MaxValue);
        ulong time = Number(vector["timestamp"]);
        string rules = schedule.FindObstacle(time) is null ? $"{schedule.Chain.ForkAt(time)}" : "unknown";
        Assert.Equal($"{vector["rules"]}", rules, ignoreCase: true);
    });

    [Fact]
    public void A_slot_and_the_forks_give_the_limits() => Assert.All(Cases("headers", "limits"), vector =>
    {
        GenesisConfig genesis = GenesisWith(vector);
        ulong start = ConsensusTimetable.Create(genesis.Timing).OrThrow().ChunkTimestamp(Number(vector["slot"]), 0);
        GenesisConfig found = new ForkSchedule(genesis.Chain, ForksOf(vector), ulong.MaxValue).LimitsAt(genesis, start);
        JsonNode slot = vector["slotLimits"]!;
        Assert.Equal(
            (Number(vector["gasLimit"]), Number(slot["gas"]), Number(slot["dataBytes"]), Number(slot["transactions"])),
            (found.GasLimit, found.SlotLimits.Gas, found.SlotLimits.DataBytes, found.SlotLimits.Transactions));
    });

    [Fact]
    public void Postings_in_each_body_format_give_their_blocks()
    {
        using Derived chain = new();
        foreach (JsonNode posting in Cases("checkpoints", "accepted"))
        {
            ImmutableArray<Bytes> blobs = [BlobOf(posting)];
            JsonNode[] events = Items(posting, "checkpoints");
            Assert.Null(FindFault(events[^1], blobs));
            ImmutableArray<CheckpointData> checkpoints =
                Accepted(CheckpointBatch.Decode(Accepted(BlobFrame.Decode(blobs))));
            Assert.Equal(events.Select(one => HashOf(one["payloadHash"])), checkpoints.Select(one => one.Header.Hash));
            foreach ((JsonNode vector, CheckpointData data) in events.Zip(checkpoints))
            {
                Assert.Equal(BytesOf(vector["header"]).ToArray(), data.Header.Encode());
                Assert.Equal(data, Accepted(Accepted(OpenedBody.Open(blobs)).Find(data.Header.Hash, data.Header.Slot)));
                Assert.Equal(
                    Items(vector, "blocks").Select(block => block.ToJsonString()),
                    chain.Execute(data)?.Select(block => Describe(block).ToJsonString()));
            }
        }
    }

    [Fact]
    public void A_first_blob_with_bad_attestations_is_invalid()
    {
        JsonNode posting = Cases("checkpoints", "accepted")[0];
        Assert.All(Cases("checkpoints", "invalid"), vector =>
            Assert.NotNull(FindFault(Items(posting, "checkpoints")[0], Edited([BlobOf(posting)], vector))));
    }

    [Fact]
    public void An_attested_checkpoint_that_breaks_a_rule_is_unreadable_or_diverged() =>
        Assert.All(Cases("checkpoints", "rejected"), vector =>
        {
            using Derived chain = new();
            ImmutableArray<Bytes> blobs = [BlobOf(vector)];
            Assert.Null(FindFault(vector, blobs));
            string verdict =
                !CheckpointData.FromFrame(Accepted(BlobFrame.Decode(blobs))).TryGet(out CheckpointData? data, out _)
                    ? "unreadable"
                : chain.Execute(data) is null ? "diverged"
                : "followed";
            Assert.Equal($"{vector["verdict"]}", verdict);
        });

    [Fact]
    public void The_events_of_a_range_give_its_proof_statement() => Assert.All(Cases("proofs", "ranges"), vector =>
    {
        JsonNode[] events = Cases("proofs", "checkpoints");
        EpochStatement? statement = EpochStatement.Between(
            Number(vector["l1ChainId"]), Genesis.Rollup, Number(vector["proven"]), Number(vector["to"]), Find);
        Assert.Equal(HashOf(vector["statement"]), statement?.Hash);

        PostedCheckpoint Find(ulong number)
        {
            JsonNode one = events[number];
            CheckpointRecord record = new(
                HashOf(one["payloadHash"]), HashOf(one["blobsHash"]), Number(one["slot"]), Number(one["depositCount"]));
            return new PostedCheckpoint(number, record, default, 0, default);
        }
    });

    private static JsonNode Read(string file) =>
        JsonNode.Parse(File.ReadAllText(Checkout.PathOf($"tests/vectors/derivation/{file}.json")))!;

    private static JsonNode[] Cases(string file, string key)
    {
        JsonNode[] cases = Items(Read(file), key);
        Assert.NotEmpty(cases);
        return cases;
    }

    private static JsonNode[] Items(JsonNode node, string key) => [.. node[key]!.AsArray().OfType<JsonNode>()];

    private static ulong Number(JsonNode? node) => (ulong)node!;

    private static UInt256 Wei(JsonNode? node) => UInt256.Parse($"{node}");

    private static Bytes BytesOf(JsonNode? node) => Bytes.FromHex($"{node}");

    private static Hash256 HashOf(JsonNode? node) => new(BytesOf(node).Span);

    private static Address AddressOf(JsonNode? node) => new(BytesOf(node).Span);

    private static T Accepted<T>(BlobResult<T> result) => Assert.IsType<BlobResult<T>.Ok>(result).Value;

    private static BlockRules RulesOf(GenesisConfig genesis) =>
        new(genesis, ConsensusTimetable.Create(genesis.Timing).OrThrow());

    private static InboxMessage MessageOf(JsonNode vector) => new(
        Number(vector["index"]), AddressOf(vector["sender"]), AddressOf(vector["to"]), Wei(vector["value"]),
        Number(vector["gasLimit"]), BytesOf(vector["data"]));

    private static ImmutableArray<L2Fork> ForksOf(JsonNode vector) =>
        [.. Items(vector, "forks").Select(fork => new L2Fork(HashOf(fork["name"]), Number(fork["time"])))];

    private static GenesisConfig GenesisWith(JsonNode vector)
    {
        JsonNode file = Read("genesis");
        foreach (string part in (string[])["timing", "fees"])
        {
            foreach ((string key, JsonNode? value) in vector[part]?.AsObject() ?? [])
            {
                file[part]![key] = value?.DeepClone();
            }
        }

        GenesisReading reading = GenesisFile.Parse(file.ToJsonString());
        Assert.Empty((reading as GenesisReading.Refused)?.Faults ?? []);
        return ((GenesisReading.Read)reading).Genesis;
    }

    private static BlobFrame FrameOf(JsonNode vector)
    {
        UInt128 signers = UInt128.Parse($"{vector["signers"]}", CultureInfo.InvariantCulture);
        IEnumerable<byte[]> signatures =
            Pattern((int)UInt128.PopCount(signers) * CompactSignature.Length).Chunk(CompactSignature.Length);
        return new BlobFrame(
            new((AttestationKind)(byte)vector["kind"]!, signers, [.. signatures.Select(s => CompactSignature.Read(s))]),
            Pattern((int)vector["storedLength"]!),
            (int)vector["bodyLength"]!,
            (BodyCompression)(byte)vector["format"]!);

        static byte[] Pattern(int length) => [.. Enumerable.Range(0, length).Select(i => (byte)(255 - (i % 251)))];
    }

    private static Bytes BlobOf(JsonNode vector)
    {
        byte[] blob = new byte[Kzg.BlobLength];
        BytesOf(vector["blob"]).Span.CopyTo(blob);
        return blob;
    }

    private static ImmutableArray<Bytes> Edited(ImmutableArray<Bytes> blobs, JsonNode vector)
    {
        byte[] all = [.. blobs.SelectMany(blob => blob.ToArray())];
        BytesOf(vector["bytes"]).Span.CopyTo(all.AsSpan((int)vector["offset"]!));
        return [.. all.Chunk(Kzg.BlobLength).Select(blob => (Bytes)blob)];
    }

    private static AttestationFault? FindFault(JsonNode posted, ImmutableArray<Bytes> blobs)
    {
        CommitteeResult drawn = Committee.Of(0, [.. Cases("checkpoints", "committee").Select(AddressOf)], default);
        return AttestationCheck.Find(
            new SigningDomains(Genesis.Context),
            Assert.IsType<CommitteeResult.Formed>(drawn).Committee,
            new CheckpointRecord(HashOf(posted["payloadHash"]), default, Number(posted["slot"]), 0),
            blobs[0].Span);
    }

    private static JsonObject Describe(VerifiedChunk block) => new()
    {
        ["hash"] = block.Hash.ToString(),
        ["stateRoot"] = block.Header.StateRoot.ToString(),
        ["receiptsRoot"] = block.Header.ReceiptsRoot.ToString(),
        ["timestamp"] = block.Header.Timestamp,
        ["gasUsed"] = block.Header.GasUsed,
        ["baseFee"] = block.Header.BaseFeePerGas.ToString(),
        ["extraData"] = block.Header.ExtraData.ToString(),
        ["dataUsed"] = block.Used.Data,
    };

    /// <summary>Executes checkpoints from block 0 on, with the parts that a follower uses, and without an L1.</summary>
    private sealed class Derived : IBlockHashes, IDisposable
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("derivation").FullName;
        private readonly Inbox _inbox =
            Cases("deposits", "messages").Aggregate(Inbox.Empty, (inbox, one) => inbox.Add(MessageOf(one)));

        private readonly ChunkVerifier _verifier = new(new SenderCache(), TimeProvider.System, 1);
        private readonly BlockRules _rules = RulesOf(Genesis);
        private readonly List<BlockHeader> _blocks;
        private readonly WorldState _world;
        private StateLayer _state;
        private Hash256 _inHash;

        public Derived()
        {
            _world = WorldState.Open(_folder, new WorldStateOptions());
            _blocks = [GenesisBlock.HeaderOf(Genesis, GenesisWorld.Fill(_world, Genesis))];
            _state = _world.Flattened;
        }

        public Hash256 GetBlockHash(ulong number) => _blocks[(int)number].ComputeHash();

        /// <summary>The checkpoint's blocks; null if one of them is wrong.</summary>
        public List<VerifiedChunk>? Execute(CheckpointData data)
        {
            List<VerifiedChunk> blocks = [];
            ChunkLimits used = default;
            foreach (ChunkData chunk in data.Chunks)
            {
                if (Verify(chunk, used) is not { } block)
                {
                    return null;
                }

                (ulong gas, int transactions, long bytes) = block.Used;
                used = new ChunkLimits(used.Gas + gas, used.Transactions + transactions, used.Data + bytes);
                _state = ((WorldStateLayer)block.State).Layer;
                _blocks.Add(block.Header);
                blocks.Add(block);
            }

            _inHash = data.Header.InHash;
            return blocks;
        }

        public void Dispose()
        {
            _world.Dispose();
            Directory.Delete(_folder, recursive: true);
        }

        private VerifiedChunk? Verify(ChunkData chunk, ChunkLimits used)
        {
            (ChunkHeader header, BlockHeader block) = (chunk.Header, chunk.Header.Block);
            if (DepositRule.Expect(_inbox, _inHash, header.Index, header.InHash, DepositLimits.Default)
                is not DepositOutcome.Expected deposits)
            {
                return null;
            }

            TransactionRules rules = new() { ChainId = Genesis.Chain.ChainId, AllowDeposits = true };
            IEnumerable<Transaction> transactions = chunk.Transactions.Select(raw =>
                Assert.IsType<TransactionDecoding.Decoded>(Transaction.Decode(raw.Span, rules)).Transaction);
            ChunkContext context = _rules.ContextOf(
                _blocks[^1], _blocks[^1].ComputeHash(), header.Slot, header.Index, block.FeeRecipient, this,
                block.ExtraData);
            using ChunkVerification session = _verifier.Open(
                new WorldStateLayer(_state, block.Number),
                context with { Deposits = deposits.Transactions },
                _rules.LimitsAfter(in used));
            VerificationResult result = session.Append(
                [.. transactions], block, DateTimeOffset.MaxValue, TestContext.Current.CancellationToken);
            return (result as VerificationResult.Valid)?.Chunk;
        }
    }
}
