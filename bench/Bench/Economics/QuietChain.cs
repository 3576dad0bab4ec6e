using System.Collections.Immutable;
using Cloud.Execution.Building;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Protocol.Blocks;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Transactions;
using Cloud.Replica.Chains;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Blobs;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Transactions;
using Cloud.Settlement.Watching;
using Cloud.Silo.Rollups;
using Cloud.Testing;

namespace Cloud.Bench.Economics;

/// <summary>A rollup's blocks with one transfer a minute, built and locked slot by slot without waiting.</summary>
internal sealed class QuietChain : IBacklog, ILockedCheckpoints, IDisposable
{
    private const ulong SecondsPerTransfer = 60;

    private readonly GenesisConfig _genesis;
    private readonly BlockRules _rules;
    private readonly WorldState _world;
    private readonly SigningDomains _domains;
    private readonly Dictionary<Address, byte[]> _validators;
    private readonly SenderCache _senders = new();
    private readonly List<LockedCheckpoint> _locked = [];
    private readonly Dictionary<ulong, Earnings> _earned = [];
    private BlockHeader _head;
    private StateLayer _state;
    private Hash256 _parent;
    private ulong _lastTransfer;

    public QuietChain(RollupDeployment deployment, IEnumerable<byte[]> validators, string folder)
    {
        _genesis = deployment.Genesis;
        _rules = new BlockRules(_genesis, ConsensusTimetable.Create(_genesis.Timing).OrThrow());
        _world = RebuiltRollup.OpenWorld(Path.Combine(folder, "built"), _genesis);
        _domains = new SigningDomains(_genesis.Context);
        _validators =
            validators.ToDictionary(static key => Secp256k1.TryGetAddress(key, out Address own) ? own : default);
        (_head, _state) = (GenesisBlock.HeaderOf(_genesis, deployment.GenesisStateRoot), _world.Flattened);
        _lastTransfer = (ulong)_genesis.Timing.Genesis.ToUnixTimeSeconds();
        Blobs = new BlobArchive(new FileBlobStore(Path.Combine(folder, "blobs")), null);
    }

    public ulong Transfers { get; private set; }

    public BlobArchive Blobs { get; }

    public ImmutableArray<LockCertificate> Locks => [.. _locked.Select(static one => one.Lock)];

    public ulong? FirstUnlockedSlot => null;

    public Earnings? EarningsOf(CheckpointHeader header) => _earned[header.Slot];

    public Task<LockCertificate?> FindLockAfterAsync(Hash256 tip, CancellationToken cancellationToken = default) =>
        Task.FromResult(_locked.Find(one => one.Header.Parent == tip)?.Lock);

    public Task<LockedCheckpoint?> CompleteAsync(
        LockCertificate locked, CancellationToken cancellationToken = default) =>
        Task.FromResult(_locked.Find(one => one.Header == locked.Checkpoint));

    public Signature Sign(Address member, Hash256 digest) => Secp256k1.Sign(_validators[member], digest);

    /// <summary>Drops the locks of what L1 has.</summary>
    public void Follow(RollupState state) => _locked.RemoveAll(one => one.Header.Slot <= state.Pending.Record.Slot);

