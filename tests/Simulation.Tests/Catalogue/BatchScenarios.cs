using Cloud.Batches;
using Cloud.Ethereum.Primitives;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Signing;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

[Trait("Category", "Simulation")]
public sealed class BatchScenarios
{
    private static readonly PipelineSetup Certified = new() { Batches = new BatchRules(), Validators = 7 };
    private static readonly int[] Silos = [0, 1, 2];
    private static readonly TimeSpan Round = new BatchRules().Interval;

    [Fact]
    public void Members_bundle_their_own_accounts_and_flashblocks_travel_as_certificates_across_epochs() => PipelineTest.Run(
        async pipeline =>
        {
            List<ListedFlashblock> listed = [];
            pipeline.Lose = message =>
            {
                if (Is(message, FeedStreams.ListedFlashblocks))
                {
                    listed.Add(Assert.IsType<Decoded<ListedFlashblock>.Ok>(ListedFlashblock.Decode(((FeedItem)message.Argument(1)!).Messages[0])).Value);
                }

                return false;
            };
            await pipeline.UntilSlot(0);
            pipeline.Load(48);
            await pipeline.UntilSlot(5);
            await pipeline.SettleAsync();
            Assert.All(listed, flashblock => Assert.Empty(flashblock.Outline.Payload.Diff.Transactions));
            Assert.True(listed.SelectMany(flashblock => flashblock.Certificates).DistinctBy(certificate => certificate.Header.Producer).Count() > 3);
            Assert.All(pipeline.Accepted, hash => Assert.Equal(
                [typeof(TransactionStatus.Pending), typeof(TransactionStatus.Stored), typeof(TransactionStatus.Ordered), typeof(TransactionStatus.Preconfirmed)], Changes(pipeline, 0, hash).Take(4).Select(change => change.Status.GetType())));
            Assert.Equal(0, pipeline.Invariants.Broken);
            await pipeline.Until(() => Silos.All(silo => pipeline.Replica(silo).Batches!.Count == 0), what: "all batches collected");
        },
        Certified with { EpochSlots = 2 });

    [Fact]
    public void Nothing_is_built_without_a_certificate() => Run(async pipeline =>
    {
        pipeline.RefuseToSign = (validator, duty) => duty.Attestation == AttestationKind.Stored && pipeline.Validators.IndexOf(validator) < 3;
        Hash256 hash = (await pipeline.Submit(0, 0))!.Value;
        await pipeline.UntilSlot(3);
        Assert.IsType<TransactionStatus.Pending>(StatusOf(pipeline, 0, hash));
    });

