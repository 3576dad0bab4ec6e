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

/// <summary>How lists get their certificates between installations.</summary>
[Trait("Category", "Simulation")]
public sealed class PeerListScenarios
{
    private static readonly PipelineSetup Peers = Installations.Of(new PeerLayout()) with { Batches = new() };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_successor_keeps_its_slot_although_only_a_liar_answers_at_first(bool hasListLeft) => PipelineTest.Run(
        async p =>
        {
            await p.UntilSlot(1);
            int home = p.ProposerHome(1);
            int liar = (home + 1) % p.Setup.Silos;
            Batch? madeUp = null;
            p.Links.Change = (from, to, bytes) =>
                to == home || (from == home && !hasListLeft) ? Hide(PeerFrame.Decode(bytes)!, from).Encode() : bytes;
            Hash256 hash = (await p.Submit(0, liar))!.Value;
            await p.Until(() => p.Signed.Any(static one => one.Duty.Attestation == AttestationKind.Listed));
            await p.Delay(p.Setup.Batches!.Interval);
            BatchHeader begun = p.Replica(home).Batches!.Find(BatchList.NewestOf(1)).Batch!.Header;
            madeUp = new ForgedBatches(p, p.ProposerOf(1)).List(null);

            // Like another silo of its cluster, the successor has the key's records and not the list.
            p.Kill(home);
            await p.Restart(home);
            p.Replica(home).Batches!.Expire(DateTimeOffset.MaxValue);
            await p.Delay(p.Setup.Slot / 3);
            p.Links.Heal();
            await p.Until(() => p.Replica(liar).FindReport(hash)?.Status.Level >= 5);
            Assert.Contains(p.Chunks(liar, 1), block => block.Transactions.Any(one => one.Hash == hash));
            Assert.Equal(hasListLeft, p.Replica(liar).Batches!.Find(begun.Hash).Certificate is not null);
            Assert.Null(p.Replica(home).Batches!.Find(madeUp.Header.Hash).Batch);
            await p.SettleAsync();

            PeerFrame Hide(PeerFrame frame, int from) => frame switch
            {
                { Kind: FrameKind.Gossip } => frame with
                {
                    Items = frame.Items.RemoveAll(static it => GossipItem.Decode(it)!.Key.Offer is { Chunk: 1 }),
                },
                { Kind: FrameKind.Answer, Items: [var it] } when GossipItem.Read<Batch>(it)?.Header.Listing is { } =>
                    from == liar ? frame with { Items = [madeUp!.Encode()] } : new(FrameKind.Gossip, [], []),
                _ => frame,
            };
        },
        Peers with { Slot = TimeSpan.FromSeconds(24) });

    [Theory]
    [InlineData(BatchScheme.Bls)]
    [InlineData(BatchScheme.Ecdsa)]
    public void Certificates_are_BLS_aggregates_unless_relays_spoil_the_shares(BatchScheme scheme) => PipelineTest.Run(
        async p =>
        {
            await p.UntilSlot(1);
            p.Links.Change = (_, _, bytes) =>
                scheme == BatchScheme.Ecdsa && PeerFrame.Decode(bytes) is { Kind: FrameKind.Gossip } frame
                    ? (frame with { Items = [.. frame.Items.Select(Spoil)] }).Encode()
                    : bytes;
            await p.Submit(0, 0);
            await p.UntilAllHave(1);
            Assert.All(p.Replicas.Keys, silo =>
            {
                TransactionStatus.Ordered ordered = Assert.Single(p.Events(silo).OfType<ReplicaEvent.StatusChanged>()
                    .Select(static one => one.Change.Status).OfType<TransactionStatus.Ordered>());
                Assert.Equal((scheme, scheme), (ordered.Certificate.Scheme, ordered.List.Scheme));
                Assert.Equal((1, 0), p.AttestedPromises(silo));
            });
            Assert.Empty(p.Links.Refusals);
        },
        Peers with { Batches = new() { BlsKeys = [.. BlsKeysOf(new SimulatedPipeline(1, Peers))] } });

    private static byte[] Spoil(byte[] wire) => GossipItem.Decode(wire)!.Message is BatchReceipt receipt
        ? GossipItem.Of(receipt with { Share = new byte[receipt.Share.Length] }).Encode()
        : wire;

    private static IEnumerable<BlsKey> BlsKeysOf(SimulatedPipeline pipeline) =>
        from member in pipeline.Validators
        let context = pipeline.Genesis.Context
        let secret = new BlsSecret(SimulatedSignatures.Sign(member, BlsSecret.SeedMessage(context).Digest))
        let signature = SimulatedSignatures.Sign(member, BlsKey.MessageOf(context, secret.PublicKey).Digest)
        select new BlsKey(context, member, secret.PublicKey, secret.ProvePossession(), signature);
}
