using System.Collections.Immutable;
using Cloud.Deployment.Fees;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Building;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Replica.Blocks;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Watching;
using Cloud.Testing.Load;

namespace Cloud.Bench.Economics;

/// <summary>A rollup's blocks, built by the product's builder and fee rule and locked, without waiting.</summary>
internal sealed class DrivenChain : IBacklog, ILockedCheckpoints, IDisposable
{
    private readonly GenesisConfig _genesis;
    private readonly BlockRules _rules;
    private readonly HonestTarget _target;
    private readonly WorldState _world;
    private readonly SigningDomains _domains;
    private readonly Dictionary<Address, byte[]> _validators;
    private readonly List<LockedCheckpoint> _locked = [];
    private readonly Dictionary<ulong, Earnings> _earned = [];
    private readonly List<ChunkData> _chunks = [];
    private readonly Dictionary<Address, ulong> _nonces = [];
    private BlockHeader _head;
    private StateLayer _state;
    private Hash256 _parent;
    private long _headData;

    public DrivenChain(RollupDeployment deployment, IEnumerable<byte[]> validators, string folder)
    {
        _genesis = deployment.Genesis;
        _rules = new BlockRules(_genesis, ConsensusTimetable.Create(_genesis.Timing).OrThrow());
        _target = new HonestTarget(_genesis, _genesis.Timing.MaxChunksPerSlot);
        _world = RebuiltRollup.OpenWorld(Path.Combine(folder, "built"), _genesis);
        _domains = new SigningDomains(_genesis.Context);
        _validators =
            validators.ToDictionary(static key => Secp256k1.TryGetAddress(key, out Address own) ? own : default);
        (_head, _state) = (GenesisBlock.HeaderOf(_genesis, deployment.GenesisStateRoot), _world.Flattened);
        Blobs = new BlobArchive(new FolderStore(Path.Combine(folder, "blobs")), null);
    }

    /// <summary>L1's prices as the proposers know them.</summary>
    public FeePolicy Fees { get; } = new();

    public SenderCache Senders { get; } = new();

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

    /// <summary>Has a quorum certify and lock the chunks that were built since the last call.</summary>
    public async Task<LockedCheckpoint> LockAsync(ulong slot, Committee committee, CancellationToken cancellation)
    {
        Address proposer = committee.ProposerAt(slot);
        ChunkData[] chunks = [.. _chunks];
        _chunks.Clear();
        BlockHeader[] blocks = [.. chunks.Select(static chunk => chunk.Header.Block)];
        _earned[slot] = blocks.Aggregate(
            default(Earnings), static (sum, block) => sum.Add(Earnings.Of(block.GasUsed, block.BaseFeePerGas)));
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
            (ulong)blocks.Sum(static block => (long)block.GasUsed));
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

    /// <summary>Builds a slot's next chunk. Its transactions have no tip, and all of them must succeed.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="committee">Its committee.</param>
    /// <param name="traffic">Gives the transactions for the block's timestamp.</param>
    /// <param name="endsSlot">Whether it is the last one of a slot that is not full.</param>
    public BuiltChunk Build(
        ulong slot, Committee committee, Func<ulong, IEnumerable<DemoCall>> traffic, bool endsSlot = false)
    {
        (Address proposer, uint index, Hash256 parentHash) =
            (committee.ProposerAt(slot), (uint)_chunks.Count, _head.ComputeHash());
        ChunkContext context = _rules.ContextOf(_head, parentHash, slot, index, proposer, null, NextTarget());
        WorldStateLayer parent = new(_state, context.Number);
        PoolHead head = new(_head.Number, parentHash, parent, context.BaseFeePerGas, context.GasLimit, context.Fork);
        TransactionPool pool = new(new PoolOptions(), _genesis.Chain.ChainId, head, Senders, TimeProvider.System);
        DemoCall[] calls = [.. traffic(context.Timestamp)];
        foreach (DemoCall call in calls)
        {
            _ = pool.Add(Sign(call, context.BaseFeePerGas));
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
        BuiltChunk built = builder.Chunk!;
        if (built.Receipts.Count(static receipt => receipt.Succeeded) is var done && done != calls.Length)
        {
            throw new InvalidOperationException($"Only {done} of {calls.Length} transactions succeeded.");
        }

        (_head, _state, _headData) = (built.Block.Header, ((WorldStateLayer)built.State).Layer, built.Used.Data);
        bool isLast = endsSlot || index == _genesis.Timing.MaxChunksPerSlot - 1;
        if (isLast && _world.TryFlatten(_state, _head.ComputeHash()))
        {
            _state = _world.Flattened;
        }

        ImmutableArray<Transaction> transactions = built.Block.Transactions;
        _chunks.Add(new ChunkData(
            new ChunkHeader(slot, proposer, index, isLast, default, _head, [.. transactions.Select(one => one.Hash)]),
            [.. transactions.Select(static one => one.Raw)]));
        return built;
    }

    public Address SenderOf(Transaction transaction) => Senders.TryGetSender(transaction, out Address sender)
        ? sender
        : throw new InvalidOperationException($"Transaction {transaction.Hash} has no sender.");

    /// <summary>What the vault has after the last block.</summary>
    public UInt256 ReadVault() =>
        new WorldStateLayer(_state, _head.Number + 1).TryGetAccount(FeeRules.VaultAddress, out Account vault)
            ? vault.Balance
            : default;

    private Bytes NextTarget()
    {
        FeeTerms terms = Fees.Terms();
        ulong fullBlobs = (ulong)_locked.Sum(static one => one.Blobs.Length - 1);
        ulong floor = _target.WithBacklog(terms.FloorAt(Fees.Prices!.Value), fullBlobs, terms);
        return FeeTarget.Encode(_target.For(floor, _rules.BaseFeeAfter(_head), _headData));
    }

    private Transaction Sign(DemoCall call, UInt256 baseFee)
    {
        ulong nonce = _nonces.GetValueOrDefault(call.From.Address);
        _nonces[call.From.Address] = nonce + 1;
        return call.From.Sign(new TransactionFields
        {
            ChainId = _genesis.Chain.ChainId,
            Nonce = nonce,
            MaxFeePerGas = baseFee * 2UL,
            GasLimit = call.Gas,
            To = call.To,
            Data = call.Data,

            // A call without data is a transfer.
            Value = call.Data.Length == 0 ? (ulong)Random.Shared.NextInt64(1L << 48) : 0,
        });
    }
}
