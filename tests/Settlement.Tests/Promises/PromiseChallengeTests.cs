using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.L1.Blobs;
using Cloud.L1.JsonRpc;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Protocol.Voting;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Promises;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Promises;

/// <summary>A committee of four on a real L1, and promises of its slot 1.</summary>
[Trait("Category", "EndToEnd")]
public sealed class PromiseChallengeTests : IAsyncLifetime
{
    private Anvil _anvil = null!;
    private TestRollup _rollup = null!;
    private TestChain _chain = null!;
    private BeaconBlobSource _beacon = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static Address User => TestKeys.Signer("user").Address;

    private Committee Committee => _rollup.CommitteeOf(1);

    private UInt256 Penalty => _rollup.Parameters.Stake * 17UL / 100UL;

    public async ValueTask InitializeAsync()
    {
        _anvil = await Anvil.StartAsync();
        _beacon = new(new() { Endpoint = _anvil.Address, BlockId = BeaconBlockId.Number }, TimeProvider.System);
        await _anvil.AskAsync("anvil_setBalance", User.ToString(), "0x56bc75e2d63100000");
    }

    public async ValueTask DisposeAsync()
    {
        _beacon.Dispose();
        _chain.Dispose();
        await _anvil.DisposeAsync();
    }

    [Theory]
    [InlineData(1, Traits = ["Contract", "1"])]
    [InlineData(3, Traits = ["Contract", "3"])]
    [InlineData(TestRollup.Newest)]
    public async Task A_second_certificate_costs_what_the_status_and_the_dry_run_say_and_only_once(int version)
    {
        await StartAsync(version);
        (CheckpointData first, CheckpointData second) = BuildTwo();
        SignedPromise promise = PromiseOf(first, signers: 0..3);
        SignedStatement[] other = [.. SignedStatement.In(PromiseOf(second, signers: 1..4).Proof)];
        Penalties penalties = await Penalties.ReadAsync(_anvil.Client, _rollup.Address, Cancel);
        UInt256 shown = penalties.Of(penalties.Equivocation, _rollup.Parameters.Stake);

        ChallengeStep.Slashed[] quoted = Slashed(await SlashAsync(promise, other, isDryRun: true));
        Assert.Equal(0UL, await _anvil.Client.GetNonceAsync(User, BlockTag.Pending, Cancel));
        UInt256 before = await BalanceAsync();
        ChallengeStep.Slashed[] done = Slashed(await SlashAsync(promise, other));

        Assert.Equal([Committee.ProposerAt(1), .. Committee.Members[1..3]], done.Select(step => step.Validator));
        Assert.Equal((Liability.Of(promise.Proof.Rungs[1])!.Producer, shown), (done[0].Validator, done[0].Penalty));
        Assert.Equal(Penalty * 3UL, Sum(done, step => step.Penalty));
        Assert.Equal(quoted.Select(step => (step.Penalty, step.Reward)), done.Select(s => (s.Penalty, s.Reward)));
        Assert.All(quoted.Zip(done), pair => Assert.True(pair.First.Expense.Gas >= pair.Second.Expense.Gas));
        Assert.Equal(before + Sum(done, step => step.Reward) - Sum(done, s => s.Expense.Wei), await BalanceAsync());
        Assert.All(await SlashAsync(promise, other), step => AssertFruitless("has paid for that", step));
    }

    [Fact]
    public async Task Another_checkpoint_of_a_locked_slot_on_L1_is_evidence_and_the_locked_one_is_none()
    {
        await StartAsync();
        (CheckpointData locked, CheckpointData posted) = BuildTwo();
        await _rollup.ProposeAsync(posted.Header, BlobsOf(posted));

        // After the proof the slot has left the contract's state.
        await _rollup.ProposeInAsync(2);
        await _rollup.SendAsync(_rollup.SubmitProof(2, _rollup.Tip, null, await _rollup.ProofAsync(2)));
        SignedPromise kept = PromiseOf(posted, signers: 0..3);
        Assert.Equal("the promise holds: it is in checkpoint 1 on L1", (await ChallengeAsync(kept)).Fate);
        AssertFruitless("nobody can be slashed", Assert.Single(await SlashAsync(kept, [])));

        SignedPromise broken = PromiseOf(locked, signers: 0..3, _rollup.Lock(locked.Header));
        Assert.StartsWith("the promise is broken", (await ChallengeAsync(broken)).Fate, StringComparison.Ordinal);
        ChallengeStep.Slashed[] done = Slashed(await SlashAsync(broken, []));
        Assert.Equal(Committee.Members[..3], done.Select(step => step.Validator));
        Assert.All(done, step => Assert.Equal(Penalty, step.Penalty));
    }

