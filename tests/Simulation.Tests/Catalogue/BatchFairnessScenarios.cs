using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.State;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Messages;
using Cloud.Simulation.Pipeline;
using Cloud.Simulation.Tests.Support;

namespace Cloud.Simulation.Tests.Catalogue;

/// <summary>What one member or user can cost the others with batches. Each scenario begins in slot 1.</summary>
[Trait("Category", "Simulation")]
public sealed class BatchFairnessScenarios
{
    private static readonly BatchRules Lasting = new() { Lifetime = TimeSpan.FromMinutes(2) };
    private static readonly PipelineSetup Plain = new() { Silos = 1, Batches = Lasting };

    // A transfer has about 110 bytes.
    private static readonly PipelineSetup Tight =
        Plain with { Batches = Lasting with { MaxBytes = 1200, ProducerBudget = 1200 } };

    [Theory]
    [InlineData(0u)]
    [InlineData(119_000u)]
    public void Waste_slows_its_producer_whenever_it_expires_and_does_not_stop_it(uint earlierMs) => Run(
        Tight,
        async p =>
        {
            ForgedBatches forged = new(p, p.Validators.First(member => member != ProducerOf(p, 0)));
            int stored = 0;
            for (int i = 0; i < 6; i++)
            {
                Batch junk = forged.Make([.. Enumerable.Repeat(forged.Rubbish(0), 10)]);
                BatchHeader its = junk.Header;
                junk = new(
                    junk.Context, its.Round, its.Producer, its.Expiry - earlierMs, junk.Transactions, [], 210_000);
                stored += await OfferAsync(p, junk) ? 1 : 0;
                await p.Delay(Lasting.Interval);
                await UntilSealedAsync(p, (await p.Submit(0))!.Value);
            }

            Assert.Equal(2, stored);
            await p.Delay(4 * p.Setup.Slot);
            Assert.True(await OfferAsync(p, forged.Make([.. Enumerable.Repeat(forged.Rubbish(0), 10)])));
        });

    [Theory]
    [InlineData(10_000_000_000UL)]
    [InlineData(0UL)]
    public void No_member_stores_or_signs_a_batch_with_a_transaction_of_an_account_without_funds(ulong feeCap) => Run(
        Plain with { Silos = 3 },
        async p =>
        {
            ForgedBatches forged = new(p, p.Validators[0]);
            Transaction unfunded = new TransactionFields
            {
                Type = TransactionType.DynamicFee,
                ChainId = p.Genesis.Chain.ChainId,
                GasLimit = 21_000,
                MaxFeePerGas = feeCap,
                To = p.Depositor,
            }.Sign(SimulatedPipeline.KeyOf(p.Setup.Users));
            Batch batch = forged.Make(Transfer(p, 1, 0), unfunded.Raw);
            await forged.ServeAsync(batch);

            foreach (Address member in p.Validators.Skip(1))
            {
                Assert.Equal(BatchFault.Unfunded, (await forged.AskAsync(member, batch))!.Fault);
            }

            Assert.Single(p.Replicas.Values, node => node.Batches!.Find(batch.Header.Hash).Batch is not null);
        });

    [Fact]
    public void Each_unfunded_batch_adds_to_its_producers_debt_once() => Run(
        Tight,
        async p =>
        {
            ForgedBatches forged = new(p, p.Validators[0]);
            List<BatchFault?> faults = [];
            for (ulong nonce = 0; nonce < 3; nonce++)
            {
                Batch batch = forged.Make([.. Enumerable.Repeat(Transfer(p, p.Setup.Users, nonce), 10)]);
                faults.Add((await p.Ask(p.Replica(0).StoreBatchAsync(batch)))?.Fault);
                Assert.Equal(faults[^1], (await p.Ask(p.Replica(0).StoreBatchAsync(batch)))?.Fault);
            }

            Assert.Equal([BatchFault.Unfunded, BatchFault.Unfunded, BatchFault.ProducerBudgetExceeded], faults);
        });

