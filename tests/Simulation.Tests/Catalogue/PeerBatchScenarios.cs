using Cloud.Ethereum.Primitives;
using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Replica.Statuses;
using Cloud.Simulation.Peering;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Certified batches among members that share nothing but links. Each scenario begins in slot 1.</summary>
[Trait("Category", "Simulation")]
public sealed class PeerBatchScenarios
{
    private static readonly int[] Members = [0, 1, 2, 3];
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(4);

    /// <summary>The installations form a line, with a cluster at one end and a follower in the middle.</summary>
    [Fact]
    public void A_transaction_sent_to_any_installation_is_stored_ordered_and_lands() => Run(
        async p =>
        {
            for (int silo = 0; silo < p.Setup.Silos; silo++)
            {
                Hash256 hash = (await p.Submit(silo, silo))!.Value;
                await UntilAsync<TransactionStatus.Stored>(p, silo, hash);
                await UntilAsync<TransactionStatus.Ordered>(p, silo, hash);
                await UntilAsync<TransactionStatus.Attested>(p, silo, hash);
            }

            await p.UntilAllHave(3);
            Assert.Equal(0, p.Invariants.Broken);
            Assert.Empty(p.Links.Refusals);
        },
        new PeerLayout { Installations = [0, 0, 1, 2, 3, 4], Links = [(2, 0), (5, 2), (3, 5), (4, 3)] });

    [Fact]
    public void Two_halves_store_nothing_and_certify_the_waiting_batch_when_they_meet_again() => Run(async p =>
    {
        p.Links.Separate(TimeSpan.FromHours(1), 0, 1);
        int home = p.HomeOf(ProducerOf(p, 0));
        Hash256 hash = (await p.Submit(0, home))!.Value;
        await p.UntilSlot(3);
        Assert.IsType<TransactionStatus.Pending>(p.Replica(home).FindReport(hash)!.Status);
        p.Links.Heal();
        Assert.Equal(1UL, (await UntilAsync<TransactionStatus.Stored>(p, home, hash)).Certificate.Header.Round.Slot);
    });

