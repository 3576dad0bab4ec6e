using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;

namespace Cloud.Execution.Pool;

/// <summary>Why the pool does not take a transaction.</summary>
public abstract record PoolRefusal
{
    private PoolRefusal()
    {
    }

    /// <summary>A text for the user; where Ethereum clients agree on one, it starts with theirs.</summary>
    public abstract string Message { get; }

    /// <summary>Something is wrong that no state can heal.</summary>
    /// <param name="Reason">What.</param>
    public sealed record Invalid(TransactionRefusal Reason) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => Reason.Message;
    }

    /// <summary>The pool, or the chain, has it already.</summary>
    public sealed record AlreadyKnown : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => "already known";
    }

    /// <summary>The encoding is longer than the pool takes.</summary>
    /// <param name="Length">Its length in bytes.</param>
    /// <param name="Limit">What is allowed.</param>
    public sealed record Oversized(int Length, int Limit) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"oversized data: transaction size {Length}, limit {Limit}";
    }

    /// <summary>The gas limit is above that of a block.</summary>
    /// <param name="GasLimit">What the transaction brings.</param>
    /// <param name="Limit">The block's gas limit.</param>
    public sealed record ExceedsBlockGasLimit(ulong GasLimit, ulong Limit) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"exceeds block gas limit: gas {GasLimit}, limit {Limit}";
    }

    /// <summary>The tip's cap is below the pool's minimum.</summary>
    /// <param name="Tip">Max priority fee per gas in wei.</param>
    /// <param name="Minimum">What the pool asks for, in wei.</param>
    public sealed record TipTooLow(UInt256 Tip, UInt256 Minimum) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"transaction underpriced: gas tip cap {Tip}, minimum needed {Minimum}";
    }

    /// <summary>The account, or a transaction in a flashblock, has used the nonce.</summary>
    /// <param name="Nonce">The transaction's nonce.</param>
    /// <param name="Next">The first free nonce.</param>
    public sealed record NonceTooLow(ulong Nonce, ulong Next) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"nonce too low: next nonce {Next}, tx nonce {Nonce}";
    }

    /// <summary>The sender is a contract (EIP-3607).</summary>
    /// <param name="Sender">The account.</param>
    public sealed record SenderNotEoa(Address Sender) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"sender not an eoa: address {Sender}";
    }

    /// <summary>The balance does not cover this transaction together with the sender's other ones.</summary>
    /// <param name="Balance">In wei.</param>
    /// <param name="Waiting">Most that the sender's other waiting transactions can cost, in wei.</param>
    /// <param name="Cost">Most that this one can cost, in wei.</param>
    public sealed record InsufficientFunds(UInt256 Balance, UInt256 Waiting, UInt256 Cost) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"insufficient funds for gas * price + value: balance {Balance}, queued cost {Waiting}, tx cost {Cost}";
    }

    /// <summary>Another transaction has the nonce, and this one does not raise both caps enough.</summary>
    /// <param name="Incumbent">The transaction that stays.</param>
    /// <param name="BumpPercent">By how many percent both caps must rise.</param>
    public sealed record ReplacementUnderpriced(Hash256 Incumbent, int BumpPercent) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"replacement transaction underpriced: both fee caps must rise by {BumpPercent} % over {Incumbent}";
    }

    /// <summary>The sender has as many waiting transactions, or bytes of them, as the pool keeps for one.</summary>
    /// <param name="Limit">The bound that is reached.</param>
    /// <param name="Unit">What it counts: transactions, queued transactions or bytes.</param>
    public sealed record AccountLimit(long Limit, string Unit) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"account limit exceeded: {Limit} {Unit}";
    }

    /// <summary>The account runs other code (EIP-7702), and has as many waiting transactions as the pool keeps for such accounts.</summary>
    /// <param name="Limit">How many.</param>
    public sealed record DelegatedLimit(int Limit) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"in-flight transaction limit reached for delegated accounts: {Limit}";
    }

    /// <summary>The account runs other code (EIP-7702), and the nonce leaves a gap.</summary>
    /// <param name="Nonce">The transaction's nonce.</param>
    /// <param name="Next">The first free nonce.</param>
    public sealed record DelegatedGap(ulong Nonce, ulong Next) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"gapped-nonce tx from delegated accounts: next nonce {Next}, tx nonce {Nonce}";
    }

    /// <summary>An account that the transaction would delegate (EIP-7702) has too many transactions of its own waiting.</summary>
    /// <param name="Authority">The account.</param>
    public sealed record AuthorityReserved(Address Authority) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"authority already reserved: {Authority}";
    }

    /// <summary>The pool is full, and of all transactions this one would go first.</summary>
    /// <param name="Limit">How many it takes.</param>
    public sealed record Underpriced(int Limit) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"transaction underpriced: txpool is full of {Limit} better ones; try again in a second, or raise the tip";
    }

    /// <summary>More is sent than the chain has room for, and as many wait as it builds next.</summary>
    /// <param name="Limit">How long the line may take to be built.</param>
    public sealed record Congested(TimeSpan Limit) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"txpool is full: the chain is at its limit, and {(long)Limit.TotalMilliseconds} ms of its work wait; try again in a second, or raise the tip";
    }

    /// <summary>More is sent than the chain has room for, and as much was taken as it has by now.</summary>
    public sealed record NoRoom : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => "txpool is full: the chain takes no more than its limits of gas and data for a slot allow; try again in a second, or raise the tip";
    }

    /// <summary>More is sent than blob proofs, L1 or the prover keep up with.</summary>
    public sealed record SettlementBehind : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message =>
            "txpool is full: settlement on L1 is behind, and the chain takes no more than it settles; "
            + "try again in a second, or raise the tip";
    }

    /// <summary>Its conditions do not hold.</summary>
    /// <param name="Detail">Which one.</param>
    public sealed record ConditionFailed(string Detail) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"transaction rejected: {Detail}";
    }

    /// <summary>Too many of the sender's transactions with conditions have failed, or still wait.</summary>
    /// <param name="Sender">The account.</param>
    public sealed record OverBudget(Address Sender) : PoolRefusal
    {
        /// <summary>Whether it is the budget for what is sent more than once, which others can use too.</summary>
        public bool IsForRepeats { get; init; }

        /// <inheritdoc/>
        public override string Message => IsForRepeats
            ? $"limit exceeded: the budget of {FailureBudget.Capacity} gas for repeats of transactions of {Sender} is "
                + $"used; {FailureBudget.GasPerSecond} gas return each second, or sign a new transaction"
            : $"limit exceeded: {Sender} has used its budget of {FailureBudget.Capacity} gas for conditional "
            + $"transactions and bundles that are not included; {FailureBudget.GasPerSecond} gas return each second";
    }

    /// <summary>No builder would try so much gas at once.</summary>
    /// <param name="Gas">The sum of the gas limits.</param>
    /// <param name="Limit">The most gas.</param>
    public sealed record BundleTooLarge(ulong Gas, ulong Limit) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => $"limit exceeded: the gas limits are {Gas} together, and may be {Limit}";
    }

    /// <summary>The copies of a waiting bundle ask for too many different blocks or ranges.</summary>
    public sealed record TooManyCopies : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message =>
            $"limit exceeded: a bundle may wait for {Inclusion.Conditions.MaxRanges} blocks or ranges at once";
    }

    /// <summary>The rollup orders by certified batches, which carry no conditions.</summary>
    public sealed record ConditionsUnsupported : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => "a rollup with certified batches takes no conditions and no bundles";
    }

    /// <summary>It calls one of the <see cref="Processing.ReservedAddresses"/> that has no code.</summary>
    /// <param name="To">The address.</param>
    public sealed record NoContract(Address To) : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message =>
            $"no contract at {To}: the OP Stack has one there and this chain does not, so a call would do nothing "
            + "and its ether would be lost";
    }

    /// <summary>The pool is full, and nothing in it may be evicted for a transaction that cannot run yet.</summary>
    public sealed record Full : PoolRefusal
    {
        /// <inheritdoc/>
        public override string Message => "txpool is full";
    }
}