    [Fact]
    public async Task A_withheld_lock_is_called_for_from_its_proof_and_the_voter_that_skips_it_pays()
    {
        await StartAsync();
        CheckpointData data = BuildTwo().First;
        SignedPromise promise = PromiseOf(data, signers: 0..3, _rollup.Lock(data.Header, votes: 4));
        PromiseChallenge early = await ChallengeAsync(promise);
        Assert.True(early.AwaitsLockedCheckpoint);
        AssertFruitless("inclusion window is still open", await early.CallAsync(Cancel));

        // Enough blocks before the next reading that it takes them in ranges.
        await _anvil.AskAsync("anvil_mine", 120);
        await _rollup.GoToSlotAsync(2);
        Assert.IsType<ChallengeStep.Called>(await (await ChallengeAsync(promise)).CallAsync(Cancel));
        AssertFruitless("on L1 already", await (await ChallengeAsync(promise)).CallAsync(Cancel));

        await _rollup.ProposeInAsync(5);
        Assert.Equal("the promise is broken: L1 has skipped slot 1", (await ChallengeAsync(promise)).Fate);
        ChallengeStep.Slashed skipper = Assert.Single(Slashed(await SlashAsync(promise, [])));
        Assert.Equal((_rollup.CommitteeOf(5).ProposerAt(5), Penalty), (skipper.Validator, skipper.Penalty));
        AssertFruitless("has paid for that", Assert.Single(await SlashAsync(promise, [])));
    }

    [Fact]
    public async Task Signatures_of_strangers_and_false_ones_cost_the_user_nothing()
    {
        await StartAsync();
        (CheckpointData first, CheckpointData second) = BuildTwo();
        (Statement one, Statement two) = (first.Chunks[0].Header.Statement, second.Chunks[0].Header.Statement);
        SignedPromise promise = PromiseOf(first, signers: 0..3);
        byte[] stranger = TestRollup.Key("stranger");
        SignedStatement[] junk =
        [
            new(one, Secp256k1.Sign(stranger, _rollup.Domains.Digest(one))),
            new(two, Secp256k1.Sign(stranger, _rollup.Domains.Digest(two))),
            new(two, Sign(Committee.ProposerAt(1), one)),
            new(two, default),
        ];
        AssertFruitless("nothing is left of its stake", Assert.Single(await SlashAsync(promise, junk)));
        Assert.Equal(0UL, await _anvil.Client.GetNonceAsync(User, BlockTag.Pending, Cancel));

        Committee other = ((CommitteeResult.Formed)Committee.Of(0, Committee.Members[..3], default)).Committee;
        promise = promise with { Proof = promise.Proof with { Committee = other } };
        PromiseChallenge foreign = await ChallengeAsync(promise);
        Assert.StartsWith("the proof promises nothing", foreign.Fate, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, Traits = ["Contract", "3"])]
    [InlineData(4)]
    public async Task A_committed_proof_slashes_who_commits_twice_and_from_version_4_who_skips(int version)
    {
        await StartAsync(version);
        (CheckpointData first, CheckpointData second) = BuildTwo();
        SignedPromise promise = CommitOf(first, signers: 0..3);
        await _rollup.ProposeAsync(second.Header, BlobsOf(second));
        SignedPromise kept = CommitOf(second, signers: 1..4);
        Assert.StartsWith("the promise holds", (await ChallengeAsync(kept)).Fate, StringComparison.Ordinal);
        Assert.StartsWith("the promise is broken", (await ChallengeAsync(promise)).Fate, StringComparison.Ordinal);
        ChallengeStep.Slashed[] twice = Slashed(await SlashAsync(promise, [.. SignedStatement.In(kept.Proof)]));
        Assert.Equal(Committee.Members[1..3], twice.Select(static step => step.Validator));

        ((Duty duty, Hash256 proposal), Signature commit) = SignedStatement.In(promise.Proof).First();
        Hash256 skip = new SkipRange(default, 2, SkipKind.Bonded).MessageOf(_rollup.Context).Digest;
        SignedSkip signed = new(0, 0, 2, Secp256k1.Sign(_rollup.KeyOf(Committee.Members[0]), skip));
        Evidence listed = new Evidence.SkippedCommit(_rollup.Context, 2, 0, duty.Producer, proposal, commit, signed);
        ChallengeStep step =
            Assert.Single(await (await ChallengeAsync(promise)).SlashAsync([], [listed], Cancel).ToListAsync(Cancel));
        if (version == 3)
        {
            AssertFruitless("skipped view 0 of slot 2, but this contract takes no stake for that", step);
        }
        else
        {
            ChallengeStep.Slashed slashed = Assert.IsType<ChallengeStep.Slashed>(step);
            Assert.Equal((Committee.Members[0], Penalty), (slashed.Validator, slashed.Penalty));
        }
    }

    private static ChallengeStep.Slashed[] Slashed(List<ChallengeStep> steps) =>
        [.. steps.Select(static step => Assert.IsType<ChallengeStep.Slashed>(step))];

    private static UInt256 Sum(ChallengeStep.Slashed[] steps, Func<ChallengeStep.Slashed, UInt256> part) =>
        steps.Aggregate(UInt256.Zero, (sum, step) => sum + part(step));

    private static void AssertFruitless(string reason, ChallengeStep step) =>
        Assert.Contains(reason, Assert.IsType<ChallengeStep.Fruitless>(step).Reason, StringComparison.Ordinal);

