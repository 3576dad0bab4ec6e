using System.Text.Json.Nodes;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Execution.Ordering;
using Cloud.Execution.Pool;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Builder;

/// <summary>Builds one payload on the builder's side, frame by frame.</summary>
internal sealed class PayloadJob(ulong id, PayloadRequest request, IBuilderPolicy policy, TimeProvider time)
{
    // A frame with a megabyte of transactions stays far below the sequencer's limit.
    private const int MaxFrameBytes = 1 << 20;
    private const int MaxCandidates = 4096;

    private readonly List<Transaction> _transactions = [];
    private ChunkPrefix? _newest;
    private UInt256 _tips;

    internal ulong Id => id;

    /// <summary>What its frames have had so far.</summary>
    internal IEnumerable<Hash256> Proposed => _transactions.Select(static transaction => transaction.Hash);

    /// <summary>Sends frames until it is stopped or the chunk's time is over. There is always a first one.</summary>
    internal async Task RunAsync(TransactionPool pool, Action<byte[]> send, CancellationToken stop)
    {
        ChunkPlan plan = request.Plan;
        using DraftChunk draft = new(plan);
        using PoolSelection selection = pool.Select(plan.Context.BaseFeePerGas);
        List<BuilderCandidate> waiting = [];
        for (ulong index = 0; ; index++)
        {
            while (waiting.Count < MaxCandidates && selection.TryNext(out Transaction? next, out Address sender))
            {
                if (selection.IsConditional)
                {
                    // Peers relay these. The proposer includes them itself, and refuses them in a frame.
                    selection.Pass();
                }
                else
                {
                    waiting.Add(new BuilderCandidate(next, sender));
                }
            }

            int? round = plan.Schedule.NextAfter(time.GetUtcNow());
            Fill(draft, waiting, FlashblockBudget.Through(plan.Limits, round ?? 0, plan.Schedule.Count));
            Record(draft.Close());
            send(FrameOf(index, _newest!));

            // Four frames in an interval leave room for a pause of this process.
            await Task.Delay(request.Interval / 4, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (round is null || stop.IsCancellationRequested)
            {
                return;
            }
        }
    }

    /// <summary>The answer to engine_getPayloadV4, once the job has ended; null if it failed at once.</summary>
    internal JsonObject? Describe() => _newest is not { Header: var header } ? null : new()
    {
        ["executionPayload"] = PayloadOf(header, _newest.Hash),
        ["blockValue"] = _tips.ToQuantity(),
        ["blobsBundle"] = new JsonObject
        {
            ["commitments"] = new JsonArray(),
            ["proofs"] = new JsonArray(),
            ["blobs"] = new JsonArray(),
        },
        ["shouldOverrideBuilder"] = false,
        ["executionRequests"] = new JsonArray(),
    };

    private void Fill(DraftChunk draft, List<BuilderCandidate> waiting, ChunkLimits share)
    {
        long start = time.GetTimestamp();
        int bytes = 0;
        HashSet<Hash256> done = [];
        int heldBack = 0;
        foreach (BuilderCandidate candidate in policy.Order(waiting))
        {
            if (bytes >= MaxFrameBytes || time.GetElapsedTime(start) > request.Interval / 4)
            {
                break;
            }

            if (draft.TryAdd(candidate.Transaction, candidate.Sender, in share) is null)
            {
                done.Add(candidate.Transaction.Hash);
                bytes += candidate.Transaction.Raw.Length;
            }
            else if (draft.IsFullOfSlowGas(in share) && ++heldBack > MaxCandidates / 2)
            {
                // It waits for the next chunk, or such calls would hide all that comes after them.
                done.Add(candidate.Transaction.Hash);
            }
        }

        waiting.RemoveAll(candidate => done.Contains(candidate.Transaction.Hash));
    }

    private void Record(ChunkPrefix part)
    {
        ulong before = _newest?.Header.GasUsed ?? 0;
        foreach ((Transaction transaction, Receipt receipt) in part.Transactions.Zip(part.Receipts))
        {
            if (EffectiveTip.TryGet(transaction, part.Header.BaseFeePerGas, out UInt256 tip))
            {
                _tips += tip * (UInt256)(receipt.CumulativeGasUsed - before);
            }

            before = receipt.CumulativeGasUsed;
            _transactions.Add(transaction);
        }

        _newest = part;
    }

    private byte[] FrameOf(ulong index, ChunkPrefix part) => FlashblockJson.Write(new FlashblockFrame(
        id,
        index,
        index == 0 ? request.Plan.Context.ToBase() : null,
        new BuiltFlashblock((int)index, false, part).ToDiff(),
        new FlashblockMetadata { BlockNumber = part.Header.Number },
        null));

    private JsonObject PayloadOf(BlockHeader header, Hash256 hash) => new()
    {
        ["parentHash"] = header.ParentHash.ToString(),
        ["feeRecipient"] = header.FeeRecipient.ToString(),
        ["stateRoot"] = header.StateRoot.ToString(),
        ["receiptsRoot"] = header.ReceiptsRoot.ToString(),
        ["logsBloom"] = header.LogsBloom.ToString(),
        ["prevRandao"] = header.PrevRandao.ToString(),
        ["blockNumber"] = EngineJson.Quantity(header.Number),
        ["gasLimit"] = EngineJson.Quantity(header.GasLimit),
        ["gasUsed"] = EngineJson.Quantity(header.GasUsed),
        ["timestamp"] = EngineJson.Quantity(header.Timestamp),
        ["extraData"] = header.ExtraData.ToString(),
        ["baseFeePerGas"] = header.BaseFeePerGas.ToQuantity(),
        ["blockHash"] = hash.ToString(),
        ["transactions"] = EngineJson.List(_transactions.Select(static transaction => transaction.Raw)),
        ["withdrawals"] = new JsonArray(),
        ["blobGasUsed"] = "0x0",
        ["excessBlobGas"] = "0x0",
    };
}