    [Fact]
    public void The_accounts_of_a_producer_that_is_away_go_to_the_next_member() => Run(async pipeline =>
    {
        Address away = ProducerOf(pipeline, 0);
        pipeline.RefuseToSign = (validator, duty) => duty.Attestation == AttestationKind.Stored && validator == away;
        Hash256 hash = (await pipeline.Submit(0, 0))!.Value;
        await pipeline.Until(() => StatusOf(pipeline, 0, hash)?.Level >= 2, TimeSpan.FromSeconds(12));
        Assert.NotEqual(away, Changes(pipeline, 0, hash).Select(change => change.Status).OfType<TransactionStatus.Ordered>().Single().Certificate.Header.Producer);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void What_a_killed_silo_had_certified_is_built_without_it(bool isAnnouncementLost) => Run(async pipeline =>
    {
        int home = SiloOf(pipeline, ProducerOf(pipeline, 0));
        pipeline.RefuseToSign = static (_, duty) => duty.Kind == MessageKind.Flashblock;
        pipeline.Lose = message => isAnnouncementLost && Is(message, FeedStreams.Batches);
        Hash256 hash = (await pipeline.Submit(0, home))!.Value;
        await pipeline.Until(() => StatusOf(pipeline, home, hash) is TransactionStatus.Stored);
        pipeline.Kill(home);
        (pipeline.RefuseToSign, pipeline.Lose) = (null, null);
        await pipeline.Until(() => StatusOf(pipeline, (home + 1) % 3, hash)?.Level >= 5);
    });

    [Fact]
    public void A_silo_that_has_the_certificate_before_the_batch_fetches_it_from_signers_although_the_producer_withholds_it() => Run(async pipeline =>
    {
        int poor = Silos.MinBy(silo => pipeline.Node(silo).Residents.Validators.Count);
        string name = pipeline.Node(poor).Name;
        int user = Enumerable.Range(0, 8).First(user => SiloOf(pipeline, ProducerOf(pipeline, user)) != poor);
        string producer = ProducerOf(pipeline, user).ToString();
        pipeline.Lose = message => (message.Method == nameof(IValidatorGrain.RequestBatchSignature) && message.To == name)
            || (message.Method == nameof(IValidatorGrain.RequestBatch) && message.From == name && message.Target.ToString().EndsWith(producer, StringComparison.Ordinal));
        Hash256 hash = (await pipeline.Submit(user, (poor + 1) % 3))!.Value;
        await pipeline.Until(() => pipeline.Replica(poor).Batches!.PlaceOf(hash) is not null, TimeSpan.FromSeconds(0.5));
    });

    [Fact]
    public void A_silo_that_gets_no_batch_at_all_follows_the_chain_all_the_same() => Run(async pipeline =>
    {
        int poor = Silos.MinBy(silo => pipeline.Node(silo).Residents.Validators.Count);
        string name = pipeline.Node(poor).Name;
        pipeline.Lose = message => (message.Method == nameof(IValidatorGrain.RequestBatch) && message.From == name) || (Is(message, FeedStreams.Batches) && message.To == name);
        int user = Enumerable.Range(0, 8).First(user => SiloOf(pipeline, ProducerOf(pipeline, user)) != poor);
        Hash256 hash = (await pipeline.Submit(user, (poor + 1) % 3))!.Value;
        await pipeline.Until(() => StatusOf(pipeline, poor, hash)?.Level >= 3);
    });

    [Fact]
    public void Other_transactions_than_the_certified_ones_and_a_forged_certificate_are_not_taken() => Run(async pipeline =>
    {
        ForgedBatches forged = new(pipeline, pipeline.Validators[0]);
        Batch batch = forged.Make(forged.Rubbish(0));
        BatchCertificate certificate = Assert.Single(await forged.CertifyAsync(batch));
        Batch other = forged.Make(forged.Rubbish(1));
        Assert.Null(await Tell(pipeline, 0, certificate with { Header = other.Header }, other));
        pipeline.Replica(0).Batches!.Expire(DateTimeOffset.MaxValue);
        Assert.Equal(batch.Header, (await Tell(pipeline, 0, certificate, other))?.Header);
    });

    [Fact]
    public void A_batch_that_expires_is_reported_and_its_transactions_are_bundled_again() => Run(async pipeline =>
    {
        // Another member's batch would keep the transaction stored.
        Address producer = ProducerOf(pipeline, 0);
        pipeline.RefuseToSign = (_, duty) => duty.Attestation == AttestationKind.Listed
            || (duty.Attestation == AttestationKind.Stored && duty.Producer != producer);
        Hash256 hash = (await pipeline.Submit(0, 0))!.Value;
        await pipeline.Until(() => Changes(pipeline, 0, hash).Length >= 4, TimeSpan.FromSeconds(120));
        StatusChange[] changes = Changes(pipeline, 0, hash);
        BatchHeader first = Assert.IsType<TransactionStatus.Stored>(changes[1].Status).Certificate.Header;
        Assert.Equal(new BreakReason.BatchExpired(first), changes[2].Broken);
        Assert.NotEqual(first, Assert.IsType<TransactionStatus.Stored>(changes[3].Status).Certificate.Header);
        Assert.Equal(BatchFault.Expired, (await pipeline.Grains.Validator(first.Producer).RequestBatch(first.Hash, first.Expiry)).Fault);
    });

    [Fact]
    public void Of_two_batches_in_one_round_one_at_most_is_certified_and_the_producer_is_accused() => Run(async pipeline =>
    {
        Address traitor = pipeline.Validators[0];
        ForgedBatches forged = new(pipeline, traitor);
        Batch[] both = [forged.Make(forged.Rubbish(0)), forged.Make(forged.Rubbish(1))];
        Assert.InRange((await forged.CertifyAsync(both)).Length, 0, 1);
        Assert.Equal([null, BatchFault.Conflicting], new[] { (await forged.AskAsync(pipeline.Validators[1], both[0]))!.Fault, (await forged.AskAsync(pipeline.Validators[1], both[1]))!.Fault }.Order());
        await pipeline.Delay(Round);
        Assert.Equal([(traitor, Offence.DuplicateChunkAttestation)], (await pipeline.Grains.Slasher().Faults()).Select(fault => (fault.Offender, fault.Offence)));
    });

    [Fact]
    public void What_a_member_stored_and_signed_outlasts_its_process_and_is_in_its_exported_ledger() => Run(async pipeline =>
    {
        (ForgedBatches forged, Address member) = Apart(pipeline);
        (Batch batch, Batch second) = (forged.Make(forged.Rubbish(0)), forged.Make(forged.Rubbish(1)));
        await forged.ServeAsync(batch);
        pipeline.RefuseToSign = static (_, duty) => duty.Attestation == AttestationKind.Stored;
        Assert.Equal(BatchFault.NotReady, (await forged.AskAsync(member, batch))!.Fault);
        pipeline.RefuseToSign = null;
        int silo = SiloOf(pipeline, member);
        pipeline.Kill(silo);
        await pipeline.Restart(silo);
        Assert.Equal(batch.Encode(), pipeline.Replica(silo).Batches!.Find(batch.Header.Hash).Batch?.Encode());
        await forged.ServeAsync(second);
        Assert.Equal(BatchFault.Conflicting, (await forged.AskAsync(member, second))!.Fault);
        SigningHistory history = Assert.IsType<InterchangeReading.Ok>(SigningInterchange.Read(await pipeline.Grains.Validator(member).ExportHistory())).History;
        Assert.Contains(new SignedDuty(batch.Header.Statement.Duty, pipeline.Settings.Domains.Digest(batch.Header.Statement)), history.Validators[0].Signed);
    });

    [Fact]
    public void A_member_signs_only_what_it_has_got_and_can_decode_and_the_same_again_when_asked_twice() => Run(async pipeline =>
    {
        (ForgedBatches forged, Address member) = Apart(pipeline);
        Batch batch = forged.Make(forged.Rubbish(0));
        Assert.Equal(BatchFault.NotAvailable, (await forged.AskAsync(member, batch))!.Fault);
        Assert.Equal(BatchFault.NotAvailable, (await pipeline.Grains.Validator(member).RequestBatch(batch.Header.Hash, batch.Header.Expiry)).Fault);
        await forged.ServeAsync(batch);
        byte[] expected = pipeline.Sign(member, batch.Header.Statement).ToArray();
        Assert.Equal(expected, (await forged.AskAsync(member, batch))!.Signature);
        Assert.Equal(expected, (await forged.AskAsync(member, batch))!.Signature);
        Assert.Equal(batch.Encode(), (await pipeline.Grains.Validator(member).RequestBatch(batch.Header.Hash, batch.Header.Expiry)).Batch!.Encode());

        await pipeline.Delay(Round);
        Batch undecodable = forged.Make(new Bytes(new byte[] { 2, 3 }));
        await forged.ServeAsync(undecodable);
        Assert.Equal(BatchFault.Malformed, (await forged.AskAsync(member, undecodable))!.Fault);
        ForgedBatches stranger = new(pipeline, SimulatedPipeline.AddressOf(0));
        Assert.Equal(BatchFault.ProducerNotInCommittee, (await stranger.AskAsync(member, stranger.Make(forged.Rubbish(0))))!.Fault);
        Assert.Equal(1, pipeline.Replica(SiloOf(pipeline, member)).Batches!.Count);
    });

    [Fact]
    public void A_producer_that_floods_with_requests_at_once_gets_its_budget_and_no_more_and_the_others_go_on() => Run(
        async pipeline =>
        {
            (ForgedBatches forged, Address member) = Apart(pipeline);
            List<Batch> flood = [];
            for (ulong i = 0; i < 12; i++)
            {
                flood.Add(forged.Make(forged.Rubbish(i)));
                await forged.ServeAsync(flood[^1]);
                await pipeline.Delay(Round);
            }

            int refused = 0;
            foreach (Task<BatchSignature?> asked in flood.ConvertAll(batch => forged.AskAsync(member, batch)))
            {
                refused += (await asked)!.Fault == BatchFault.ProducerBudgetExceeded ? 1 : 0;
            }

            Assert.Equal((8, 4), (refused, pipeline.Replica(SiloOf(pipeline, member)).Batches!.Count));

            // More than a budget, one after the other: what is built counts no longer.
            int user = Enumerable.Range(0, 8).First(user => ProducerOf(pipeline, user) != flood[0].Header.Producer);
            for (int i = 0; i < 8; i++)
            {
                Hash256 hash = (await pipeline.Submit(user, 0))!.Value;
                await pipeline.Until(() => StatusOf(pipeline, 0, hash)?.Level >= 2, TimeSpan.FromSeconds(3));
            }
        },
        Certified with { Batches = new BatchRules { MaxBytes = 500, ProducerBudget = 500 } });

    [Fact]
    public void A_mined_transaction_does_not_free_the_budget_of_an_unlisted_batch() => Run(
        async pipeline =>
        {
            Hash256 hash = (await pipeline.Submit(0, 0))!.Value;
            await pipeline.Until(() => Silos.All(silo => StatusOf(pipeline, silo, hash)?.Level >= 4));
            Bytes mined = SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, 0, 0);
            (ForgedBatches forged, Address member) = Apart(pipeline);
            foreach (BatchFault? fault in (BatchFault?[])[null, BatchFault.ProducerBudgetExceeded])
            {
                Batch batch = forged.Make(mined, forged.Rubbish(0), forged.Rubbish(1));
                await forged.ServeAsync(batch);
                Assert.Equal(fault, (await forged.AskAsync(member, batch))!.Fault);
                await pipeline.Delay(Round);
            }
        },
        Certified with { Batches = new BatchRules { MaxBytes = 500, ProducerBudget = 500 } });

    [Fact]
    public void A_transaction_in_two_batches_is_executed_once_also_after_a_restart_and_what_is_invalid_beside_it_is_skipped() => Run(async pipeline =>
    {
        Bytes transfer = SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, 0, 0);
        foreach (Address producer in pipeline.Validators.Where(member => member != ProducerOf(pipeline, 0)).Take(2))
        {
            ForgedBatches forged = new(pipeline, producer);
            Batch batch = forged.Make(forged.Rubbish(0), transfer, transfer);
            BatchCertificate certificate = Assert.Single(await forged.CertifyAsync(batch));
            foreach (int silo in Silos)
            {
                Assert.NotNull(await Tell(pipeline, silo, certificate, batch));
            }

            await pipeline.Delay(TimeSpan.FromSeconds(5));
            pipeline.Kill(0);
            await pipeline.Restart(0);
            Assert.Equal(certificate, pipeline.Replica(0).Batches!.Find(batch.Header.Hash).Certificate);
            await pipeline.Delay(TimeSpan.FromSeconds(2));
        }

        Assert.Equal([transfer], pipeline.Replica(0).View.Recent.SelectMany(block => block.Transactions).Select(transaction => transaction.Raw));
    });

