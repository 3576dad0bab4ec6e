using System.Collections.Immutable;

namespace Cloud.L1.JsonRpc;

/// <summary>What a node's pool did with a transaction. Told from the node's words: geth's, and those of other clients where they differ.</summary>
public abstract record SendOutcome
{
    private SendOutcome()
    {
    }

    /// <summary>The pool took it.</summary>
    /// <param name="Hash">Its hash.</param>
    public sealed record Accepted(Hash256 Hash) : SendOutcome;

    /// <summary>The pool has it already: as good as taken.</summary>
    public sealed record AlreadyKnown : SendOutcome;

    /// <summary>The nonce is used up: one of the account's transactions with it was mined.</summary>
    public sealed record NonceTooLow : SendOutcome;

    /// <summary>The pool takes no transaction of this kind ahead of its turn.</summary>
    public sealed record NonceGap : SendOutcome;

    /// <summary>The pool has a transaction with this nonce, and the new one does not pay enough more on every price.</summary>
    public sealed record ReplacementUnderpriced : SendOutcome;

    /// <summary>Pays less than the pool's minimum.</summary>
    public sealed record Underpriced : SendOutcome;

    /// <summary>The account has transactions of the other kind, with or without blobs, in the pool; until they are gone it takes only that kind.</summary>
    public sealed record WrongKind : SendOutcome;

    /// <summary>The account has as many transactions in the pool as it may have.</summary>
    public sealed record PoolFull : SendOutcome;

    /// <summary>The balance does not cover value and highest fees of the account's transactions in the pool.</summary>
    public sealed record InsufficientFunds : SendOutcome;

    /// <summary>Refused for another reason; sending the same again is of no use.</summary>
    /// <param name="Reason">The node's words.</param>
    public sealed record Refused(string Reason) : SendOutcome;

    /// <summary>Tells the case from a node's error.</summary>
    /// <param name="message">The node's words.</param>
    /// <returns>The case; <see cref="Refused"/> for words that are not known.</returns>
    public static SendOutcome Classify(string message)
    {
        ArgumentNullException.ThrowIfNull(message);

        // Geth says "minimum needed" of too little gas as well, which no higher price mends.
        if (TooLittleGas.Any(words => message.Contains(words, StringComparison.OrdinalIgnoreCase)))
        {
            return new Refused(message);
        }

        foreach ((string words, SendOutcome outcome) in Known)
        {
            if (message.Contains(words, StringComparison.OrdinalIgnoreCase))
            {
                return outcome;
            }
        }

        return new Refused(message);
    }

    private static ImmutableArray<string> TooLittleGas { get; } = ["intrinsic gas", "floor data gas"];

    /// <summary>Parts of what nodes say, the more telling ones first: of geth, reth and anvil, Erigon, Nethermind, Besu and EthereumJS.</summary>
    private static ImmutableArray<(string Words, SendOutcome Outcome)> Known { get; } =
    [
        ("already known", new AlreadyKnown()),
        ("AlreadyKnown", new AlreadyKnown()),
        ("already imported", new AlreadyKnown()),
        ("already exists", new AlreadyKnown()),
        ("already in the TxPool", new AlreadyKnown()),
        ("known transaction", new AlreadyKnown()),
        ("existing tx with same hash", new AlreadyKnown()),
        ("nonce too low", new NonceTooLow()),
        ("nonce is too low", new NonceTooLow()),
        ("OldNonce", new NonceTooLow()),
        ("nonce too high", new NonceGap()),
        ("nonce too distant", new NonceGap()),
        ("nonce too far in future", new NonceGap()),
        ("NonceTooFarInFuture", new NonceGap()),
        ("gapped", new NonceGap()),
        ("nonce gap", new NonceGap()),
        ("NonceGap", new NonceGap()),
        ("replacement transaction underpriced", new ReplacementUnderpriced()),
        ("ReplacementNotAllowed", new ReplacementUnderpriced()),
        ("replacement not allowed", new ReplacementUnderpriced()),
        ("could not replace existing tx", new ReplacementUnderpriced()),
        ("replacement gas too low", new ReplacementUnderpriced()),
        ("replacement blob gas too low", new ReplacementUnderpriced()),
        ("already reserved", new WrongKind()),
        ("PendingTxsOfConflictingType", new WrongKind()),
        ("transaction type conflict", new WrongKind()),
        ("account limit exceeded", new PoolFull()),
        ("pool is full", new PoolFull()),
        ("max amount of txs", new PoolFull()),
        ("insufficient funds", new InsufficientFunds()),
        ("InsufficientFunds", new InsufficientFunds()),
        ("insufficient balance", new InsufficientFunds()),
        ("exceeds account balance", new InsufficientFunds()),
        ("does not have enough balance", new InsufficientFunds()),
        ("underpriced", new Underpriced()),
        ("below minimum", new Underpriced()),
        ("below configured minimum", new Underpriced()),
        ("below current b", new Underpriced()),
        ("fee cap less than", new Underpriced()),
        ("cannot pay basefee", new Underpriced()),
        ("does not pay the minimum gas price", new Underpriced()),
        ("max fee per gas less than", new Underpriced()),
        ("max fee per blob gas less than", new Underpriced()),
        ("fee too low", new Underpriced()),
        ("FeeTooLow", new Underpriced()),
        ("minimum needed", new Underpriced()),
    ];
}
