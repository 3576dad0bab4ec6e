using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Grains.Interfaces.Validators;
using Cloud.Network.Gossiping;
using Cloud.Protocol.Batches;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Simulation.Pipeline;

/// <summary>Batches and lists of a producer that signs past its ledger.</summary>
internal sealed class ForgedBatches(SimulatedPipeline pipeline, Address producer)
{
    private BatchRules Rules => pipeline.Setup.Batches!;

    /// <summary>A transfer that has no gas for its byte of data: well-formed and funded, and never valid.</summary>
    internal Bytes Rubbish(ulong number) => new TransactionFields
    {
        Type = TransactionType.DynamicFee,
        ChainId = pipeline.Genesis.Chain.ChainId,
        Nonce = number,
        GasLimit = 21_000,
        MaxFeePerGas = 10_000_000_000,
        MaxPriorityFeePerGas = 1_000_000,
        To = producer,
        Data = new byte[] { 1 },
    }.Sign(SimulatedPipeline.KeyOf(0)).Raw;

    /// <summary>A batch of the round that runs.</summary>
    internal Batch Make(params ImmutableArray<Bytes> transactions)
    {
        BatchRound round = Rules.RoundAt(pipeline.Now, pipeline.Timetable);
        return new Batch(pipeline.Genesis.Context, round, producer, Rules.ExpiryOf(round, pipeline.Timetable), transactions, [], 21_000 * (ulong)transactions.Length);
    }

    /// <summary>A list of the round that runs.</summary>
    internal Batch List(BatchCertificate? parent, params ImmutableArray<BatchCertificate> certificates)
    {
        ListRules lists = pipeline.Settings.Batches!.Lists;
        BatchRound round = lists.RoundAt(pipeline.Timetable.BuildingSlotAt(pipeline.Now)!.Value, pipeline.Now);
        return lists.Make(round, producer, parent, certificates).Batch;
    }

    /// <summary>Puts a batch where the producer's grain serves it from.</summary>
    internal async Task ServeAsync(Batch batch)
    {
        string? name = (await pipeline.Ask(pipeline.Grains.Validator(producer).Wake(batch.Header.Round.Slot)))?.Silo;
        for (int silo = 0; silo < pipeline.Setup.Silos; silo++)
        {
            if (pipeline.Context.Silos[silo].IsAlive && pipeline.Context.Silos[silo].Services.GetRequiredService<ILocalSiloDetails>().Name == name)
            {
                pipeline.Replica(silo).Batches!.Add(batch);
            }
        }
    }

    internal BatchOffer Offer(Batch batch) =>
        new(new BatchProposal(batch.Context, batch.Header, pipeline.Sign(producer, batch.Header.Proposal)), batch);

    internal Task<BatchSignature?> AskAsync(Address member, Batch batch) =>
        pipeline.Ask(pipeline.Grains.Validator(member).RequestBatchSignature(Offer(batch).Proposal));

    /// <summary>Asks every other member for all of the batches, each in another order.</summary>
    /// <returns>The certificates that came of it.</returns>
    internal async Task<BatchCertificate[]> CertifyAsync(params Batch[] batches)
    {
        BatchTally[] tallies = [.. batches.Select(batch => new BatchTally(batch.Header, pipeline.CommitteeOf(batch.Header.Round.Slot), pipeline.Settings.Domains, pipeline.Settings.Batches!.Bls))];
        for (int i = 0; i < batches.Length; i++)
        {
            await ServeAsync(batches[i]);
            tallies[i].Add(producer, pipeline.Sign(producer, batches[i].Header.Statement).ToArray(), []);
        }

        foreach (Address member in pipeline.Validators.Where(member => member != producer))
        {
            int first = pipeline.Context.Random.Next(batches.Length);
            foreach (int i in Enumerable.Range(first, batches.Length).Select(turn => turn % batches.Length))
            {
                tallies[i].Add(member, (await AskAsync(member, batches[i]))?.Signature ?? [], []);
            }
        }

        return [.. tallies.Select(tally => tally.Certificate).OfType<BatchCertificate>()];
    }
}
