using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Replica.Events;
using Cloud.Replica.ForkChoice;
using Cloud.Replica.Statuses;
using Cloud.Replica.Verdicts;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>Lists of certified batches: accepted first, executed afterwards. Each scenario begins in slot 1.</summary>
[Trait("Category", "Simulation")]
public sealed class OrderScenarios
{
    private const ulong SlowCallGas = 80_000_000;

    private static readonly PipelineSetup Seven = new() { Batches = new BatchRules(), Validators = 7 };
    private static readonly int[] Silos = [0, 1, 2];
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(3);

    // Its proposers build what only a faulty one does with the default settings.
    private static readonly PipelineSetup Lax = Seven with
    {
        OsakaTime = null,
        SlotGas = 5 * SlowCallGas,
        Replica = Seven.Replica with { MaxTransactionGas = SlowCallGas },
    };

    [Fact]
    public void A_member_without_bodies_accepts_a_list_then_fetches_them_and_reaches_the_same_root() => Run(async p =>
    {
        int builder = SiloOf(p, p.ProposerOf(1));
        int poor = Silos.Where(silo => silo != builder).MinBy(silo => Members(p, silo).Count());
        int user = Enumerable.Range(0, 8).First(user => SiloOf(p, ProducerOf(p, user)) != poor);
        string name = p.Node(poor).Name;

        // Its silo gets lists, but no transaction in any form.
        p.Lose = message => (message.To == name && message.Method == nameof(ISiloFeed.Take))
            || (message.From == name && message.Method == nameof(IValidatorGrain.RequestBatch)
                && p.Replica(builder).Batches!.Find((Hash256)message.Argument(0)!).Batch?.Header.Listing is null);
        p.RefuseToSign = static (_, duty) => duty.Kind == MessageKind.Flashblock;
        Hash256 hash = (await p.Submit(user, builder))!.Value;
        await p.Until(() => StatusOf(p, builder, hash) is TransactionStatus.Ordered, Soon);
        await p.Delay(TimeSpan.FromMilliseconds(100));
        Hash256 batch = ((TransactionStatus.Ordered)StatusOf(p, builder, hash)!).Certificate.Header.Hash;
        Assert.All(Members(p, poor), member => Assert.Contains(
            p.Signed, signed => signed.Validator == member && signed.Duty.Attestation == AttestationKind.Ordered));
        Assert.Equal((null, null), (p.Replica(poor).Batches!.Find(batch).Batch, StatusOf(p, poor, hash)));

        p.Lose = null;
        await p.Until(() => StatusOf(p, poor, hash) is TransactionStatus.Ordered, Soon);
        p.RefuseToSign = null;
        await p.Until(() => Silos.All(silo => StatusOf(p, silo, hash)?.Level >= 4));
        Assert.Single(Silos.Select(silo => p.Chunks(silo, 1)[0]).DistinctBy(static block => block.Header.StateRoot));
        Assert.Equal(hash, Assert.Single(p.Chunks(poor, 1)[0].Transactions).Hash);
        Assert.IsType<OrderVerdict.Follows>(
            await p.Ask(p.Replica(poor).CheckOrderAsync(1, p.Chunks(poor, 1)[0].Hash)));
    });

    [Fact]
    public void Members_reject_a_list_with_a_certificate_that_is_short_expired_or_listed_before() => Run(async p =>
    {
        ForgedBatches proposer = new(p, p.ProposerOf(1));
        Batch batch = proposer.Make(proposer.Rubbish(0));
        BatchCertificate good = Assert.Single(await proposer.CertifyAsync(batch));
        await p.Delay(p.Setup.Batches!.Interval);
        BatchHeader next = proposer.Make(proposer.Rubbish(1)).Header;
        ulong soon = next.Expiry - (ulong)(p.Setup.Batches.Lifetime - p.Setup.Batches.Interval).TotalMilliseconds;
        BatchCertificate brief = Assert.Single(await proposer.CertifyAsync(
            new Batch(batch.Context, next.Round, next.Producer, soon, [proposer.Rubbish(1)], [], 21_000)));
        BatchCertificate accepted = Assert.Single(await proposer.CertifyAsync(proposer.List(null, good)));
        byte[] bitmap = good.Bitmap.ToArray();
        bitmap[0] &= (byte)(bitmap[0] - 1);
        (BatchCertificate? Parent, BatchCertificate Listed, BatchFault Fault)[] cases =
        [
            (null, good with { Bitmap = bitmap, Signatures = good.Signatures.Span[65..].ToArray() },
                BatchFault.CertificateUnderweight),
            (accepted, brief, BatchFault.ListHasExpired),
            (accepted, good, BatchFault.ListRepeats),
        ];
        foreach ((BatchCertificate? parent, BatchCertificate listed, BatchFault fault) in cases)
        {
            await p.Delay(p.Setup.Batches.Interval);
            Batch list = proposer.List(parent, listed);
            await proposer.ServeAsync(list);
            foreach (Address member in p.Validators)
            {
                Assert.Equal(fault, (await proposer.AskAsync(member, list))!.Fault);
            }
        }
    });