    private async Task StartAsync(int version = TestRollup.Newest)
    {
        _rollup = await TestRollup.StartAsync(_anvil, change: p => p with { CallWindow = 2 }, version: version);
        _chain = new TestChain(new TestBlockRules(_rollup.Parameters.GenesisTime, _rollup.Parameters.SlotDuration));
        await _rollup.GoToSlotAsync(1);
    }

    private (CheckpointData First, CheckpointData Second) BuildTwo()
    {
        (BlockHeader, Hash256, StateLayer, ulong[]) start = _chain.Mark();
        CheckpointData first = _chain.Build(1, default, Committee.ProposerAt(1), 1, 1);
        _chain.Reset(start);
        return (first, _chain.Build(1, default, Committee.ProposerAt(1), 1, 2));
    }

    private BlobSidecar BlobsOf(CheckpointData data)
    {
        Assert.True(data.ToFrame(_rollup.Attest(data.Header)).Encode().TryGet(out ImmutableArray<Bytes> blobs, out _));
        return Sidecars.Of([.. blobs]);
    }

    private Signature Sign(Address member, Statement statement) =>
        Secp256k1.Sign(_rollup.KeyOf(member), _rollup.Domains.Digest(statement));

    /// <summary>The proof of the checkpoint's first transaction, as it comes back from a file.</summary>
    private SignedPromise PromiseOf(CheckpointData data, Range signers, LockCertificate? locked = null)
    {
        ChunkHeader chunk = data.Chunks[0].Header;
        Statement vote = new(Duty.ChunkAttestation(1, chunk.Producer, 0, AttestationKind.Executed), chunk.Hash);
        SignerSet quorum = SignerSet.Of(
            Committee.Members[signers].Select(one => KeyValuePair.Create(Committee.IndexOf(one), Sign(one, vote))));
        ChunkProposal proposal = new(_rollup.Context, chunk, Sign(chunk.Producer, chunk.Statement));
        List<ProofRung> rungs =
        [
            new ProofRung.Proposed(proposal, 0, default, []),
            new ProofRung.Attested(
                new(_rollup.Context, 1, chunk.Producer, 0, AttestationKind.Executed, chunk.Hash, quorum)),
        ];
        if (locked is not null)
        {
            CheckpointCertificate? first = _rollup.Attest(data.Header).ToCertificate(_rollup.Context, data.Header);
            rungs.Add(new ProofRung.Locked(locked, [chunk.Hash]) { WholeLock = locked, Attestations = first });
        }

        byte[] file = TransactionProofJson.Write(new(_rollup.Context, chunk.Transactions[0], Committee, [.. rungs]));
        TransactionProof proof = Assert.IsType<ProofReading.Ok>(TransactionProofJson.Read(file)).Proof;
        Assert.True(new ProofVerifier().Verify(proof).IsSound);
        return SignedPromise.Of(proof)!;
    }

    /// <summary>The proof of the checkpoint's first transaction by the commits of slot 2, which adopts it.</summary>
    private SignedPromise CommitOf(CheckpointData data, Range signers)
    {
        ChunkHeader chunk = data.Chunks[0].Header;
        Proposal proposal = Proposal.Of(new ViewId(2, 0), null, [data.Header], isLast: true);
        Statement commit = proposal.StatementOf(AttestationKind.Commit, Committee.ProposerAt(2));
        SignerSet quorum = SignerSet.Of(
            Committee.Members[signers].Select(one => KeyValuePair.Create(Committee.IndexOf(one), Sign(one, commit))));
        ProofRung.Committed rung = new(
            new ViewCertificate(_rollup.Context, IsCommit: true, proposal, quorum),
            [data.Header],
            [chunk.Hash],
            new ProofRung.Proposed(new ChunkProposal(_rollup.Context, chunk, default), 0, default, []));
        TransactionProof proof = new(_rollup.Context, chunk.Transactions[0], Committee, [rung]);
        Assert.True(new ProofVerifier().Verify(proof).IsSound);
        return SignedPromise.Of(proof)!;
    }

    private async Task<UInt256> BalanceAsync() =>
        await _anvil.Client.GetBalanceAsync(User, BlockTag.Latest, Cancel);

    private async Task<List<ChallengeStep>> SlashAsync(
        SignedPromise promise, SignedStatement[] others, bool isDryRun = false) =>
        await (await ChallengeAsync(promise, isDryRun)).SlashAsync(others, [], Cancel).ToListAsync(Cancel);

    private async Task<PromiseChallenge> ChallengeAsync(SignedPromise promise, bool isDryRun = false)
    {
        DeployedRollup deployed = await DeployedRollup.ReadAsync(_anvil.Client, _rollup.Address, Cancel);
        SlotOnL1 slot =
            await SlotOnL1.ReadAsync(_anvil.Client, _beacon, _rollup.Context, deployed, null, promise.Slot, Cancel);
        (TimeSpan timeout, TimeSpan poll) = (TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(2));
        L1Sender user = new(_anvil.Client, TestKeys.Signer("user"), Anvil.ChainId, timeout, poll, TimeProvider.System);
        return new PromiseChallenge(promise, slot, user, isDryRun);
    }
}
