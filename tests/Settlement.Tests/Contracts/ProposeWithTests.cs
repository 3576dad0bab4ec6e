using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ProposeWithTests(Anvil anvil, ITestOutputHelper output)
{
    [Fact]
    public async Task A_checkpoint_may_have_more_blobs_than_a_transaction()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(1);
        L1Receipt part = await rollup.SendAsync(RollupAbi.PostBlobs, sidecar: Sidecars.Three);
        Hash256[] all = [.. Sidecars.One.VersionedHashes, .. Sidecars.Three.VersionedHashes];
        CheckpointHeader header = rollup.Header(1);
        byte[] proposer = rollup.KeyOf(rollup.CommitteeOf(1).ProposerAt(1));
        Bytes unknown = rollup.ProposeWith(header, all, proposer, parts: [Sidecars.Three.VersionedHashes[..1], Sidecars.Three.VersionedHashes[1..]]);
        Assert.Equal("BlobsNotPosted", (await rollup.RevertAsync(unknown, sidecar: Sidecars.One)).Name);
        Bytes stranger = rollup.ProposeWith(header, all, TestRollup.Key("stranger"), parts: [Sidecars.Three.VersionedHashes]);
        Assert.Equal("NotProposer", (await rollup.RevertAsync(stranger, sidecar: Sidecars.One)).Name);

        Bytes good = rollup.ProposeWith(header, all, proposer, parts: [Sidecars.Three.VersionedHashes]);
        Assert.Equal("NoBlobs()", (await rollup.RevertAsync(good)).ToString());
        L1Receipt receipt = await rollup.SendAsync(good, sidecar: Sidecars.One);
        CheckpointRecord record = new(header.Hash, CheckpointRecord.HashOfBlobs(all), 1, 0);
        Assert.Equal(
            new RollupEvent.CheckpointProposed(1, record), RollupEvent.Read(receipt.LogOf("CheckpointProposed")));
        output.WriteLine($"part {part.GasUsed} gas, checkpoint {receipt.GasUsed}");
    }

    [Fact]
    public async Task Anybody_posts_a_locked_checkpoint_late_and_does_not_answer_for_its_blobs()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 48, validators: 49);
        await rollup.GoToSlotAsync(1);
        CheckpointHeader header = rollup.Header(1);
        Committee committee = rollup.CommitteeOf(1);
        CheckpointLock locked = CheckpointLock.Of(rollup.Lock(header), committee);
        byte[] key = rollup.ValidatorKeys[48];
        await rollup.GoToSlotAsync(3);
        Assert.Equal("SlotClosed(slot: 1, currentSlot: 3)", (await ErrorAsync(null, rollup.KeyOf(committee.ProposerAt(1)))).ToString());
        Assert.Equal("TooFewVotes(votes: 32, quorum: 33)", (await ErrorAsync(CheckpointLock.Of(rollup.Lock(header, 32), committee), key)).ToString());
        Assert.Equal("BadVote", (await ErrorAsync(new CheckpointLock(committee, rollup.Attest(header)), key)).Name);
        Assert.Equal("BadVote", (await ErrorAsync(CheckpointLock.Of(rollup.Lock(rollup.Header(1, salt: 1)), committee), key)).Name);
        Committee other = ((CommitteeResult.Formed)Committee.Of(0, [.. committee.Members.Reverse()], committee.Seed)).Committee;
        Assert.Equal("WrongCommittee(epoch: 0)", (await ErrorAsync(locked with { Committee = other }, key)).ToString());
        BlobAttestations votes = locked.Votes;
        BlobAttestations twice = votes with { Signatures = [.. votes.Signatures[..32], votes.Signatures[0]] };
        Assert.Equal("BadVote(member: 32)", (await ErrorAsync(new CheckpointLock(committee, twice), key)).ToString());

        L1Receipt receipt = await rollup.SendAsync(rollup.ProposeWith(header, Sidecars.One.VersionedHashes, key, locked), sidecar: Sidecars.One);
        Assert.Equal("SlotNotAfterTip(slot: 1, tipSlot: 1)", (await ErrorAsync(locked, key)).ToString());
        rollup.Remember(header, Sidecars.One);
        await rollup.ProposeInAsync(3);
        Assert.Equal(2UL, (await rollup.TipsAsync()).PendingNumber);
        output.WriteLine($"late publication with a committee of 48: {receipt.GasUsed} gas");

        // Its attestations are bad: the slot's proposer never pays, and the publisher had no choice.
        L1Receipt removed = await rollup.SendAsync(RollupCalls.Invalidate(rollup.Accuse(1, Sidecars.One)));
        Assert.Empty(removed.Logs.Select(RollupEvent.Read).OfType<RollupEvent.ValidatorSlashed>());

        async Task<ContractError> ErrorAsync(CheckpointLock? votes, byte[] signer) =>
            await rollup.RevertAsync(rollup.ProposeWith(header, Sidecars.One.VersionedHashes, signer, votes), sidecar: Sidecars.One);
    }

    [Fact]
    public async Task Also_a_locked_checkpoint_comes_while_it_can_be_proven_or_never()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        CheckpointHeader header = rollup.Header(1);
        Bytes late = rollup.ProposeWith(header, Sidecars.One.VersionedHashes, rollup.ValidatorKeys[0], CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(1)));
        await rollup.GoToSlotAsync(0);
        Assert.Equal("SlotNotOpen(slot: 1, currentSlot: 0)", (await rollup.RevertAsync(late, sidecar: Sidecars.One)).ToString());
        await rollup.GoToSlotAsync(8);
        Assert.Equal("SlotClosed(slot: 1, currentSlot: 8)", (await rollup.RevertAsync(late, sidecar: Sidecars.One)).ToString());
    }

    [Fact]
    public async Task A_key_without_stake_cannot_post_a_locked_checkpoint_with_a_damaged_byte()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(2);
        CheckpointHeader header = rollup.Header(1);
        BlobSidecar good = Sidecars.With(rollup.Attest(header));
        byte[] blob = good.Blobs[0].ToArray();
        blob[5_000] ^= 1;
        BlobSidecar damaged = Sidecars.Of(blob);
        LockCertificate locked = rollup.Lock(header, blobs: good);
        Assert.Equal("BadVote(member: 0)", await ErrorAsync(damaged, locked));

        // Every proof of `locked` has the plain votes, which name no blobs.
        Assert.Equal("BadVote(member: 0)", await ErrorAsync(damaged, locked with { Data = null }));
        await rollup.SendAsync(Post(good, locked), sidecar: good);
        Assert.Equal(1UL, (await rollup.TipsAsync()).PendingNumber);

        Bytes Post(BlobSidecar blobs, LockCertificate votes) => rollup.ProposeWith(
            header, blobs.VersionedHashes, TestRollup.Key("stranger"), CheckpointLock.Of(votes, rollup.CommitteeOf(1)));

        async Task<string> ErrorAsync(BlobSidecar blobs, LockCertificate votes) =>
            (await rollup.RevertAsync(Post(blobs, votes), sidecar: blobs)).ToString();
    }

    [Fact]
    [Trait("Contract", "3")]
    public async Task On_version_3_the_locked_blobs_replace_other_blobs_of_the_proposer_once_and_never_themselves()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, version: 3);
        await rollup.GoToSlotAsync(1);
        CheckpointHeader header = rollup.Header(1);
        await rollup.ProposeAsync(header, Sidecars.Three);
        Assert.Equal("NotBetter", (await rollup.RevertAsync(Replace(Sidecars.Three), sidecar: Sidecars.Three)).Name);

        await rollup.SendAsync(Replace(Sidecars.One), sidecar: Sidecars.One);
        rollup.Records.RemoveAt(1);
        rollup.Remember(header, Sidecars.One);

        // Validators may sign several sets of blobs, but these cannot displace each other for ever.
        Assert.Equal("NotBetter", (await rollup.RevertAsync(Replace(Sidecars.Three), sidecar: Sidecars.Three)).Name);
        await rollup.ProposeInAsync(2);

        Bytes Replace(BlobSidecar blobs) => rollup.ProposeWith(
            header,
            blobs.VersionedHashes,
            TestRollup.Key("stranger"),
            CheckpointLock.Of(rollup.Lock(header, blobs: blobs), rollup.CommitteeOf(1)) with
            {
                Replaced = new ReplacedCheckpoint(header, rollup.Tip, rollup.Records[0]),
            },
            parent: rollup.Records[0]);
    }

    [Fact]
    [Trait("Contract", "2")]
    public async Task On_version_2_damaged_blobs_of_somebody_without_a_stake_give_way_to_those_of_a_validator()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, version: 2);
        await rollup.GoToSlotAsync(2);
        CheckpointHeader header = rollup.Header(1);
        CheckpointLock locked = CheckpointLock.Of(rollup.Lock(header), rollup.CommitteeOf(1));
        byte[] stranger = TestRollup.Key("stranger");

        // Signed for other blobs than the transaction has: the signature is anybody's, and not who wanted to answer for them.
        Bytes damaged = rollup.ProposeWith(header, Sidecars.Three.VersionedHashes, stranger, locked);
        await rollup.SendAsync(damaged, sidecar: Sidecars.Three);
        CheckpointRecord tip = new(header.Hash, CheckpointRecord.HashOfBlobs(Sidecars.Three.VersionedHashes.AsSpan()), 1, 0);
        locked = locked with { Replaced = new ReplacedCheckpoint(header, tip, rollup.Tip) };
        Assert.Equal("NotBetter(number: 1)", (await ErrorAsync(stranger)).ToString());
        await rollup.SendAsync(rollup.ProposeWith(header, Sidecars.One.VersionedHashes, rollup.ValidatorKeys[1], locked), sidecar: Sidecars.One);
        tip = tip with { BlobsHash = CheckpointRecord.HashOfBlobs(Sidecars.One.VersionedHashes.AsSpan()) };
        locked = locked with { Replaced = new ReplacedCheckpoint(header, tip, rollup.Tip) };
        Assert.Equal("NotBetter(number: 1)", (await ErrorAsync(rollup.ValidatorKeys[0])).ToString());
        rollup.Remember(header, Sidecars.One);
        await rollup.ProposeInAsync(2);

        async Task<ContractError> ErrorAsync(byte[] key) =>
            await rollup.RevertAsync(rollup.ProposeWith(header, Sidecars.One.VersionedHashes, key, locked), sidecar: Sidecars.One);
    }

    [Fact]
    public async Task No_lock_takes_the_place_of_a_checkpoint_that_is_posted()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil);
        await rollup.GoToSlotAsync(1);
        (CheckpointHeader posted, CheckpointHeader rival) = (rollup.Header(1, chunks: 2), rollup.Header(1, chunks: 3));
        await rollup.ProposeAsync(posted, Sidecars.One);
        CheckpointLock locked = CheckpointLock.Of(rollup.Lock(rival), rollup.CommitteeOf(1)) with
        {
            Replaced = new ReplacedCheckpoint(posted, rollup.Tip, rollup.Records[0]),
        };
        Bytes call = rollup.ProposeWith(
            rival, Sidecars.One.VersionedHashes, TestRollup.Key("stranger"), locked, parent: rollup.Records[0]);
        Assert.Equal("SlotNotAfterTip", await rollup.ErrorOfAsync(call, sidecar: Sidecars.One));
    }

    [Fact]
    public async Task The_contract_holds_the_cap_on_the_chunks_of_a_slot()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, change: p => p with { MaxChunks = 6 });
        await rollup.GoToSlotAsync(1);
        CheckpointHeader many = rollup.Header(1, chunks: 7);
        Assert.Equal("TooManyChunks(chunks: 7, limit: 6)", (await rollup.RevertAsync(rollup.ProposeData(many, Sidecars.One), sidecar: Sidecars.One)).ToString());
        await rollup.ProposeAsync(rollup.Header(1), Sidecars.One);
    }
}