    [Fact]
    public void What_cannot_run_at_its_place_falls_out_is_reported_and_runs_from_a_later_batch() => Run(async p =>
    {
        (Bytes first, Bytes second) = (Transfer(p, 0, 0), Transfer(p, 0, 1));
        ForgedBatches forged = new(p, p.Validators.First(member => member != ProducerOf(p, 0)));
        p.RefuseToSign = (_, duty) => duty.Attestation == AttestationKind.Stored && duty.Producer == ProducerOf(p, 0);
        Batch batch = forged.Make(second, forged.Rubbish(0), first, first);
        BatchCertificate certificate = Assert.Single(await forged.CertifyAsync(batch));
        _ = p.Replica(SiloOf(p, p.ProposerOf(1))).BatchCertifiedAsync(batch, certificate);
        await p.Until(() => StatusOf(p, 0, batch.Hashes[2])?.Level >= 2, Soon);
        p.RefuseToSign = null;
        await p.Until(() => StatusOf(p, 0, batch.Hashes[0])?.Level >= 4);
        Assert.Equal(
            [first, second], p.Replica(0).View.Recent.SelectMany(block => block.Transactions).Select(one => one.Raw));
        Assert.IsType<BreakReason.NotExecuted>(Assert.Single(Breaks(p, 0, batch.Hashes[0])));
    });

    [Fact]
    public void The_check_of_a_block_with_far_too_much_slow_gas_holds_up_no_later_slot() => Run(async p =>
    {
        // Its code loops over point evaluations, which refuse their empty input at once.
        Transaction slow = new TransactionFields
        {
            ChainId = p.Genesis.Chain.ChainId,
            GasLimit = SlowCallGas,
            MaxFeePerGas = 10_000_000_000,
            Data = Convert.FromHexString("5b5f5f5f5f600a61c350fa56"),
        }.Sign(SimulatedPipeline.KeyOf(0));

        // What falls out makes each member execute the order again.
        ForgedBatches forged = new(p, p.ProposerOf(1));
        Batch like = forged.Make(forged.Rubbish(0), slow.Raw);
        Batch batch = new(
            like.Context, like.Header.Round, like.Header.Producer, like.Header.Expiry, like.Transactions, [],
            21_000 + SlowCallGas);
        p.Stalls = typeof(OrderVerdict);
        BatchCertificate certificate = Assert.Single(await forged.CertifyAsync(batch));
        _ = p.Replica(SiloOf(p, p.ProposerOf(1))).BatchCertifiedAsync(batch, certificate);
        await p.Until(() => p.Chunks(0, 1) is [{ Transactions.Length: 1 }, ..]);
        await p.UntilSlot(2);
        p.Stalls = null;

        Hash256 hash = (await p.Submit(1, 0))!.Value;
        await p.Until(() => StatusOf(p, 0, hash)?.Level >= 4);
        Assert.Contains(
            p.Chunks(0, 2).Concat(p.Chunks(0, 3)), block => block.Transactions.Any(one => one.Hash == hash));
    }, Lax);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Chunks_that_insert_or_omit_a_transaction_are_not_attested(bool omits) => Run(async p =>
    {
        // The proposer's silo executes a list of its own in the place of the accepted one.
        Address traitor = p.ProposerOf(1);
        int builder = SiloOf(p, traitor);
        p.Invariants.Misbehaving.Add(traitor);
        p.RefuseToSign = static (_, duty) => duty.Attestation == AttestationKind.Listed;
        List<(Batch Batch, BatchCertificate Certificate)> stored = [];
        foreach (int user in (int[])[0, 1])
        {
            ForgedBatches producer = new(p, p.Validators.Where(one => SiloOf(p, one) != builder).ElementAt(user));
            Batch batch = producer.Make(Transfer(p, user, 0));
            stored.Add((batch, Assert.Single(await producer.CertifyAsync(batch))));
        }

        ForgedBatches proposer = new(p, traitor);
        await p.Delay(2 * p.Setup.Batches!.ListInterval);
        Batch own = proposer.List(null, stored[1].Certificate);
        await p.Delay(2 * p.Setup.Batches.ListInterval);
        Batch shown = omits
            ? proposer.List(null, stored[0].Certificate, stored[1].Certificate)
            : proposer.List(null, stored[0].Certificate);
        BatchCertificate accepted = Assert.Single(await proposer.CertifyAsync(shown));
        foreach (int silo in Silos)
        {
            (Batch list, BatchCertificate votes) =
                silo == builder ? (own, accepted with { Header = own.Header }) : (shown, accepted);
            _ = p.Replica(silo).BatchCertifiedAsync(list, votes);
        }

        int honest = (builder + 1) % 3;
        await p.Until(() => p.Chunks(honest, 1) is [{ Transactions.Length: 1 }, ..]);
        Assert.Equal(
            omits ? new OrderVerdict.Omits(0, stored[0].Batch.Hashes[0]) : new OrderVerdict.Unknown(),
            await p.Ask(p.Replica(honest).CheckOrderAsync(1, p.Chunks(honest, 1)[0].Hash)));
        await p.UntilSlot(2);
        p.RefuseToSign = null;
        await p.Until(() => stored.All(one => StatusOf(p, honest, one.Batch.Hashes[0])?.Level >= 5));
        Assert.DoesNotContain(p.Signed, signed => SiloOf(p, signed.Validator) != builder
            && signed.Duty is { Slot: 1, Attestation: AttestationKind.Executed });
        Assert.Equal(0, p.AttestedPromises(honest).Broken);
        Assert.Contains(Breaks(p, honest, stored[0].Batch.Hashes[0]), reason => reason is BreakReason.NotExecuted);

        // The first proposer that knows the accepted order passes them, and keeps its own slot.
        ulong passing = 2;
        while (SiloOf(p, p.ProposerOf(passing)) == builder)
        {
            passing++;
        }

        Assert.DoesNotContain(p.Signed, signed => SiloOf(p, signed.Validator) != builder
            && signed.Duty is { Slot: > 1, Attestation: AttestationKind.Executed } && signed.Duty.Slot < passing);
        Assert.Equal(passing, p.Landed().First(static landed => landed.Header.Slot > 0).Header.Slot);
    },
    Seven with { Options = Seven.Options with { AttestsFlashblocks = true } });

