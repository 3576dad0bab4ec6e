using System.Globalization;
using Cloud.Ethereum.Inputs;
using Cloud.L1.Abi;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Sending;

/// <summary>Says why a request was not sent, and what to do.</summary>
internal static class SendRefusals
{
    private const ulong Gwei = 1_000_000_000;

    private static readonly ContractArtifact[] Contracts =
    [
        ContractArtifact.Rollup, ContractArtifact.Portal, ContractArtifact.PublicationFund,
        ContractArtifact.L1StandardBridge, ContractArtifact.AttestedVerifier,
    ];

    /// <summary>What nodes say where an estimate reaches their cap, or the block's gas limit.</summary>
    private static readonly string[] CapWords = ["exceeds allowance", "out of gas", "outofgas", "gas limit"];

    /// <summary>A reading of L1 failed, or the simulation did.</summary>
    public static SenderOutcome.NotSent Of(L1Failure failure, Address key)
    {
        if (failure is not L1Failure.Refused { Method: "eth_estimateGas", IsTransient: false } refused)
        {
            return new(failure.Message);
        }

        if (SendOutcome.Classify(refused.Reason) is SendOutcome.InsufficientFunds || Says(refused.Reason, "OutOfFunds"))
        {
            return new($"{key} has insufficient funds for the transaction ({refused.Reason}). Send ETH to it.");
        }

        if (refused.IsRevert)
        {
            string reason = Contracts.Select(contract => contract.Explain(refused.Data)?.ToString())
                .FirstOrDefault(error => error is not null) ?? refused.Reason;
            return new($"The transaction would revert with {reason}, so nothing was paid. Correct that and try again.")
            {
                RevertData = refused.Data,
            };
        }

        return new(CapWords.Any(words => Says(refused.Reason, words))
            ? $"The transaction needs more gas than {refused.Endpoint} estimates ({refused.Reason}), so nothing was "
                + "paid. Raise the node's cap (--rpc.gascap of geth), or use another endpoint."
            : failure.Message);
    }

    /// <summary>The lane did not begin the request, or the mempool rejected it.</summary>
    public static SenderOutcome.NotSent Of(
        LaneAlarm alarm, L1Request request, LaneView view, PublishingPolicy policy) =>
        new(alarm switch
        {
            LaneAlarm.FeeCeiling { MaxTip: { } tip } =>
                $"A replacement needs a tip above {EtherAmount.Gwei(tip)}. "
                + "Wait for a lower price, or raise Silo:MaxTipGwei.",
            LaneAlarm.FeeCeiling when view.Market.BlobBaseFee > policy.MaxBlobFeeCap =>
                $"Blob gas costs {EtherAmount.Gwei(view.Market.BlobBaseFee)} on L1, and the limit is "
                + $"{EtherAmount.Gwei(policy.MaxBlobFeeCap)}. Wait for a lower price, or raise the limit.",
            LaneAlarm.FeeCeiling =>
                $"Gas costs {EtherAmount.Gwei(view.Market.BaseFee + policy.MinTip)} on L1, and the limit is "
                + $"{EtherAmount.Gwei(policy.MaxFeeCap)}. Wait for a lower price, or raise the limit.",
            LaneAlarm.Unfunded unfunded =>
                $"{unfunded.Publisher} has insufficient funds: it has {EtherAmount.Text(unfunded.Balance)} on L1, "
                + $"and the transaction needs up to {EtherAmount.Text(unfunded.Needed)}"
                + $"{(request.Value.IsZero ? " for gas" : ", gas included")}. Send ETH to it.",
            LaneAlarm.WrongKind kind =>
                $"{kind.Publisher} has a transaction {(request.Sidecar is null ? "with" : "without")} blobs in the "
                + "mempool, which accepts only one kind per key at a time. Try again when that one is mined.",
            LaneAlarm.Refused refused when Says(refused.Reason, "exceeds the configured cap") => string.Create(
                CultureInfo.InvariantCulture,
                $"L1's gas costs {view.Market.BaseFee / Gwei} gwei, and the node rejects a transaction that could cost "
                + $"so much: {refused.Reason}. Wait for a lower price, or raise its limit (--rpc.txfeecap of geth)."),
            LaneAlarm.Refused refused => $"The node rejected the transaction: {refused.Reason}.",
            LaneAlarm.NotSigned unsigned => unsigned.Reason,
            _ => alarm.Message,
        })
        {
            IsWrongKind = alarm is LaneAlarm.WrongKind,
        };

    public static SenderOutcome.NotSent Underpriced(Address key, LaneItem item) => new(
        $"The mempool rejected a tip of {EtherAmount.Gwei(item.Last.Fees.Tip)} for nonce {item.Nonce} of {key} as "
        + "too low. Try again when nothing else sends with this key.");

    public static SenderOutcome.NotSent NonceTaken(Address key, ulong nonce) =>
        new($"Another transaction of {key} has used nonce {nonce}, or L1 has lost an earlier one. "
            + "Try again when nothing else sends with this key.")
        {
            IsNonceTaken = true,
        };

    /// <summary>For a sender that shares its key, and so may not replace an earlier transaction.</summary>
    public static string WaitsFor(Address key, ulong nonce) =>
        $"The earlier transaction of {key} with nonce {nonce} is not mined yet. Try again when it is. "
        + "If L1 makes blocks and the key can pay for it, the L1 endpoint may pass nothing on: put another first.";

    private static bool Says(string reason, string words) => reason.Contains(words, StringComparison.OrdinalIgnoreCase);
}
