using Cloud.Deployment.Fees;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Transactions;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Transactions;
using Cloud.Protocol.Proposing;
using Cloud.Protocol.Time;
using Cloud.Testing;
using Cloud.Testing.Load;

namespace Cloud.Bench.Economics;

/// <summary>What a day on L1 costs a rollup with one transaction a minute and the defaults of a public L1.</summary>
/// <remarks>All gas and blob gas is priced at 1 gwei.</remarks>
internal sealed class QuietCell(DrivenRollup rollup, BenchRun bench)
{
    private const double GoalEther = 0.02;
    private const ulong Gwei = 1_000_000_000;

    // Just below a minute, so that most transfers fall between two empty chunks and need one of their own.
    private const ulong SecondsPerTransfer = 59;

    /// <summary>Proofs after which the run ends. Each covers about four epochs.</summary>
    private const int Proofs = 2;

    private ulong _transfers;
    private ulong _chunks;

    private RollupClock Clock => rollup.Clock;

    /// <summary>Measures.</summary>
    /// <returns>Whether the day is within its goal.</returns>
    public static Task<bool> RunAsync(BenchRun bench, CancellationToken cancellation) => DrivenRollup.RunAsync(
        FundedAccounts.AddTo(DrivenRollup.Usual, 1, throughInbox: false),
        new L1Prices(Gwei, Gwei),
        rollup => new QuietCell(rollup, bench).MeasureAsync(cancellation),
        cancellation);

    private async Task<bool> MeasureAsync(CancellationToken cancellation)
    {
        HashSet<ulong> proven = [0];
        ulong slot = 0;
        while (proven.Count <= bench.Size(Proofs, 1))
        {
            if (++slot > 6 * Proofs * Clock.EpochSlots)
            {
                throw new InvalidOperationException($"No proof came by slot {slot}.");
            }

            await rollup.MineAsync(Clock.StartOf(slot) + (Clock.SlotDuration / 2), cancellation);
            proven.Add(rollup.View.State.Proven.Record.Slot);
            BuildSlot(slot);
            await rollup.LockAsync(slot, cancellation);
            await rollup.PostAsync(cancellation);
        }

        // Each kind is spread over the slots that it has served.
        ILookup<Address, L1Payment> paid = (await rollup.L1.DrainAsync(cancellation)).ToLookup(static one => one.From);
        L1Payment[] batches = [.. paid[rollup.Keys.Publisher.Address]];
        double ether = Report("checkpoints", batches, batches[^1].Slots.Last())
            + Report("committees", [.. paid[rollup.Keys.Keeper.Address]], Clock.EpochOf(slot) * Clock.EpochSlots)
            + Report("proofs", [.. paid[rollup.Keys.Prover.Address]], proven.Max());
        double blobs = batches.Max(static one => one.Receipt.BlobGasUsed / BlobSidecar.GasPerBlob);
        bench.AddHigherIsBetter("quiet: epochs measured", "", (double)slot / Clock.EpochSlots);
        bench.AddHigherIsBetter("quiet: transfers a minute", "", _transfers * 60.0 / (slot * Clock.SlotDuration));
        bench.AddHigherIsBetter("quiet: chunks of a slot", "", (double)_chunks / slot);
        bench.AddHigherIsBetter("quiet: slots of a batch, fewest", "", batches.Min(static one => one.Slots.Count()));
        bench.AddLowerIsBetter("quiet: blobs of a batch, most", "", blobs);
        bench.AddLowerIsBetter("quiet: fill of the last blob", "%", await FillAsync(batches[^1], cancellation));
        bench.AddLowerIsBetter("quiet: a day at 1 gwei, beside the goal", "mETH", ether * 1e3, GoalEther * 1e3);
        return ether <= GoalEther;
    }

    /// <summary>The chain is always awake, so empty chunks keep the pace between the transfers.</summary>
    private void BuildSlot(ulong slot)
    {
        ConsensusTiming timing = rollup.Genesis.Timing;
        List<DemoCall[]> chunks = [];
        for (int window = 0; window < timing.MaxChunksPerSlot; window++)
        {
            if (((timing.Slot * slot) + (timing.Chunk * window)).TotalSeconds >= (_transfers + 1) * SecondsPerTransfer)
            {
                Address to = new(Keccak256.Hash(BitConverter.GetBytes(_transfers++)).ToArray().AsSpan(12));
                chunks.Add([new DemoCall(TestAccount.Of(0), to, [], IntrinsicGas.Base)]);
            }
            else if (ProposerMachine.KeepsPaceIn(window, timing))
            {
                chunks.Add([]);
            }
        }

        foreach ((int index, DemoCall[] calls) in chunks.Index())
        {
            _ = rollup.Chain.Build(slot, rollup.CommitteeOf(slot), _ => calls, endsSlot: index == chunks.Count - 1);
            _chunks++;
        }
    }

    /// <returns>ETH a day.</returns>
    private double Report(string kind, L1Payment[] payments, ulong slots)
    {
        double gas = payments.Sum(static one => (double)one.Receipt.GasUsed);
        double blobGas = payments.Sum(static one => (double)one.Receipt.BlobGasUsed);
        double days = slots * Clock.SlotDuration / TimeSpan.FromDays(1).TotalSeconds;
        bench.AddLowerIsBetter($"quiet: {kind}, transactions a day", "", payments.Length / days);
        bench.AddLowerIsBetter($"quiet: {kind}, each", "gas", gas / payments.Length);
        if (blobGas > 0)
        {
            bench.AddLowerIsBetter($"quiet: {kind}, each", "blob gas", blobGas / payments.Length);
        }


        // Blob gas costs a sixteenth of the base fee (EIP-7918).
        double ether = (gas + (blobGas / 16)) / days / 1e9;
        bench.AddLowerIsBetter($"quiet: {kind}, a day at 1 gwei", "mETH", ether * 1e3);
        return ether;
    }

    private async Task<double> FillAsync(L1Payment batch, CancellationToken cancellation)
    {
        L1TransactionData sent =
            (await new L1Client(rollup.L1).GetTransactionAsync(batch.Receipt.TransactionHash, cancellation))!;
        BlobResult<BlobFrame> frame =
            BlobFrame.Decode((await rollup.Chain.Blobs.FindAsync(sent.BlobHashes, cancellation))!.Value);
        return 100.0 * ((BlobResult<BlobFrame>.Ok)frame).Value.Body.Length / BlobSidecar.BlobLength;
    }
}
