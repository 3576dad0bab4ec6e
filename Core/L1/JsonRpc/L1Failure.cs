using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.L1.JsonRpc;

/// <summary>Why L1 did not give what was asked. Each case says in <see cref="Message"/> what is wrong, which setting it concerns and what to do.</summary>
public abstract record L1Failure
{
    private L1Failure()
    {
    }

    /// <summary>One or two sentences for an operator's log.</summary>
    public abstract string Message { get; }

    /// <summary>Whether another endpoint, or the same one later, may answer.</summary>
    public virtual bool IsTransient => false;

    /// <inheritdoc/>
    public sealed override string ToString() => Message;

    /// <summary>No connection, or it broke.</summary>
    /// <param name="Endpoint">Where.</param>
    /// <param name="Reason">What the network said.</param>
    public sealed record Unreachable(string Endpoint, string Reason) : L1Failure
    {
        /// <inheritdoc/>
        public override string Message => $"L1 endpoint {Endpoint} cannot be reached: {Reason}. Check the address (--l1) and the node behind it.";

        /// <inheritdoc/>
        public override bool IsTransient => true;
    }

    /// <summary>No answer in time.</summary>
    /// <param name="Endpoint">Where.</param>
    /// <param name="Method">What was called.</param>
    /// <param name="After">How long it was waited for.</param>
    public sealed record TimedOut(string Endpoint, string Method, TimeSpan After) : L1Failure
    {
        /// <inheritdoc/>
        public override string Message => $"L1 endpoint {Endpoint} did not answer {Method} within {After.TotalSeconds:0.###} s. Name a faster endpoint with --l1, or a second one.";

        /// <inheritdoc/>
        public override bool IsTransient => true;
    }

    /// <summary>An answer that is no JSON-RPC, or without what the method must give.</summary>
    /// <param name="Endpoint">Where.</param>
    /// <param name="Method">What was called.</param>
    /// <param name="Why">What is wrong with the answer.</param>
    public sealed record BadReply(string Endpoint, string Method, string Why) : L1Failure
    {
        /// <inheritdoc/>
        public override string Message => $"L1 endpoint {Endpoint} answered {Method} with something unusable: {Why}. Check that --l1 names an execution node's JSON-RPC.";

        /// <inheritdoc/>
        public override bool IsTransient => true;
    }

    /// <summary>The node understood and said no.</summary>
    /// <param name="Endpoint">Where.</param>
    /// <param name="Method">What was called.</param>
    /// <param name="Code">JSON-RPC error code.</param>
    /// <param name="Reason">The node's words.</param>
    /// <param name="Data">What came with the error: a call's revert data, for instance.</param>
    public sealed record Refused(string Endpoint, string Method, long Code, string Reason, Bytes Data) : L1Failure
    {
        /// <summary>JSON-RPC's code for a method that does not exist.</summary>
        public const long MethodNotFound = -32601;

        /// <summary>The code of EIP-1474 for more calls than a node takes.</summary>
        public const long LimitExceeded = -32005;

        /// <summary>The execution API's code for history that a node has expired (EIP-4444).</summary>
        public const long PrunedHistory = 4444;

        private const long InternalError = -32603;

        // HTTP's own statuses stand in for codes where a gateway answers in the node's place. The others are QuickNode's, Chainstack's and Coinbase's.
        private static readonly ImmutableArray<long> RateLimits = [429, 503, LimitExceeded, -32007, -32012, -32016];

        /// <inheritdoc/>
        public override string Message => $"L1 endpoint {Endpoint} refused {Method}: {Reason} (code {Code})."
            + (IsPruned ? " It has expired this history. Add an endpoint with full history to --l1." : "");

        /// <summary>Whether the node has expired the history that was asked for. Another node may have it.</summary>
        public bool IsPruned => Code == PrunedHistory;

        /// <summary>Whether an earlier attempt of the same call got no answer, and may have reached a node.</summary>
        internal bool FollowsLostAttempt { get; init; }

        /// <summary>Whether the node or a gateway before it broke off, which says nothing of what the node did.</summary>
        internal bool IsInconclusive => Code is 0 or InternalError or (>= 500 and < 600)
            || Reason.Contains("timed out", StringComparison.OrdinalIgnoreCase)
            || Reason.Contains("timeout", StringComparison.OrdinalIgnoreCase);

        /// <summary>Whether the call was executed and reverted.</summary>
        public bool IsRevert => Code == 3 || Reason.Contains("revert", StringComparison.OrdinalIgnoreCase);