    [Fact]
    public void A_stored_transaction_whose_nonce_another_one_takes_is_dropped_with_that_reason() => Run(async pipeline =>
    {
        int builder = SiloOf(pipeline, pipeline.ProposerOf(1));
        int user = Enumerable.Range(0, 8).First(user => SiloOf(pipeline, ProducerOf(pipeline, user)) != builder);
        int home = SiloOf(pipeline, ProducerOf(pipeline, user));
        pipeline.Lose = static message => message.Method == nameof(IValidatorGrain.Bundle) || Is(message, FeedStreams.Batches);
        await pipeline.Ask(pipeline.Replica(builder).SubmitAsync(SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, user, 0).Memory));
        Hash256 loser = (await pipeline.Submit(user, SimulatedPipeline.AddressOf(1), new byte[] { 1 }, home))!.Value;
        await pipeline.Until(() => StatusOf(pipeline, home, loser) is TransactionStatus.Stored);
        ForgedBatches forged = new(pipeline, pipeline.ProposerOf(1));
        Batch rival = forged.Make(SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, user, 0));
        await Tell(pipeline, builder, Assert.Single(await forged.CertifyAsync(rival)), rival);
        await pipeline.Until(() => StatusOf(pipeline, builder, rival.Hashes[0])?.Level >= 2);
        pipeline.Lose = null;
        await pipeline.Until(() => StatusOf(pipeline, home, loser) is TransactionStatus.Dropped);
        Assert.Contains("nonce", ((TransactionStatus.Dropped)StatusOf(pipeline, home, loser)!).Reason, StringComparison.Ordinal);
    });

    /// <summary>A scenario begins in slot 1, when every silo knows the others, and everything settles after it.</summary>
    private static void Run(Func<SimulatedPipeline, Task> scenario, PipelineSetup? setup = null) => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(1);
            await scenario(pipeline);
            await pipeline.SettleAsync();
        },
        setup ?? Certified);

    private static bool Is(SimulatedMessage message, string feed) => message.Method == nameof(ISiloFeed.Take) && feed.Equals(message.Argument(0));

    private static Address ProducerOf(SimulatedPipeline pipeline, int user) => AccountPartition.ProducerOf(pipeline.CommitteeOf(1), SimulatedPipeline.AddressOf(user));

    private static int SiloOf(SimulatedPipeline pipeline, Address member) => Silos.First(silo => pipeline.Node(silo).Residents.Validators.ContainsKey(member));

    /// <summary>A producer, and a member in another silo.</summary>
    private static (ForgedBatches Producer, Address Member) Apart(SimulatedPipeline pipeline) =>
        (new ForgedBatches(pipeline, pipeline.Validators[0]), pipeline.Validators.First(member => SiloOf(pipeline, member) != SiloOf(pipeline, pipeline.Validators[0])));

    private static Task<Batch?> Tell(SimulatedPipeline pipeline, int silo, BatchCertificate certificate, Batch batch) =>
        pipeline.Node(silo).Turns.InTurn(
            () => pipeline.Service<CertifiedBatches>(silo).TakeAsync(certificate, batch));

    private static TransactionStatus? StatusOf(SimulatedPipeline pipeline, int silo, Hash256 hash) => pipeline.Replica(silo).FindReport(hash)?.Status;

    private static StatusChange[] Changes(SimulatedPipeline pipeline, int silo, Hash256 hash) =>
        [.. pipeline.Events(silo).OfType<ReplicaEvent.StatusChanged>().Select(changed => changed.Change).Where(change => change.Transaction == hash)];
}
