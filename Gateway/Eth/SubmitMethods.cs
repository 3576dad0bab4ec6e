using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Cloud.Duties;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Gateway.Events;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Ingress;

namespace Cloud.Gateway.Eth;

/// <summary>eth_ methods that send transactions.</summary>
/// <param name="chain">The chain.</param>
/// <param name="waiters">Who waits for a transaction.</param>
/// <param name="options">Bounds.</param>
/// <param name="time">The clock.</param>
/// <param name="admission">Passes transactions to the node.</param>
/// <param name="spans">Where the span of each wait for a receipt goes.</param>
internal sealed class SubmitMethods(
    ChainReader chain,
    TransactionWaiters waiters,
    RpcOptions options,
    TimeProvider time,
    AdmissionGate admission,
    Spans spans)
{
    private const int SubmitCost = 5;

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() =>
    [
        new("eth_sendRawTransaction", 2, SendAsync) { Cost = SubmitCost },
        new("eth_sendRawTransactionSync", 3, SendSyncAsync) { Cost = 2 * SubmitCost, Duration = RpcDuration.Own },
        new("eth_sendRawTransactionConditional", 2, SendConditionalAsync) { Cost = 4 * SubmitCost },
        new("eth_sendBundle", 1, SendBundleAsync) { Cost = 8 * SubmitCost },
        new("base_transactionStatus", 1, GetPoolStatus),
    ];

    /// <summary>Null for a transaction that was accepted.</summary>
    internal static RpcError? ErrorOf(SubmitOutcome? outcome) => outcome switch
    {
        null => RpcError.Server("the rollup is being moved or removed and accepts no transactions; try again later"),
        SubmitOutcome.Accepted => null,
        SubmitOutcome.Refused { Reason: PoolRefusal.ConditionFailed failed } =>
            new RpcError(RpcErrorCode.TransactionRejected, failed.Message),
        SubmitOutcome.Refused { Reason: PoolRefusal.OverBudget or PoolRefusal.BundleTooLarge } over =>
            RpcError.Limit(over.Reason.Message),
        SubmitOutcome.Refused { Reason: PoolRefusal.TooManyCopies copies } => RpcError.Limit(copies.Message),
        SubmitOutcome.Refused refused => RpcError.Server(refused.Reason.Message),
        SubmitOutcome.AnchorUnknown unknown => RpcError.Server($"anchor not in the chain: {unknown.Anchor}"),
        SubmitOutcome.Overloaded overloaded => RpcError.Limit($"server busy: {overloaded.Limit} is reached"),
        SubmitOutcome.WaitsForL1 waits => RpcError.Limit(
            $"the chain waits for L1: {waits.Stop.Cause}. It resumes when L1 catches up; send the transaction again "
            + "then"),
        SubmitOutcome.StorageFailed failed => new RpcError(RpcErrorCode.Internal, $"the node cannot store transactions: {failed.Message}"),
        _ => throw new InvalidOperationException("Not a known outcome."),
    };

    private async ValueTask<RpcError?> SendAsync(RpcCall call)
    {
        Bytes raw = call.Parameters.Bytes(0);
        Hash256? anchor = ReadAnchor(call.Parameters, 1);
        if (call.Parameters.Error is { } error)
        {
            return error;
        }

        SubmitOutcome? outcome =
            await admission.SubmitAsync(raw.Memory, anchor).WaitAsync(call.Cancellation).ConfigureAwait(false);
        if (outcome is SubmitOutcome.Accepted accepted)
        {
            call.Result.WriteHash(accepted.Hash);
        }

        return ErrorOf(outcome);
    }

    private async ValueTask<RpcError?> SendConditionalAsync(RpcCall call)
    {
        Bytes raw = call.Parameters.Bytes(0);
        ConditionReader reader = new(call.Parameters, 1, (ulong)time.GetUtcNow().UtcTicks);
        Conditions conditions = reader.ReadOptions();
        if ((reader.Excess ?? call.Parameters.Error) is { } error)
        {
            return error;
        }

        SubmitOutcome? outcome =
            await admission.SubmitAsync([raw], conditions).WaitAsync(call.Cancellation).ConfigureAwait(false);
        if (outcome is SubmitOutcome.Accepted accepted)
        {
            call.Result.WriteHash(accepted.Hash);
        }

        return ErrorOf(outcome);
    }

    private async ValueTask<RpcError?> SendBundleAsync(RpcCall call)
    {
        ConditionReader reader = new(call.Parameters, 0, (ulong)time.GetUtcNow().UtcTicks);
        (Bytes[] transactions, Conditions conditions) = reader.ReadBundle();
        if ((reader.Excess ?? call.Parameters.Error) is { } error)
        {
            return error;
        }

        SubmitOutcome? outcome =
            await admission.SubmitAsync(transactions, conditions).WaitAsync(call.Cancellation).ConfigureAwait(false);
        Hash256[] hashes = [.. conditions.Bundle.Select(static member => member.Hash)];

        // The copy for one block can land while those for the next blocks are still on their way.
        bool isLateCopy = outcome is SubmitOutcome.Refused && conditions.MinBlock == conditions.MaxBlock
            && HasLanded(hashes, conditions.MaxBlock);
        bool isRepeat = outcome is SubmitOutcome.Refused { Reason: PoolRefusal.AlreadyKnown }
            && chain.Node.Pool.TermsOf(in hashes[^1])?.Conditions?.Bundle.SequenceEqual(conditions.Bundle) == true;
        if (!isLateCopy && !isRepeat && ErrorOf(outcome) is { } refusal)
        {
            return refusal;
        }

        call.Result.WriteStartObject();
        call.Result.WriteHash("bundleHash"u8, hashes is [var only] ? only : BundleCallMethods.HashOf(hashes));
        call.Result.WriteEndObject();
        return null;
    }

    /// <summary>Whether transactions follow each other in one block, at a height or below it.</summary>
    private bool HasLanded(Hash256[] hashes, ulong latest) =>
        chain.View.FindTransaction(in hashes[0]) is { } first && first.Block.Number <= latest
        && first.Block.Transactions.Skip(first.Index).Take(hashes.Length).Select(static one => one.Hash)
            .SequenceEqual(hashes);

    private async ValueTask<RpcError?> SendSyncAsync(RpcCall call)
    {
        Bytes raw = call.Parameters.Bytes(0);
        TimeSpan wait = ReadWait(call.Parameters);
        Hash256? anchor = ReadAnchor(call.Parameters, 2);
        if (call.Parameters.Error is { } error)
        {
            return error;
        }

        TransactionRules rules = new() { ChainId = chain.Genesis.Chain.ChainId };
        if (Transaction.Decode(raw.Span, rules) is not TransactionDecoding.Decoded decoded)
        {
            return RpcError.Server(((TransactionDecoding.Refused)Transaction.Decode(raw.Span, rules)).Reason.Message);
        }

        Hash256 hash = decoded.Transaction.Hash;

        // Wait first, then send, then look once: however fast it is included, it is noticed.
        using TransactionWaiters.Waiting waiting = waiters.Wait(in hash);
        using Activity? span = spans.Start("receipt");
        SubmitOutcome? outcome = await admission.SubmitForReceiptAsync(raw.Memory, anchor)
            .WaitAsync(call.Cancellation).ConfigureAwait(false);
        if (outcome is not SubmitOutcome.Accepted and not SubmitOutcome.Refused { Reason: PoolRefusal.AlreadyKnown })
        {
            return ErrorOf(outcome);
        }

        if (chain.View.FindTransaction(in hash) is { } included)
        {
            BlockJson.WriteReceipt(call.Result, included.Block, included.Index);
            return null;
        }

        try
        {
            WaitOutcome result = await waiting.Outcome.WaitAsync(wait, time, call.Cancellation).ConfigureAwait(false);
            if (result.Found is { } found)
            {
                BlockJson.WriteReceipt(call.Result, found.Block, found.Index);
                return null;
            }

            return new RpcError(RpcErrorCode.Server, $"transaction dropped: {result.Dropped}", hash.ToString());
        }
        catch (TimeoutException)
        {
            // The answer says that it is accepted, and no flashblock's write has covered it.
            await chain.Node.FlushAsync().ConfigureAwait(false);
            if (chain.View.FindTransaction(in hash) is { } late)
            {
                BlockJson.WriteReceipt(call.Result, late.Block, late.Index);
                return null;
            }

            string text = string.Create(CultureInfo.InvariantCulture, $"transaction confirmation timeout: it was added to the pool but was in no flashblock within {wait.TotalMilliseconds} ms");
            return new RpcError(RpcErrorCode.ConfirmationTimeout, text, hash.ToString());
        }
    }

    /// <summary>Reads <c>{"anchor": HASH}</c>: the block, or the state's root, that the transaction was made against. Where the chain has neither any more, it is refused rather than run on something else.</summary>
    private static Hash256? ReadAnchor(RpcParameters parameters, int position)
    {
        if (!parameters.Has(position))
        {
            return null;
        }

        CallRequest.Reader reader = new(parameters.Raw(position));
        Hash256? anchor = reader.Hash("anchor"u8);
        if ((reader.Fault ?? JsonFields.UnknownIn(parameters.Raw(position), "anchor")) is { } fault)
        {
            parameters.Refuse(position, fault);
        }

        return anchor;
    }

    private TimeSpan ReadWait(RpcParameters parameters)
    {
        if (!parameters.Has(1))
        {
            return options.DefaultSyncWait;
        }

        JsonElement element = parameters.Raw(1);
        ulong milliseconds = element.ValueKind == JsonValueKind.Number && element.TryGetUInt64(out ulong number) ? number : parameters.UInt64(1);
        return milliseconds == 0 || milliseconds > options.MaxSyncWait.TotalMilliseconds
            ? options.MaxSyncWait
            : TimeSpan.FromMilliseconds(milliseconds);
    }

    private ValueTask<RpcError?> GetPoolStatus(RpcCall call)
    {
        Hash256 hash = call.Parameters.Hash(0);
        if (call.Parameters.Error is { } error)
        {
            return new(error);
        }

        bool isKnown = chain.Node.Pool.TryGet(in hash, out _) || chain.View.FindTransaction(in hash) is not null;
        if (!isKnown && PrunedErrors.OfTransaction(chain.View, in hash) is { } pruned)
        {
            return new(pruned);
        }

        call.Result.WriteStartObject();
        call.Result.WriteString("status"u8, isKnown ? "Known"u8 : "Unknown"u8);
        call.Result.WriteEndObject();
        return default;
    }
}