        /// <summary>Whether it is about the transaction, so that every node would say the same.</summary>
        internal bool IsVerdict => IsRevert
            || (Method is "eth_sendRawTransaction" or "eth_estimateGas" or "eth_call"
                && SendOutcome.Classify(Reason) is not SendOutcome.Refused);

        /// <summary>Geth's answer in place of null, for a transaction it has not found while it indexes.</summary>
        internal bool IsIndexing => Reason.Contains("indexing is in progress", StringComparison.OrdinalIgnoreCase);

        /// <summary>Whether it refuses because it was asked too much in a short time. Some nodes give the same code for an answer that would be too long, which no waiting helps.</summary>
        public bool IsRateLimit => RateLimits.Contains(Code) && !IsAboutLength;

        /// <inheritdoc/>
        /// <remarks>Behind one address there may be several nodes, of which one does not have the newest block yet.</remarks>
        public override bool IsTransient => IsRateLimit
            || Reason.Contains("header not found", StringComparison.OrdinalIgnoreCase)
            || (Reason.Contains("syncing", StringComparison.OrdinalIgnoreCase) && !IsRevert);

        private bool IsAboutLength =>
            Method == "eth_getLogs" && LengthWords.Any(word => Reason.Contains(word, StringComparison.OrdinalIgnoreCase));

        private static ImmutableArray<string> LengthWords { get; } = ["range", "results", "blocks", "response size", "too large", "duration"];
    }

    /// <summary>An endpoint's newest block is old.</summary>
    /// <param name="Endpoint">Where.</param>
    /// <param name="Lag">How far it is behind what.</param>
    public sealed record Behind(string Endpoint, string Lag) : L1Failure
    {
        /// <inheritdoc/>
        public override string Message =>
            $"L1 endpoint {Endpoint} is {Lag}. Check that it is in sync, and that its consensus client runs.";

        /// <inheritdoc/>
        public override bool IsTransient => true;
    }

    /// <summary>An endpoint is on another chain than one that prevails.</summary>
    /// <param name="Endpoint">Where.</param>
    /// <param name="Rival">The endpoint that prevails.</param>
    /// <param name="Number">A height at which they differ.</param>
    internal sealed record OnOtherChain(string Endpoint, string Rival, ulong Number) : L1Failure
    {
        /// <inheritdoc/>
        public override string Message => $"L1 endpoint {Endpoint} has another block {Number} than {Rival}. "
            + "Compare both with a source that you trust, and take the wrong one out of --l1.";
    }

    /// <summary>An endpoint simulates a transaction with blobs as one without.</summary>
    /// <param name="Endpoint">Where.</param>
    public sealed record DropsBlobHashes(string Endpoint) : L1Failure
    {
        /// <inheritdoc/>
        public override string Message => $"L1 endpoint {Endpoint} drops blobVersionedHashes from calls, so no "
            + "checkpoint can be simulated on it. Name another endpoint with --l1.";
    }

    /// <summary>The contract is of another version.</summary>
    /// <param name="Rollup">The address of the settings.</param>
    /// <param name="Expected">The version that this program speaks.</param>
    /// <param name="Got">The contract's version; null where it has none.</param>
    public sealed record WrongVersion(Address Rollup, ulong Expected, ulong? Got) : L1Failure
    {
        /// <inheritdoc/>
        public override string Message => Got is { } got
            ? $"The contract at {Rollup} is of version {got}; this program follows versions up to {Expected}. Use the release for that version, or name another deployment."
            : $"The contract at {Rollup} is no rollup of this product. Check its address, and that --l1 is on the right chain.";
    }

    /// <summary>An answer contradicts itself, what was asked for, or what was proven.</summary>
    /// <param name="Endpoint">Where.</param>
    /// <param name="What">The contradiction.</param>
    public sealed record Lie(string Endpoint, string What) : L1Failure
    {
        /// <inheritdoc/>
        public override string Message => $"L1 endpoint {Endpoint} gave data that cannot be true: {What}. Take it out of --l1.";

        /// <inheritdoc/>
        public override bool IsTransient => true;
    }

    /// <summary>Data of L1 cannot be had at present.</summary>
    /// <param name="What">Which, what was tried, and what to do.</param>
    public sealed record Unavailable(string What) : L1Failure
    {
        /// <inheritdoc/>
        public override string Message => What;

        /// <inheritdoc/>
        public override bool IsTransient => true;
    }
}