    [Fact]
    public void A_member_that_was_down_gets_the_batches_and_lists_that_it_has_missed() => Run(async p =>
    {
        int away = Members.Except([p.ProposerHome(1), p.HomeOf(ProducerOf(p, 0))]).First();
        p.Kill(away);
        Hash256 hash = (await p.Submit(0, p.ProposerHome(1)))!.Value;
        TransactionStatus.Ordered ordered = await UntilAsync<TransactionStatus.Ordered>(p, p.ProposerHome(1), hash);
        await p.Restart(away);
        await p.Until(
            () => p.Replica(away).Batches!.Find(ordered.Certificate.Header.Hash).Batch is not null
                && p.Replica(away).Lists!.NewestOf(1)?.Header == ordered.List.Header,
            Soon);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_that_returns_late_gets_an_attested_chunk_with_its_lists(bool proposesNext) => Run(async p =>
    {
        // It returns in slot 6, and completes a quorum.
        (int home, int next) = (p.ProposerHome(1), p.ProposerHome(7));
        int[] others =
            [.. Members.Except([home, p.HomeOf(ProducerOf(p, 0))]).OrderBy(one => (one == next) != proposesNext)];
        Assert.Equal(proposesNext, others[0] == next);
        await p.Until(() => p.Replica(home).View.Views.Newest is not null, Soon);
        p.Kill(others[0]);
        p.RefuseToSign = static (_, duty) => duty.Attestation == AttestationKind.Vote || duty.Kind == MessageKind.Skip;
        Hash256 hash = (await p.Submit(0, home))!.Value;
        await UntilAsync<TransactionStatus.Attested>(p, home, hash);
        await p.Delay(p.Setup.Batches!.Lifetime + (2 * p.Setup.Slot));
        p.Kill(others[1]);
        await p.Restart(others[0]);
        p.RefuseToSign = null;
        await p.Until(() => p.Replica(home).FindReport(hash)?.Status.Level >= 5, 10 * p.Setup.Slot);
        Assert.Equal((1, 0), p.AttestedPromises(home));
        Assert.Equal(1UL, p.Replica(others[0]).Lists!.Newest?.Header.Round.Slot);
    });

    [Fact]
    public void Only_a_stored_offer_is_relayed_and_no_list_is_stored_after_the_receive_deadline() => Run(async p =>
    {
        int silo = (p.ProposerHome(1) + 1) % Members.Length;
        ForgedBatches forged = new(p, p.ProposerOf(1));
        (Batch malformed, Batch late) = (forged.Make(new Bytes(new byte[] { 2, 3 })), forged.List(null));
        await p.Delay(p.Timetable.ReceiveDeadline(1) + TimeSpan.FromSeconds(0.6) - p.Now);
        Batch good = forged.Make(forged.Rubbish(0));
        List<GossipItem> seen = Watch(await ScriptedPeer.ConnectAsync(p, silo));
        (await ScriptedPeer.ConnectAsync(p, silo))
            .Gossip(forged.Offer(malformed), forged.Offer(late), forged.Offer(good));
        await p.Delay(p.Setup.Batches!.Interval);
        Assert.Equal([good.Header.Hash], seen.Where(it => it.Message is BatchOffer).Select(it => it.Subject));
    });

    [Fact]
    public void Repair_sends_lists_and_offers_before_certified_batches() => Run(async p =>
    {
        await UntilAsync<TransactionStatus.Ordered>(p, 0, (await p.Submit(0, 0))!.Value);
        ForgedBatches forged = new(p, p.Validators.First(key => key != ProducerOf(p, 0)));
        (await ScriptedPeer.ConnectAsync(p, 0)).Gossip(forged.Offer(forged.Make(forged.Rubbish(0))));
        await p.Delay(p.Setup.Batches!.Interval);
        ScriptedPeer peer = await ScriptedPeer.ConnectAsync(p, 0);
        List<GossipItem> seen = Watch(peer);
        await peer.SendAsync(new PeerFrame(FrameKind.Status, [0, 0, 0, 0, 0, 0], [[]]));
        Assert.Equal(
            [(GossipTopic.CertifiedBatch, 1u), (GossipTopic.BatchOffer, 0u), (GossipTopic.CertifiedBatch, 0u)],
            seen.Where(it => it.Message is BatchOffer or CertifiedBatch).Select(it => (it.Key.Topic, it.Key.Chunk)));
    });

    [Fact]
    public void A_successor_gets_a_list_that_only_one_peer_has_and_takes_silence_for_no_answer() => Run(async p =>
    {
        int home = p.ProposerHome(1);
        Batch list = new ForgedBatches(p, p.ProposerOf(1)).List(null);
        p.Replica((home + 1) % Members.Length).Batches!.Add(list);
        Assert.Equal(list.Header, Assert.Single((await AskAsync())!).Header);
        p.Links.Separate(Soon, home);
        Assert.Null(await AskAsync());

        Task<Batch[]?> AskAsync() => p.Node(home).Turns.InTurn(
            () => p.Network(home).BatchMembers.RequestNewestLists(p.Validators.Remove(p.ProposerOf(1)), 1)[0]);
    });

    [Fact]
    public void The_attested_open_chunk_of_a_killed_proposer_is_kept() => Run(async p =>
    {
        int other = (p.ProposerHome(1) + 1) % Members.Length;
        Hash256 hash = (await p.Submit(0, other))!.Value;
        await UntilAsync<TransactionStatus.Attested>(p, other, hash);
        Assert.Empty(p.Chunks(other, 1));
        p.Kill(p.ProposerHome(1));
        await p.Until(() => p.Landed().Any(static landed => landed.Header.Slot > 1));
        Assert.Equal((1, 0), p.AttestedPromises(other));
    });

    [Fact]
    public void A_producer_with_two_batches_in_a_round_is_accused_and_its_accounts_go_on() => Run(async p =>
    {
        Address bad = ProducerOf(p, 0);
        int[] honest = [.. Members.Except([p.HomeOf(bad)])];
        p.Kill(p.HomeOf(bad));
        ForgedBatches forged = new(p, bad);
        Batch[] both = [forged.Make(forged.Rubbish(0)), forged.Make(forged.Rubbish(1))];
        foreach ((int silo, Batch batch) in honest.Zip(both))
        {
            (await ScriptedPeer.ConnectAsync(p, silo, bad)).Gossip(forged.Offer(batch));
        }

        Hash256 hash = (await p.Submit(0, honest[0]))!.Value;
        await p.Until(() => p.Replica(honest[0]).FindReport(hash)?.Status.Level >= 5);
        Assert.All(honest, silo =>
        {
            Assert.Single(p.Signed, one => p.HomeOf(one.Validator) == silo && one.Duty == both[0].Header.Proposal.Duty);
            Assert.Equal(bad, Assert.Single(p.Network(silo).Pool.Find(GossipTopic.Evidence)).Key.Signer);
        });
    });

    [Fact]
    public void A_listed_batch_that_its_producer_withholds_is_pulled_from_others_past_a_liar() => Run(async p =>
    {
        Address bad = p.Validators.First(key => key != p.ProposerOf(1));
        int poor = Members.Except([p.ProposerHome(1), p.HomeOf(bad)]).First();
        p.Kill(p.HomeOf(bad));
        ForgedBatches forged = new(p, bad);
        Batch batch = forged.Make(SimulatedPipeline.Transfer(p.Genesis.Chain.ChainId, 0, 0));
        (await ScriptedPeer.ConnectAsync(p, poor, bad)).Answer = [forged.Make(forged.Rubbish(0)).Encode()];

        // No relay passes it on either, and every quorum needs the member that lacks it.
        p.Links.Change = (_, to, bytes) => to == poor && PeerFrame.Decode(bytes) is { Kind: FrameKind.Gossip } frame
            ? (frame with { Items = frame.Items.RemoveAll(it => GossipItem.Decode(it)!.Key.Producer == bad) }).Encode()
            : bytes;
        ScriptedPeer producer = await ScriptedPeer.ConnectAsync(p, p.ProposerHome(1), bad);
        producer.Gossip(forged.Offer(batch));
        await p.Delay(p.Setup.Batches!.Interval);
        BatchTally tally = new(batch.Header, p.CommitteeOf(1), p.Settings.Domains, p.Settings.Batches!.Bls);
        tally.Add(bad, p.Sign(bad, batch.Header.Statement).ToArray(), []);
        foreach (GossipItem receipt in p.Network(p.ProposerHome(1)).Pool.Find(GossipTopic.BatchReceipt))
        {
            tally.Add(receipt.Key.Signer, ((BatchReceipt)receipt.Message).Signed, []);
        }

        Assert.Null(p.Replica(poor).Batches!.Find(batch.Header.Hash).Batch);
        producer.Gossip(new CertifiedBatch(tally.Certificate!, batch));
        await p.Until(() => p.Replica(poor).Batches!.Find(batch.Header.Hash).Certificate is not null, Soon);
        await p.Until(() => p.Landed().Any(static landed => landed.Header.Slot == 1));
        Assert.Equal((1, 0), p.AttestedPromises(poor));
    });

    [Fact]
    public void Forged_offers_receipts_and_certificates_cost_their_sender_the_link() => Run(async p =>
    {
        (ForgedBatches member, ForgedBatches stranger) = (new(p, p.Validators[0]), new(p, p.Depositor));
        (Batch good, Batch other) = (member.Make(member.Rubbish(0)), member.Make(member.Rubbish(1)));
        (await ScriptedPeer.ConnectAsync(p, 1)).Gossip(member.Offer(good));
        byte[] signature = p.Sign(p.Depositor, good.Header.Statement).ToArray();
        IMessage[] forgeries =
        [
            stranger.Offer(other),
            stranger.Offer(stranger.Make(member.Rubbish(0))),
            member.Offer(good) with { Batch = other },
            member.Offer(member.Make(new Bytes(new byte[p.Setup.Batches!.MaxBytes + 1]))),
            new BatchReceipt(GossipKey.Of(GossipTopic.BatchOffer, good.Header), good.Header.Hash, signature, []),
            new CertifiedBatch(new(good.Context, good.Header, BatchScheme.Ecdsa, new byte[] { 7 }, signature), good),
        ];
        foreach (IMessage forgery in forgeries)
        {
            ScriptedPeer peer = await ScriptedPeer.ConnectAsync(p, 1);
            peer.Gossip([.. Enumerable.Repeat(forgery, 10)]);
            await p.Until(() => peer.Goodbye == PeerFault.InvalidMessages, Soon, $"the refusal of {forgery}");
        }

        Assert.Equal((1, 0), (p.Replica(1).Batches!.Count, p.Replica(1).Batches!.FindWaiting().Count));
    });

    private static void Run(Func<SimulatedPipeline, Task> scenario, PeerLayout? layout = null) => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(1);
            await scenario(pipeline);
            await pipeline.SettleAsync();
        },
        Installations.Of(layout ?? new PeerLayout()) with { Batches = new() { Lifetime = TimeSpan.FromSeconds(18) } });

    private static List<GossipItem> Watch(ScriptedPeer peer)
    {
        List<GossipItem> seen = [];
        peer.OnFrame = frame => seen.AddRange(
            frame.Items.Where(_ => frame.Kind == FrameKind.Gossip).Select(static wire => GossipItem.Decode(wire)!));
        return seen;
    }

    private static Address ProducerOf(SimulatedPipeline pipeline, int user) =>
        AccountPartition.ProducerOf(pipeline.CommitteeOf(1), SimulatedPipeline.AddressOf(user));

    private static async Task<T> UntilAsync<T>(SimulatedPipeline pipeline, int silo, Hash256 hash)
    {
        await pipeline.Until(() => Shown().Any(), Soon, $"the status {typeof(T).Name} in silo {silo}");
        return Shown().First();

        IEnumerable<T> Shown() => pipeline.Events(silo).OfType<ReplicaEvent.StatusChanged>()
            .Where(one => one.Change.Transaction == hash).Select(static one => one.Change.Status).OfType<T>();
    }
}
