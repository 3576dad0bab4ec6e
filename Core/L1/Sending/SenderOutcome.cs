using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Client;

namespace Cloud.L1.Sending;

/// <summary>What became of a transaction.</summary>
public abstract record SenderOutcome
{
    private SenderOutcome()
    {
    }

    /// <summary>The end of a sentence for a log.</summary>
    internal string Describe() => this switch
    {
        Mined mined => $"mined in {mined.Receipt.TransactionHash}.",
        Reverted reverted => $"transaction {reverted.Receipt.TransactionHash} reverted.",
        NotMined slow => slow.Explain($"transaction {slow.Hash} was not mined in time", "."),
        NotSent { RevertData: { } data } when ContractArtifact.Rollup.Explain(data) is { } error =>
            $"the contract rejects it with {error}.",
        NotSent unsent => unsent.Message,
        _ => throw new InvalidOperationException("An outcome of an unknown kind."),
    };

    /// <summary>Mined, and did what it should.</summary>
    /// <param name="Receipt">Its receipt.</param>
    public sealed record Mined(L1Receipt Receipt) : SenderOutcome;

    /// <summary>Mined, and the contract refused it.</summary>
    /// <param name="Receipt">Its receipt.</param>
    public sealed record Reverted(L1Receipt Receipt) : SenderOutcome;

    /// <summary>Sent, but not mined in time; it may still be.</summary>
    /// <param name="Hash">Its hash.</param>
    /// <param name="After">How long it was waited for.</param>
    public sealed record NotMined(Hash256 Hash, TimeSpan After) : SenderOutcome
    {
        /// <summary>What holds it up, in full sentences; null if it only waits in the mempool.</summary>
        public string? Obstacle { get; internal init; }

        /// <summary>Adds the obstacle to a sentence.</summary>
        /// <param name="sentence">Says that the transaction is not mined, without a full stop.</param>
        /// <param name="otherwise">Follows the sentence if there is no obstacle.</param>
        internal string Explain(string sentence, string otherwise = "") =>
            sentence + (Obstacle is null ? otherwise : $". {Obstacle}");
    }

    /// <summary>Never sent.</summary>
    /// <param name="Message">Why, and what to do.</param>
    public sealed record NotSent(string Message) : SenderOutcome
    {
        /// <summary>What the simulation reverted with, which may be empty; null where the cause is another.</summary>
        public Bytes? RevertData { get; init; }

        /// <summary>Whether the mempool holds the other kind of transaction of this key: with blobs, or without.</summary>
        internal bool IsWrongKind { get; init; }

        /// <summary>Whether its nonce is used, and the endpoint has no receipt of any of its transactions.</summary>
        public bool IsNonceTaken { get; internal init; }
    }
}
