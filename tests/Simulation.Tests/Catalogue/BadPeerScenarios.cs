using Cloud.Consensus.Feed;
using Cloud.Consensus.Ports;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Inclusion;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Network.Pulls;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>A peer misbehaves towards a node that has all keys and an honest follower.</summary>
/// <remarks>Each scenario ends with a check that the follower has kept its link, and has the chain.</remarks>
[Trait("Category", "Simulation")]
public sealed class BadPeerScenarios
{
    private const int Followers = 12;

    private static readonly Address Stranger = Address.Parse(new string('9', 40));

    private static readonly PeerOptions Limits =
        new() { MaxFollowers = Followers, MaxLinksPerMember = 2, FollowerFrames = 100, MemberFrames = 200 };

    [Fact]
    public void A_hello_of_another_version_rollup_or_time_is_refused_by_name() => Run(async pipeline =>
    {
        await Refuse(PeerFault.OtherVersion, "version 1", static hello => new(FrameKind.Hello, [1], []));
        await Refuse(PeerFault.OtherVersion, "version 99", static hello => new(FrameKind.Hello, [99], []));
        await Refuse(PeerFault.OtherRollup, "chain 5", static hello => WithNumber(hello, 1, 5));
        await Refuse(PeerFault.OtherRollup, $"{Stranger}", static hello =>
            hello with { Items = hello.Items.SetItem(0, Address.AsSpan(Stranger).ToArray()) });
        await Refuse(PeerFault.OtherRollup, "genesis.json", static hello =>
            hello with { Items = hello.Items.SetItem(1, Keccak256.Hash("another"u8).ToArray()) });
        await Refuse(PeerFault.ClockSkew, "6.0 s", static hello => WithNumber(hello, 2, hello.Numbers[2] + 6000));
        await Refuse(PeerFault.ClockSkew, "6.0 s", static hello => WithNumber(hello, 2, hello.Numbers[2] - 6000));
        await Refuse(PeerFault.ClockSkew, "NTP", static hello => WithNumber(hello, 2, ulong.MaxValue));
        await Refuse(PeerFault.OtherIngest, "--ingest leader", static hello => WithNumber(hello, 3, 1));
        await Refuse(PeerFault.BadHandshake, "no hello", static _ => new(FrameKind.Gossip, [], []));

        static PeerFrame WithNumber(PeerFrame hello, int place, ulong number) =>
            hello with { Numbers = hello.Numbers.SetItem(place, number) };

        async Task Refuse(PeerFault fault, string words, Func<PeerFrame, PeerFrame> change)
        {
            ScriptedPeer peer = new(pipeline, 0);
            await peer.SendAsync(change(peer.Hello));
            AssertRefused(peer, fault, words);
        }
    });

    [Fact]
    public void A_key_that_is_not_registered_and_a_proof_of_another_link_are_refused() => Run(async pipeline =>
    {
        AssertRefused(await ScriptedPeer.ConnectAsync(pipeline, 0, Stranger), PeerFault.UnknownKey, $"{Stranger}");

        ScriptedPeer member = await ScriptedPeer.ConnectAsync(pipeline, 0, pipeline.Validators[0]);
        Assert.Contains(pipeline.Network(0).Router.Peers, peer => peer.Member == pipeline.Validators[0]);
        ScriptedPeer replaying = new(pipeline, 0);
        await replaying.SendAsync(member.Hello);
        await replaying.SendAsync(member.ProofOf(pipeline.Validators[0]));
        AssertRefused(replaying, PeerFault.BadHandshake, "nonces");
    });