    /// <summary>Builds all chunks of a slot, and has a quorum certify and lock them.</summary>
    public async Task<LockedCheckpoint> LockAsync(ulong slot, Committee committee, CancellationToken cancellation)
    {
        Address proposer = committee.ProposerAt(slot);
        ChunkData[] chunks =
            [.. Enumerable.Range(0, _genesis.Timing.MaxChunksPerSlot).Select(i => Build(slot, (uint)i, proposer))];
        Earnings earned = _earned[slot] = chunks.Select(static chunk => chunk.Header.Block).Aggregate(
            default(Earnings), static (sum, block) => sum.Add(new(block.BaseFeePerGas * block.GasUsed, block.GasUsed)));
        CheckpointHeader header = new(
            slot,
            _parent,
            chunks[0].Header.Block.Number,
            (uint)chunks.Length,
            CheckpointHeader.HashOfChunks([.. chunks.Select(static chunk => chunk.Header.Hash)]),
            _head.ComputeHash(),
            _head.StateRoot,
            default,
            default,
            chunks[0].Header.Block.Timestamp,
            proposer,
            earned.Gas);
        _parent = header.Hash;
        CheckpointCertificate certificate =
            new(_genesis.Context, slot, AttestationKind.Executed, header.Hash, Vote(AttestationKind.Executed));
        BlobFrame frame = CheckpointBody.Pack(new(header, [.. chunks]), BlobAttestations.From(certificate));
        ImmutableArray<Bytes> blobs = ((BlobResult<ImmutableArray<Bytes>>.Ok)frame.Encode()).Value;
        LockedBlobs named = new([.. blobs.Select(static blob => KnownBlobs.HashOf(blob.Span)!.Value)]);
        await Blobs.KeepAsync(named.VersionedHashes, blobs, cancellation);
        LockCertificate locked = new(_genesis.Context, header, Vote(AttestationKind.Locked))
        {
            Data = new DataCertificate(named, Quorum(named.MessageOf(_genesis.Context, slot, header.Hash).Digest)),
        };
        _locked.Add(new LockedCheckpoint(locked, blobs));
        return _locked[^1];

        SignerSet Vote(AttestationKind kind) =>
            Quorum(_domains.Digest(new Statement(Duty.CheckpointAttestation(slot, kind), header.Hash)));

        SignerSet Quorum(Hash256 digest) => SignerSet.Of(committee.Members.Take(committee.Quorum)
            .Select((member, place) => KeyValuePair.Create(place, Sign(member, digest))));
    }

    public void Dispose() => _world.Dispose();

    private ChunkData Build(ulong slot, uint index, Address proposer)
    {
        Hash256 parentHash = _head.ComputeHash();
        ChunkContext context = _rules.ContextOf(_head, parentHash, slot, index, proposer, null);
        WorldStateLayer parent = new(_state, context.Number);
        PoolHead head = new(_head.Number, parentHash, parent, context.BaseFeePerGas, context.GasLimit, context.Fork);
        TransactionPool pool = new(new PoolOptions(), _genesis.Chain.ChainId, head, _senders, TimeProvider.System);
        if (context.Timestamp >= _lastTransfer + SecondsPerTransfer)
        {
            _lastTransfer += SecondsPerTransfer;
            _ = pool.Add(TestAccount.Of(0).Sign(new TransactionFields
            {
                ChainId = _genesis.Chain.ChainId,
                Nonce = Transfers,
                MaxFeePerGas = context.BaseFeePerGas * 2UL,
                GasLimit = 21_000,
                To = new Address(Keccak256.Hash(BitConverter.GetBytes(Transfers)).ToArray().AsSpan(12)),
                Value = 1_000_003 * (Transfers + 1),
            }));
        }

        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        ChunkPlan plan = new()
        {
            Parent = parent,
            Context = context,
            Limits = _rules.LimitsAfter(default),
            Schedule = new FlashblockSchedule(now, now + TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1)),
        };
        using ChunkBuilder builder = new(plan, pool, TimeProvider.System);
        builder.Fill(CancellationToken.None);
        builder.Close(FillOutcome.ChunkFull);
        builder.Confirm();
        ImmutableArray<Transaction> transactions = builder.Chunk!.Block.Transactions;
        Transfers += (ulong)transactions.Length;
        (_head, _state) = (builder.Chunk.Block.Header, ((WorldStateLayer)builder.Chunk.State).Layer);
        bool isLast = index == _genesis.Timing.MaxChunksPerSlot - 1;
        if (isLast && _world.TryFlatten(_state, _head.ComputeHash()))
        {
            _state = _world.Flattened;
        }

        return new ChunkData(
            new ChunkHeader(slot, proposer, index, isLast, default, _head, [.. transactions.Select(one => one.Hash)]),
            [.. transactions.Select(static one => one.Raw)]);
    }
}