    [Fact]
    public void Ordered_chunks_that_their_proposer_does_not_propose_are_adopted() => Run(async p =>
    {
        p.Load(12);
        p.ProposeNothingIn(2);
        await p.UntilSlot(6);
        Assert.Contains(p.Landed(), static landed => landed.Header is { Slot: 2, Chunks: 4 });
        Assert.Equal(0, p.Invariants.Broken);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Attested_chunks_are_kept_if_nobody_votes_until_their_batches_expire(bool restarts) => Run(async p =>
    {
        p.RefuseToSign = static (_, duty) => duty.Attestation == AttestationKind.Vote || duty.Kind == MessageKind.Skip;
        Hash256 hash = (await p.Submit(0, 0))!.Value;
        await p.Until(() => StatusOf(p, 0, hash) is TransactionStatus.Attested);
        await p.Delay(p.Setup.Batches!.Lifetime + (2 * p.Setup.Slot));
        foreach (int silo in restarts ? Silos : [])
        {
            p.Kill(silo);
            await p.Restart(silo);
        }

        p.RefuseToSign = null;
        await p.Until(() => StatusOf(p, 0, hash)?.Level >= 5, 10 * p.Setup.Slot);
        Assert.Empty(Breaks(p, 0, hash));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void What_a_killed_proposer_had_ordered_is_executed_in_its_slot(bool isAnnouncementLost) => Run(async p =>
    {
        int builder = SiloOf(p, p.ProposerOf(1));
        string name = p.Node(builder).Name;
        int user = Enumerable.Range(0, 8).First(user => SiloOf(p, ProducerOf(p, user)) != builder);
        p.RefuseToSign = static (_, duty) => duty.Kind == MessageKind.Flashblock;
        p.Lose = message => isAnnouncementLost && message.From == name && message.Method == nameof(ISiloFeed.Take)
            && FeedStreams.Batches.Equals(message.Argument(0));
        Hash256 hash = (await p.Submit(user, builder))!.Value;
        await p.Until(() => StatusOf(p, builder, hash) is TransactionStatus.Ordered, Soon);
        BatchHeader list = ((TransactionStatus.Ordered)StatusOf(p, builder, hash)!).List.Header;
        p.Kill(builder);
        (p.RefuseToSign, p.Lose) = (null, null);
        int other = (builder + 1) % 3;
        await p.Until(() => StatusOf(p, other, hash)?.Level >= 4);
        Assert.Contains(p.Chunks(other, 1), block => block.Transactions.Any(one => one.Hash == hash));
        Assert.Equal(list, p.Replica(other).Lists!.NewestOf(1)?.Header);
        Assert.Empty(Breaks(p, other, hash));
    });

    [Fact]
    public void Invalid_transactions_with_the_gas_of_a_whole_chunk_do_not_hold_up_others() => Run(async p =>
    {
        ForgedBatches forged = new(p, p.Validators.First(member => member != ProducerOf(p, 0)));
        ulong gas = p.Replica(0).Rules.ShareAfter(default, p.Settings.Timetable.ChunksPerSlot).Gas;
        List<(Batch Batch, BatchCertificate Certificate)> junk = [];
        for (ulong nonce = 0; nonce < 8; nonce++)
        {
            BatchHeader now = forged.Make().Header;
            TransactionFields fields = new() { ChainId = p.Genesis.Chain.ChainId, Nonce = nonce, GasLimit = gas };

            // Its sender has funds, and its fee cap is zero.
            Bytes raw = fields.Sign(SimulatedPipeline.KeyOf(1)).Raw;
            Batch batch = new(p.Genesis.Context, now.Round, now.Producer, now.Expiry, [raw], [], gas);
            junk.Add((batch, Assert.Single(await forged.CertifyAsync(batch))));
            await p.Delay(p.Setup.Batches!.Interval);
        }

        junk.ForEach(one => _ = p.Replica(SiloOf(p, p.ProposerOf(1))).BatchCertifiedAsync(one.Batch, one.Certificate));
        Hash256 hash = (await p.Submit(0, 0))!.Value;
        await p.Until(() => StatusOf(p, 0, hash)?.Level >= 2, Soon);
    });

    [Fact]
    public void A_transaction_above_the_share_of_a_busy_chunk_does_not_hold_up_its_producer() => Run(
        async p =>
        {
            int[] alike = [.. Enumerable.Range(0, 8).GroupBy(user => ProducerOf(p, user)).MaxBy(its => its.Count())!];
            int other = Enumerable.Range(0, 8).Except(alike).First();
            Hash256 large = (await p.Submit(alike[0], p.Depositor, default, 0, gas: 4_950_000))!.Value;
            await p.Until(() => StatusOf(p, 0, large) is TransactionStatus.Stored, Soon);
            Hash256 small = (await p.Submit(alike[1], 0))!.Value;
            while (p.Now < p.Timetable.FrameStart(3))
            {
                await p.Submit(other, 0);
                await p.Delay(p.Setup.Slot / 12);
            }

            Assert.All([small, large], hash => Assert.True(StatusOf(p, 0, hash)?.Level >= 4, "it still waits"));
            Assert.Empty(Breaks(p, 0, large));
        },
        Seven with { SlotGas = 5_000_000 });

    [Fact]
    public void A_producer_cannot_keep_a_transaction_in_batches_that_no_chunk_holds() => Run(
        async p =>
        {
            Address bad = ProducerOf(p, 0);
            p.RefuseToSign = (key, duty) => key == bad && duty.Attestation == AttestationKind.Stored;
            ForgedBatches forged = new(p, bad);
            Batch batch = forged.Make([Transfer(p, 0, 0), .. Enumerable.Repeat(forged.Rubbish(0), 240)]);

            // Members may have signed it before a fork lowered the limits.
            BatchTally tally = new(batch.Header, p.CommitteeOf(1), p.Settings.Domains, p.Settings.Batches!.Bls);
            foreach (Address member in p.Validators)
            {
                tally.Add(member, p.Sign(member, batch.Header.Statement).ToArray(), []);
            }

            Array.ForEach(Silos, silo => _ = p.Replica(silo).BatchCertifiedAsync(batch, tally.Certificate!));
            await p.Until(() => StatusOf(p, 0, batch.Hashes[0])?.Level >= 2, 3 * Soon);
        },
        Seven with { SlotGas = 5_000_000 });

    [Fact]
    public void Members_do_not_sign_a_batch_that_no_chunk_holds() => Run(
        async p =>
        {
            ForgedBatches forged = new(p, p.Validators[0]);
            Batch batch = forged.Make([.. Enumerable.Repeat(forged.Rubbish(0), 240)]);
            await forged.ServeAsync(batch);
            Assert.Equal(BatchFault.Malformed, (await forged.AskAsync(p.Validators[1], batch))!.Fault);
        },
        Seven with { SlotGas = 5_000_000 });

    [Fact]
    public void A_successor_whose_key_has_signed_no_list_takes_none_from_a_member() => Run(async p =>
    {
        int builder = SiloOf(p, p.ProposerOf(1));
        await p.Delay(Soon);
        Batch madeUp = new ForgedBatches(p, p.ProposerOf(1)).List(null);
        int[] others = [.. Silos.Where(silo => silo != builder)];
        p.Kill(builder);
        await p.Until(() => others.Any(silo => Members(p, silo).Contains(p.ProposerOf(1))));
        p.Replica(others.First(silo => !Members(p, silo).Contains(p.ProposerOf(1)))).Batches!.Add(madeUp);
        Hash256 hash = (await p.Submit(0, others[0]))!.Value;
        await p.Until(() => StatusOf(p, others[0], hash)?.Level >= 2);
        Assert.NotNull(p.Replica(others[0]).Lists!.NewestOf(1));
        Assert.All(others, silo => Assert.Null(p.Replica(silo).Batches!.Find(madeUp.Header.Hash).Certificate));
    });

    [Fact]
    public void An_order_that_its_slot_does_not_execute_is_reported_and_the_next_slot_runs_it() => Run(async p =>
    {
        p.RefuseToSign = static (_, duty) => duty is { Kind: MessageKind.Flashblock, Slot: 1 };
        Hash256 hash = (await p.Submit(0, 0))!.Value;
        await p.Until(() => Silos.All(silo => StatusOf(p, silo, hash)?.Level >= 4));
        Assert.All(Silos, silo =>
            Assert.Equal(1UL, Assert.IsType<BreakReason.NotExecuted>(Assert.Single(Breaks(p, silo, hash))).Slot));
    });

    [Fact]
    public void A_stored_batch_of_a_release_without_lists_is_bundled_again_after_a_restart() => Run(async p =>
    {
        BatchHeader now = new ForgedBatches(p, p.Validators[0]).Make(Transfer(p, 0, 0)).Header;
        Batch old = new(p.Genesis.Context, now.Round, now.Producer, now.Expiry, [Transfer(p, 0, 0)], []);
        p.RefuseToSign = static (_, duty) => duty.Attestation == AttestationKind.Stored;
        _ = p.Replica(0).BatchCertifiedAsync(old, new(old.Context, old.Header, BatchScheme.Ecdsa, default, default));
        await p.Until(() => StatusOf(p, 0, old.Hashes[0]) is TransactionStatus.Stored, Soon);
        p.Kill(0);
        await p.Restart(0);
        p.RefuseToSign = null;
        Assert.IsType<TransactionStatus.Stored>(StatusOf(p, 0, old.Hashes[0]));
        await p.Until(() => StatusOf(p, 0, old.Hashes[0])?.Level >= 4);
        Assert.Empty(Breaks(p, 0, old.Hashes[0]));
    });

    private static void Run(Func<SimulatedPipeline, Task> scenario, PipelineSetup? setup = null) => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(1);
            await scenario(pipeline);
            await pipeline.SettleAsync();
        },
        setup ?? Seven);

    private static Bytes Transfer(SimulatedPipeline pipeline, int user, ulong nonce) =>
        SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, user, nonce);

    private static Address ProducerOf(SimulatedPipeline pipeline, int user) =>
        AccountPartition.ProducerOf(pipeline.CommitteeOf(1), SimulatedPipeline.AddressOf(user));

    private static IEnumerable<Address> Members(SimulatedPipeline pipeline, int silo) =>
        pipeline.Node(silo).Residents.Validators.Keys;

    private static int SiloOf(SimulatedPipeline pipeline, Address member) =>
        Silos.First(silo => Members(pipeline, silo).Contains(member));

    private static TransactionStatus? StatusOf(SimulatedPipeline pipeline, int silo, Hash256 hash) =>
        pipeline.Replica(silo).FindReport(hash)?.Status;

    private static IEnumerable<BreakReason> Breaks(SimulatedPipeline pipeline, int silo, Hash256 hash) =>
        pipeline.Events(silo).OfType<ReplicaEvent.StatusChanged>().Where(one => one.Change.Transaction == hash)
            .Select(static one => one.Change.Broken).OfType<BreakReason>();
}
