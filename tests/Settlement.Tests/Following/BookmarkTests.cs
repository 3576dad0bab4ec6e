using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Pool;
using Cloud.Execution.State;
using Cloud.Execution.Verification;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Tests.Support;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Tests.Following;

/// <summary>A node's follower resumes at checkpoint 1. The test writes the watcher's log, so it needs no L1.</summary>
public sealed class BookmarkTests : IDisposable, IVerifiedChain
{
    private static readonly Address Rollup = Address.Parse(new string('1', 40));
    private static readonly SigningDomains Domains = new(new SigningContext(TestRollup.L2ChainId, Rollup));
    private static readonly byte[] Key = TestRollup.Key("member");
    private static readonly Address Member = Anvil.AddressOf(Key);

    private readonly TemporaryFolder _folder = new();
    private readonly TestChain _chain = new(new TestBlockRules(genesisTime: 1000, slotDuration: 12));
    private readonly BlobArchive _blobs;
    private readonly StoredWatcher _watcher;
    private RollupState _contract = RollupState.Genesis(default);
    private ulong _height;

    public BookmarkTests()
    {
        _blobs = new BlobArchive(new FolderStore(Path.Combine(_folder.Path, "blobs")), null);
        _watcher = StoredWatcher.Open(
            Path.Combine(_folder.Path, "watcher"), null!, new() { Rollup = Rollup, GenesisHash = default });
        _watcher.HasLoop = true;
        Committee committee = ((CommitteeResult.Formed)Committee.Of(0, [Member], default)).Committee;
        AbiTuple drawn = new AbiTuple().Add(committee.Seed).Add(new CommitteeTree(committee).Commitment)
            .AddArray(new AbiTuple().Add(Member));
        Emit([RollupAbi.CommitteeDrawnTopic, Word(0)], drawn);
    }

    FollowerOrigin? IVerifiedChain.Origin => null;

    ulong IVerifiedChain.Height => _chain.Head.Number;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _watcher.Dispose();
        _chain.Dispose();
        _folder.Dispose();
    }

    bool IVerifiedChain.Has(ulong number, Hash256 hash) => _chain.GetBlockHash(number) == hash;

    bool IVerifiedChain.HasVerified(ulong number, Hash256 hash) => _chain.GetBlockHash(number) == hash;

    // The replica has pruned every block, and keeps only the headers.
    StateLayer? IVerifiedChain.FindState(ulong number, Hash256 hash) => null;

    [Fact]
    public async Task It_goes_on_although_the_replica_has_pruned_the_block_of_its_bookmark()
    {
        await PostAndBookmarkAsync();
        await PostAsync(slot: 2);
        Follower follower = Resume();

        Assert.Single((await follower.StepAsync(Cancel)).OfType<FollowerEvent.Followed>());
        Assert.Equal((2UL, _chain.HeadHash, null), (follower.Tip.Posted.Number, follower.Tip.BlockHash, follower.Halt));
    }

    [Fact]
    public async Task It_forgets_a_bookmark_that_L1_has_pruned_and_follows_the_new_chain()
    {
        var genesis = _chain.Mark();
        await PostAndBookmarkAsync();
        Emit([RollupAbi.ChainPrunedTopic], new AbiTuple().Add(0UL).Add(1UL));
        _chain.Reset(genesis);
        await PostAsync(slot: 2);
        Follower follower = Resume();

        Assert.Equal(new FollowerEvent.RolledBack(0), Assert.Single(await follower.StepAsync(Cancel)));
        Assert.Null(new FollowerBookmarks(_watcher).Find(SharedState.BookmarkName));
        await follower.StepAsync(Cancel);
        Assert.Equal((1UL, _chain.HeadHash, null), (follower.Tip.Posted.Number, follower.Tip.BlockHash, follower.Halt));
    }

    private static Hash256 Word(ulong number) => new(new AbiTuple().Add(number).Encode());

    private Follower Resume()
    {
        Follower follower = new(
            _watcher,
            new SharedState(this, new FollowerBookmarks(_watcher)),
            new CheckpointReader(_watcher, _blobs, Domains, 4),
            _chain.Rules,
            new ChunkVerifier(new SenderCache(), TimeProvider.System, 1),
            new FollowerOptions
            {
                Genesis = TestChain.Genesis,
                Transactions = new TransactionRules { ChainId = TestRollup.L2ChainId },
            },
            TimeProvider.System);
        Assert.Equal(1UL, follower.Tip.Posted.Record.Slot);
        return follower;
    }

    private async Task PostAndBookmarkAsync()
    {
        CheckpointHeader header = await PostAsync(slot: 1);
        new FollowerBookmarks(_watcher).Set(
            SharedState.BookmarkName,
            [new FollowedCheckpoint(_contract.Pending, header, _chain.Head, _chain.HeadHash, null)],
            [_chain.GetBlockHash(0), _chain.HeadHash]);
    }

    private async Task<CheckpointHeader> PostAsync(ulong slot)
    {
        CheckpointData data = _chain.Build(slot, _contract.Pending.Record.PayloadHash, Member, chunks: 2, transfers: 1);
        Statement signOff = new(Duty.CheckpointAttestation(slot, AttestationKind.Executed), data.Header.Hash);
        CompactSignature signature = CompactSignature.From(Secp256k1.Sign(Key, Domains.Digest(signOff)));
        Assert.True(data.ToFrame(new BlobAttestations(AttestationKind.Executed, 1, [signature])).Encode()
            .TryGet(out ImmutableArray<Bytes> blobs, out _));
        Hash256 blob = KnownBlobs.HashOf(blobs[0].Span)!.Value;
        Assert.True(await _blobs.KeepAsync([blob], blobs, Cancel));
        Emit(
            [RollupAbi.CheckpointProposedTopic, Word(_contract.Pending.Number + 1), data.Header.Hash],
            new AbiTuple().Add(CheckpointRecord.HashOfBlobs([blob])).Add(slot).Add(0UL));
        _ = _watcher.Find(log =>
        {
            log.Add(new PostingRecord(PostingRecord.IdOf(_contract.Pending), [blob], [], data.Header, []));
            return log;
        });
        return data.Header;
    }

    /// <summary>Appends an L1 block with one event.</summary>
    private void Emit(ImmutableArray<Hash256> topics, AbiTuple data)
    {
        L1BlockRef id = new(++_height, Word(_height));
        L1Block header = new(id.Number, id.Hash, Word(id.Number - 1), id.Number, default, 0, 0, 0);
        L1Log emitted = new(Rollup, topics, data.Encode(), id.Number, id.Hash, id.Hash, 0);
        (WatchedBlock block, string? fault) = WatchedBlock.Of(header, [emitted], _contract);
        Assert.Null(fault);
        _contract = block.After;
        _ = _watcher.Find(log =>
        {
            log.Append([new WatchStep.Added(block)], [], new WatchPlace(id, id, null));
            return log;
        });
    }
}