    [Fact]
    public void A_sender_that_spends_its_funds_after_the_bundling_does_not_hold_up_its_producer() => Run(
        Plain,
        async p =>
        {
            int[] alike = [.. Enumerable.Range(0, 8).GroupBy(user => ProducerOf(p, user)).MaxBy(its => its.Count())!];
            Address producer = ProducerOf(p, alike[0]);
            p.RefuseToSign = (key, duty) => duty.Attestation == AttestationKind.Stored && key != producer;
            Address sender = SimulatedPipeline.AddressOf(alike[0]);
            Assert.True(p.Replica(0).View.Latest.State.TryGetAccount(sender, out Account account));
            UInt256 most = account.Balance / 3UL * 2UL;
            await p.Ask(p.Replica(0).SubmitAsync(Pay(1).Raw.Memory));
            await p.Ask(p.Replica(0).SubmitAsync(Transfer(p, alike[0], 0).Memory));
            await p.Delay(2 * Lasting.Interval);

            // Another transaction with the first nonce runs, from another member's batch.
            Batch rival = new ForgedBatches(p, p.Validators.First(member => member != producer)).Make(Pay(0).Raw);
            Certify(p, rival);
            await UntilSealedAsync(p, rival.Hashes[0]);

            // Only this producer's later batches get signatures, so no other member can take over.
            BatchRound from = Lasting.RoundAt(p.Now, p.Timetable);
            p.RefuseToSign = (_, duty) => duty.Attestation == AttestationKind.Stored
                && (duty.Producer != producer || from.IsAfter(new BatchRound(duty.Slot, duty.Index)));
            await UntilSealedAsync(p, (await p.Submit(alike[1]))!.Value);

            Transaction Pay(ulong nonce) => new TransactionFields
            {
                Type = TransactionType.DynamicFee,
                ChainId = p.Genesis.Chain.ChainId,
                Nonce = nonce,
                GasLimit = 21_000,
                MaxFeePerGas = 10_000_000_000,
                MaxPriorityFeePerGas = 1_000_000,
                To = p.Depositor,
                Value = most,
            }.Sign(SimulatedPipeline.KeyOf(alike[0]));
        });

    [Fact]
    public void A_producer_whose_transactions_run_from_copies_keeps_its_budget() => Run(
        Tight,
        async p =>
        {
            p.RefuseToSign = static (_, duty) => duty.Attestation == AttestationKind.Stored;
            (ForgedBatches copier, ForgedBatches honest) = (new(p, p.Validators[0]), new(p, p.Validators[1]));
            for (ulong nonce = 0; nonce < 12; nonce++)
            {
                Batch copy = copier.Make([.. Others(p, p.Validators[1]).Take(3).Select(it => Transfer(p, it, nonce))]);
                Certify(p, copy);
                await p.Delay(Lasting.Interval);
                Assert.True(await OfferAsync(p, honest.Make(copy.Transactions)), $"batch {nonce} is refused");
                await UntilSealedAsync(p, copy.Hashes[^1]);
            }
        });

    [Fact]
    public void A_user_that_fills_every_batch_with_higher_tips_does_not_starve_its_producer() => Run(
        Plain with { SlotGas = 5_000_000 },
        async p =>
        {
            int[] alike = [.. Enumerable.Range(0, 8).GroupBy(user => ProducerOf(p, user)).MaxBy(its => its.Count())!];

            // The user could do the same to each member that takes over.
            p.RefuseToSign = (_, duty) =>
                duty.Attestation == AttestationKind.Stored && duty.Producer != ProducerOf(p, alike[0]);
            Transaction modest = new TransactionFields
            {
                Type = TransactionType.DynamicFee,
                ChainId = p.Genesis.Chain.ChainId,
                GasLimit = 21_000,
                MaxFeePerGas = 10_000_000_000,
                MaxPriorityFeePerGas = 999_999,
                To = p.Depositor,
            }.Sign(SimulatedPipeline.KeyOf(alike[1]));
            for (int i = 0; i < 20; i++)
            {
                Assert.NotNull(await p.Submit(alike[0], p.Depositor, default, gas: 900_000));
                _ = i == 3 ? await p.Ask(p.Replica(0).SubmitAsync(modest.Raw.Memory)) : null;
                await p.Delay(Lasting.Interval / 2);
            }

            Assert.True(p.Replica(0).FindReport(modest.Hash)!.Status.Level >= 2, "it still waits");
        });