    [Fact]
    public void Huge_and_undecodable_frames_close_the_link() => Run(async pipeline =>
    {
        ScriptedPeer early = new(pipeline, 0);
        await early.SendAsync(new PeerFrame(FrameKind.Hello, [], [new byte[PeerFrame.MaxHandshakeBytes]]));
        AssertRefused(early, PeerFault.TooLarge, "the limit is 512");

        await Refuse(PeerFault.TooLarge, new byte[PeerFrame.MaxBytes + 1]);
        await Refuse(PeerFault.Undecodable, []);
        await Refuse(PeerFault.Undecodable, [0xff, 0xff]);
        await Refuse(PeerFault.Undecodable, new PeerFrame((FrameKind)99, [], []).Encode());
        await Refuse(PeerFault.Undecodable, new PeerFrame(FrameKind.Proof, [], []).Encode());
        await Refuse(PeerFault.Undecodable, new PeerFrame(FrameKind.Status, [0, 0, 0, 0, 0, 0], [[1, 2, 3]]).Encode());
        await Refuse(PeerFault.Undecodable, new PeerFrame(FrameKind.Status, [0, 0, 0, 0, 0, 0], [[], [1]]).Encode());
        await Refuse(PeerFault.Undecodable, new PeerFrame(FrameKind.Request, [1], []).Encode());
        await Refuse(PeerFault.Undecodable, Gossip(Enumerable.Repeat<byte[]>([], PeerFrame.MaxItems + 1)));
        await Refuse(PeerFault.InvalidMessages, Gossip([[], [1, 0xc0]]));

        async Task Refuse(PeerFault fault, byte[] frame)
        {
            ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0);
            peer.Send(frame);
            await pipeline.Delay(TimeSpan.FromMilliseconds(10));
            AssertRefused(peer, fault);
        }
    });

    [Fact]
    public void No_change_of_one_byte_in_an_honest_frame_throws() => Run(async pipeline =>
    {
        Dictionary<(FrameKind, byte), PeerFrame> samples = [];
        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0);
        peer.OnFrame = frame => frame.Items.ToList().ForEach(item => samples.TryAdd(
            (frame.Kind, frame.Kind == FrameKind.Gossip ? item[0] : default), frame with { Items = [item] }));
        await peer.SendAsync(new PeerFrame(FrameKind.Status, [0, 0, 0, 0, 0, 0], [[]]));
        await pipeline.Submit(user: 0, silo: 0);
        await pipeline.UntilSlot(2, TimeSpan.FromSeconds(0.5));
        peer.OnFrame = null;
        samples[(FrameKind.Request, 0)] = new PeerRequest(RequestKind.Bodies, 1) { Hashes = [HashOf(0)] }.ToFrame(1);
        Assert.True(samples.Count >= 10, string.Join(", ", samples.Keys));

        Random random = pipeline.Context.Random;
        foreach (byte[] frame in samples.Values.SelectMany(static one => Enumerable.Repeat(one, 100))
            .Select(static one => one.Encode()))
        {
            // Positions and lengths come first.
            frame[random.Next(random.Next(2) == 0 ? Math.Min(80, frame.Length) : frame.Length)] ^=
                (byte)(1 << random.Next(8));
            peer = peer.IsOpen ? peer : await ScriptedPeer.ConnectAsync(pipeline, 0);
            peer.Send(frame);
            await pipeline.Delay(TimeSpan.FromMilliseconds(1));
        }
    });

    [Fact]
    public void Forgeries_close_the_link_and_slots_far_ahead_take_no_room() => Run(async pipeline =>
    {
        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0);
        int pooled = pipeline.Network(0).Pool.Count;
        peer.Gossip([.. ((ulong[])[5, 1_000_000, ulong.MaxValue]).Select(slot => Vote(pipeline, slot, 0))]);
        await peer.SendAsync(new PeerRequest(RequestKind.Chunk, ulong.MaxValue, int.MaxValue).ToFrame(1));
        Assert.True(peer.IsOpen);

        peer.Gossip([.. Enumerable.Range(0, 50).Select(number => Vote(pipeline, 1, number, Stranger))]);
        await pipeline.Delay(TimeSpan.FromMilliseconds(10));
        AssertRefused(peer, PeerFault.InvalidMessages, "invalid messages");
        Assert.Equal(pooled, pipeline.Network(0).Pool.Count);
    });

    [Fact]
    public void A_stranger_gets_the_hashes_of_a_slot_and_pays_for_each_that_it_asks_for() => Run(async pipeline =>
    {
        await pipeline.UntilSlot(2, TimeSpan.FromSeconds(0.5));
        ChunkHeader[] chunks = [.. pipeline.Chunks(0, 1).Select(static block => block.Proposal!.Header)];
        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0);
        List<Hash256[]> answers = [];
        peer.OnFrame = frame => answers.AddRange(
            frame.Kind == FrameKind.Answer ? [[.. frame.Items.Select(static item => new Hash256(item))]] : []);

        PeerRequest whole = new(RequestKind.ChunkHashes, 1, (uint)chunks.Length);
        await peer.SendAsync(whole.ToFrame(1));
        await peer.SendAsync((whole with { Chunk = int.MaxValue }).ToFrame(2));
        await peer.SendAsync((whole with { Chunk = whole.Chunk + 1 }).ToFrame(3));
        Hash256[] hashes = [.. chunks.Select(static one => one.WithLast(false).Hash), chunks[^1].WithLast(true).Hash];
        Assert.Equal([hashes, [], []], answers);

        // Large counts use up the budget of requests.
        for (uint count = 1024; count > 0; count /= 2)
        {
            peer.Send((whole with { Chunk = count }).ToFrame(count + 3).Encode());
        }

        await peer.SendAsync(whole.ToFrame(0));
        Assert.Empty(answers[^1]);
    });

    [Fact]
    public void A_member_that_signs_without_end_fills_two_places_and_loses_its_link() => Run(async pipeline =>
    {
        Address bad = pipeline.ProposerOf(1);
        pipeline.Invariants.Misbehaving.Add(bad);
        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0, bad);
        peer.Gossip([.. Enumerable.Range(0, 300).Select(number => Vote(pipeline, 1, number))]);
        await pipeline.Delay(TimeSpan.FromMilliseconds(100));

        AssertRefused(peer, PeerFault.Flooding, "200 messages a second");
        Assert.Equal(2, pipeline.Network(0).Pool.Find(GossipTopic.CheckpointVote, 1).Length);
        Assert.Equal(2, pipeline.Network(1).Pool.Find(GossipTopic.CheckpointVote, 1).Length);
    });

    [Fact]
    public void Replays_are_not_relayed_and_a_flood_of_them_closes_the_link() => Run(async pipeline =>
    {
        ScriptedPeer listener = await ScriptedPeer.ConnectAsync(pipeline, 0);
        int relayed = 0;
        listener.OnFrame = frame => relayed += frame.Kind == FrameKind.Gossip ? 1 : 0;
        byte[] replay = Gossip(pipeline.Network(0).Pool.FindMissing([], pipeline.Now).Select(one => one.Encode()));
        Assert.True(replay.Length > 1000);

        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0);
        Enumerable.Repeat(replay, 500).ToList().ForEach(peer.Send);
        await pipeline.Delay(TimeSpan.FromMilliseconds(10));
        AssertRefused(peer, PeerFault.Flooding, "100 messages a second");
        Assert.Equal(0, relayed);
    });

    [Fact]
    public void A_transaction_is_not_relayed_again_with_each_anchor_that_a_peer_makes_up() => Run(async pipeline =>
    {
        ScriptedPeer listener = await ScriptedPeer.ConnectAsync(pipeline, 0);
        int relayed = 0;
        listener.OnFrame = frame => relayed += frame.Kind == FrameKind.Transactions ? frame.Items.Length : 0;
        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0);
        Bytes queued = SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, user: 0, nonce: 1);
        await peer.SendAsync(new PeerFrame(FrameKind.Transactions, [], [queued.ToArray()]));
        await peer.SendAsync(new PeerFrame(FrameKind.Transactions, [], [
            .. Enumerable.Range(0, 20).Select(number => AnchoredTransaction.Encode(queued, HashOf(number)))]));
        Assert.InRange(relayed, 1, 2);
    });

    [Fact]
    public void A_follower_neither_gets_nor_pulls_a_transaction_that_waits_with_conditions() => Run(async pipeline =>
    {
        ScriptedPeer follower = await ScriptedPeer.ConnectAsync(pipeline, 0);
        List<(FrameKind, Hash256)> seen = [];
        follower.OnFrame = frame => seen.AddRange(frame.Kind is FrameKind.Transactions or FrameKind.Answer
            ? frame.Items.Select(item => (frame.Kind, Keccak256.Hash(item)))
            : []);
        Bytes[] raws = [.. Enumerable.Range(0, 3)
            .Select(user => SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, user, nonce: 1))];
        Hash256[] hashes = [.. raws.Select(static raw => Keccak256.Hash(raw.Span))];
        await pipeline.Replica(0).SubmitAsync([raws[0]], Later(hashes[0]));
        ScriptedPeer other = await ScriptedPeer.ConnectAsync(pipeline, 0);
        await other.SendAsync(new PeerFrame(FrameKind.Transactions, [], [
            AnchoredTransaction.Encode(raws[1], new InclusionTerms(null, Later(hashes[1]))), raws[2].ToArray()]));
        await pipeline.Delay(TimeSpan.FromSeconds(1));
        Assert.All(hashes, hash => Assert.NotNull(pipeline.Replica(0).Pool.TermsOf(hash)));

        await follower.SendAsync(new PeerRequest(RequestKind.Bodies) { Hashes = [.. hashes] }.ToFrame(1));
        await pipeline.Delay(TimeSpan.FromSeconds(1));
        Assert.Equal([(FrameKind.Transactions, hashes[2]), (FrameKind.Answer, hashes[2])], seen);

        static Conditions Later(Hash256 hash) => new() { MinBlock = 1_000, Bundle = [new(hash, false)] };
    });

    [Fact]
    public void A_pending_transaction_does_not_circle_on_slow_links() => Run(async pipeline =>
    {
        ScriptedPeer listener = await ScriptedPeer.ConnectAsync(pipeline, 0);
        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0);
        Bytes queued = SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, user: 0, nonce: 1);
        List<PeerFrame> frames = [new(FrameKind.Transactions, [], [queued.ToArray()])];
        listener.OnFrame = frame => frames.AddRange(frame.Kind == FrameKind.Transactions ? [frame] : []);
        for (int round = 0; round < Math.Min(frames.Count, 5); round++)
        {
            await peer.SendAsync(frames[round]);
            await listener.SendAsync(new PeerFrame(FrameKind.Gossip, [], []));
            await pipeline.Delay(TimeSpan.FromSeconds(2.1));
        }

        Assert.Equal(3, frames.Count - 1);
    });

    [Fact]
    public void Garbage_behind_unknown_anchors_waits_on_its_own_link() => Run(async pipeline =>
    {
        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0);
        bool isAnswered = false;
        peer.OnFrame = frame => isAnswered |= frame.Kind == FrameKind.Answer;
        await peer.SendAsync(new PeerFrame(FrameKind.Transactions, [], [
            .. Enumerable.Range(0, 1000).Select(one => AnchoredTransaction.Encode(new byte[99], HashOf(one)))]));
        peer.Send(new PeerRequest(RequestKind.Lock).ToFrame(1).Encode());
        await pipeline.Delay(TimeSpan.FromSeconds(1));
        Assert.False(isAnswered);
        await pipeline.Until(() => isAnswered, TimeSpan.FromSeconds(5));

        await peer.SendAsync(new PeerFrame(FrameKind.Transactions, [], [
            .. Enumerable.Range(0, 60).Select(static one => HashOf(one).ToArray())]));
        await pipeline.Delay(TimeSpan.FromSeconds(1));
        AssertRefused(peer, PeerFault.InvalidMessages);
    });

    [Fact]
    public void A_few_long_transactions_that_wait_hold_up_their_link_as_many_short_ones_do() => Run(async pipeline =>
    {
        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 0);
        bool isAnswered = false;
        peer.OnFrame = frame => isAnswered |= frame.Kind == FrameKind.Answer;
        peer.Send(new PeerFrame(FrameKind.Transactions, [], [
            .. Enumerable.Range(0, 3).Select(one => AnchoredTransaction.Encode(new byte[99_000], HashOf(one)))])
            .Encode());
        peer.Send(new PeerRequest(RequestKind.Lock).ToFrame(1).Encode());
        await pipeline.Delay(TimeSpan.FromMilliseconds(200));
        Assert.False(isAnswered);
        await pipeline.Until(() => isAnswered, TimeSpan.FromSeconds(5));
    });

    [Fact]
    public void A_silent_follower_holds_up_a_pull_only_briefly() => Run(async pipeline =>
    {
        await ScriptedPeer.ConnectAsync(pipeline, 0);
        DateTimeOffset start = pipeline.Now;
        Assert.Null(await pipeline.Network(0).Archive.Find(HashOf(0)));
        Assert.InRange(pipeline.Now - start, TimeSpan.Zero, TimeSpan.FromMilliseconds(250));
    });

    [Fact]
    public void A_proposer_cannot_claim_another_slots_block_for_its_own() => Run(async pipeline =>
    {
        ChunkProposal real = ForgedChunks.OnHead(pipeline, 1, static header => header);
        ChunkProposal moved = ForgedChunks.OnHead(pipeline, 0, _ => real.Header.Block);
        ScriptedPeer liar = await ScriptedPeer.ConnectAsync(pipeline, 0, pipeline.ProposerOf(0));
        Assert.Equal(new ChunkPosition(1, 0), await FindWith(real));
        Assert.Null(await FindWith(moved));

        Task<ChunkPosition?> FindWith(ChunkProposal answer)
        {
            liar.Answer = [GossipItem.Of(answer).Encode()];
            return pipeline.Network(0).Archive.Find(real.Header.Block.ComputeHash());
        }
    });

    [Fact]
    public void Many_peers_within_their_budgets_do_not_make_a_node_flood_its_own_peers() => PipelineTest.Run(
        async pipeline =>
        {
            // The follower gets 80 transactions in one frame each, and its own peer accepts 40 frames at once.
            await pipeline.UntilSlot(0);
            for (int user = 0; user < 8; user++)
            {
                ScriptedPeer peer = await ScriptedPeer.ConnectAsync(pipeline, 1);
                for (ulong nonce = 0; nonce < 10; nonce++)
                {
                    Bytes raw = SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, user, nonce);
                    peer.Send(new PeerFrame(FrameKind.Transactions, [], [raw.ToArray()]).Encode());
                }
            }

            await pipeline.Delay(TimeSpan.FromSeconds(1));
            Assert.Equal(80, pipeline.Events(1).Count(static seen => seen is ReplicaEvent.TransactionAccepted));
            Assert.Contains(pipeline.Events(0), static seen => seen is ReplicaEvent.TransactionAccepted);
            Assert.Empty(pipeline.Links.Refusals);
        },
        SetupOf(Limits with { FollowerFrames = 10 }));

    [Fact]
    public void Followers_and_open_handshakes_cannot_crowd_out_a_member() => Run(async pipeline =>
    {
        for (int i = 1; i < Followers; i++)
        {
            Assert.True((await ScriptedPeer.ConnectAsync(pipeline, 0)).IsAdmitted);
        }

        AssertRefused(await ScriptedPeer.ConnectAsync(pipeline, 0), PeerFault.TooManyPeers, "12 links of followers");
        ScriptedPeer[] idle = [.. Enumerable.Range(0, 2 * Followers).Select(_ => new ScriptedPeer(pipeline, 0))];
        Address key = pipeline.Validators[0];
        ScriptedPeer oldest = await ScriptedPeer.ConnectAsync(pipeline, 0, key);
        Assert.True((await ScriptedPeer.ConnectAsync(pipeline, 0, key)).IsAdmitted);
        Assert.True((await ScriptedPeer.ConnectAsync(pipeline, 0, key)).IsAdmitted);
        AssertRefused(oldest, PeerFault.TooManyPeers, $"2 links of {key}");
        Assert.InRange(idle.Count(static peer => peer.IsOpen), 1, Followers);
    });

    [Fact]
    public void A_peer_that_is_silent_or_does_not_read_loses_its_link() => Run(async pipeline =>
    {
        ScriptedPeer mute = new(pipeline, 0);
        ScriptedPeer silent = await ScriptedPeer.ConnectAsync(pipeline, 0);
        ScriptedPeer stuck = await ScriptedPeer.ConnectAsync(pipeline, 0);
        stuck.IsStuck = true;
        await pipeline.Until(() => !mute.IsOpen && !silent.IsOpen, pipeline.Setup.Slot * 1.5);
        AssertRefused(mute, PeerFault.Silent, "not shaken hands");
        AssertRefused(silent, PeerFault.Silent, "sent nothing");
        Assert.Equal(PeerFault.TooSlow, stuck.Refusal?.Fault);
    });

    [Fact]
    public void A_peer_that_lies_in_its_answers_decides_no_pull() => Run(async pipeline =>
    {
        ScriptedPeer liar = await ScriptedPeer.ConnectAsync(pipeline, 1, pipeline.Validators[0]);
        liar.Answer = [GossipItem.Of(ForgedChunks.OnHead(pipeline, 0, static header => header, Stranger)).Encode()];
        for (int i = 0; liar.IsOpen && i < 20; i++)
        {
            ChunkPosition? found = null;
            await pipeline.Context.Start(
                "a pull", 1, async () => found = await pipeline.Network(1).Archive.Find(HashOf(i)));
            Assert.Null(found);
        }

        AssertRefused(liar, PeerFault.InvalidMessages);
    });

    private static PipelineSetup SetupOf(PeerOptions options) =>
        Installations.Of(new PeerLayout { Installations = [0, 1], Members = 1, Options = options });

    /// <summary>Runs a scenario in a quiet moment of slot 1.</summary>
    private static void Run(Func<SimulatedPipeline, Task> scenario) => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(1, TimeSpan.FromSeconds(0.5));
            await scenario(pipeline);
            await pipeline.UntilAllHave(1);
            Assert.Contains(pipeline.Landed(), static landed => landed.Header.Slot == 1);
            Assert.Empty(pipeline.Links.Refusals);
            Assert.DoesNotContain(pipeline.Log, static line => line.Contains("Exception", StringComparison.Ordinal));
        },
        SetupOf(Limits));

    private static void AssertRefused(ScriptedPeer peer, PeerFault fault, string words = "")
    {
        Assert.Equal((fault, fault), (peer.Refusal?.Fault, peer.Goodbye));
        Assert.Contains(words, peer.Refusal!.Detail, StringComparison.Ordinal);
    }

    private static byte[] Gossip(IEnumerable<byte[]> items) => new PeerFrame(FrameKind.Gossip, [], [.. items]).Encode();

    private static Hash256 HashOf(int number) => Keccak256.Hash(BitConverter.GetBytes(number));

    /// <summary>A vote for a checkpoint that the proposer of slot 1 has made up. That key signs, or another.</summary>
    private static CheckpointAttestation Vote(SimulatedPipeline pipeline, ulong slot, int number, Address? voter = null)
    {
        (Address proposer, Hash256 hash) = (pipeline.ProposerOf(1), HashOf(number));
        Statement vote = new(Duty.CheckpointAttestation(slot, AttestationKind.Executed), hash);
        return new CheckpointAttestation(
            pipeline.Genesis.Context,
            slot,
            AttestationKind.Executed,
            hash,
            pipeline.Sign(voter ?? proposer, vote),
            default);
    }
}