    [Theory]
    [InlineData(false, 6)]
    [InlineData(true, 36)]
    public void Under_overload_a_batch_that_is_never_listed_keeps_no_transaction(bool isOwnAccount, int seconds) => Run(
        Plain with { SlotTransactions = 24, Users = 32 },
        async p =>
        {
            Address bad = p.Validators.First(member => member == ProducerOf(p, 0) == isOwnAccount);
            p.RefuseToSign = (key, duty) => key == bad && duty.Attestation == AttestationKind.Stored;
            int[] busy = [.. Others(p, bad).Where(static user => user > 0).DistinctBy(user => ProducerOf(p, user))];
            Assert.Equal(3, busy.Length);
            await LoadAsync(10, TimeSpan.Zero);
            await LoadAsync(4, TimeSpan.FromSeconds(1.25));

            ForgedBatches forged = new(p, bad);
            Batch captor = forged.Make([Transfer(p, 0, 0), .. Enumerable.Repeat(forged.Rubbish(0), 24)]);
            Certify(p, captor);
            for (DateTimeOffset end = p.Now.AddSeconds(seconds); Copies().Length == 0;)
            {
                Assert.True(p.Now < end, "it is still captured");
                await LoadAsync(1, TimeSpan.FromSeconds(1.25));
            }

            await LoadAsync(6, TimeSpan.FromSeconds(1.25));
            Assert.Distinct(Copies());
            await p.Until(() => p.Replica(0).FindReport(captor.Hashes[0])?.Status.Level >= 3);

            Address[] Copies() =>
            [
                .. from waiting in p.Replica(0).Batches!.FindWaiting()
                where waiting.Header.Producer != bad
                    && p.Replica(0).Batches!.Find(waiting.Header.Hash).Batch!.Hashes.Contains(captor.Hashes[0])
                select waiting.Header.Producer,
            ];

            async Task LoadAsync(int rounds, TimeSpan pause)
            {
                for (int i = 0; i < rounds * busy.Length; i++)
                {
                    await p.Submit(busy[i % busy.Length]);
                    await p.Delay(pause / busy.Length);
                }
            }
        });

    private static void Run(PipelineSetup setup, Func<SimulatedPipeline, Task> scenario) => PipelineTest.Run(
        async pipeline =>
        {
            await pipeline.UntilSlot(1);
            await scenario(pipeline);
            await pipeline.SettleAsync();
        },
        setup);

    /// <summary>Certifies a batch if the silo admits it.</summary>
    private static async Task<bool> OfferAsync(SimulatedPipeline pipeline, Batch batch)
    {
        if (await pipeline.Ask(pipeline.Replica(0).StoreBatchAsync(batch)) is { } refusal)
        {
            Assert.Equal(BatchFault.ProducerBudgetExceeded, refusal.Fault);
            return false;
        }

        Certify(pipeline, batch);
        return true;
    }

    private static void Certify(SimulatedPipeline p, Batch batch)
    {
        BatchTally tally = new(batch.Header, p.CommitteeOf(1), p.Settings.Domains, p.Settings.Batches!.Bls);
        foreach (Address member in p.Validators)
        {
            tally.Add(member, p.Sign(member, batch.Header.Statement).ToArray(), []);
        }

        _ = p.Replica(0).BatchCertifiedAsync(batch, tally.Certificate!);
    }

    private static Task UntilSealedAsync(SimulatedPipeline pipeline, Hash256 hash) =>
        pipeline.Until(() => pipeline.Replica(0).FindReport(hash)?.Status.Level >= 3, pipeline.Setup.Slot);

    private static Bytes Transfer(SimulatedPipeline pipeline, int user, ulong nonce) =>
        SimulatedPipeline.Transfer(pipeline.Genesis.Chain.ChainId, user, nonce);

    /// <summary>The users of other producers.</summary>
    private static IEnumerable<int> Others(SimulatedPipeline pipeline, Address producer) =>
        Enumerable.Range(0, pipeline.Setup.Users).Where(user => ProducerOf(pipeline, user) != producer);

    private static Address ProducerOf(SimulatedPipeline pipeline, int user) =>
        AccountPartition.ProducerOf(pipeline.CommitteeOf(1), SimulatedPipeline.AddressOf(user));
}
