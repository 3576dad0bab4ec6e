using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Transactions;
using Cloud.Ethereum.Tries;
using Cloud.Execution.Building;

namespace Cloud.Execution.Verification;

/// <summary>Checks what a chunk claims, part by part, as far as that needs no state. Not thread-safe.</summary>
/// <param name="context">What the header and the deposits must be.</param>
/// <param name="limits">What the chunk may use.</param>
internal sealed class ChunkClaims(ChunkContext context, ChunkLimits limits) : IDisposable
{
    private readonly AppendTrie<Transaction> _trie =
        new(static (transaction, writer) => writer.WriteRaw(transaction.Raw.Span));

    private readonly PackedLength? _packed = context.CountsPackedData ? new PackedLength() : null;
    private int _count;
    private long _data;

    /// <summary>The mismatch of a header's field; null if both values are equal.</summary>
    public static VerificationResult.StateMismatch? Compare<T>(HeaderField field, T expected, T actual) =>
        EqualityComparer<T>.Default.Equals(expected, actual) ? null : new(field, $"{expected}", $"{actual}");

    /// <summary>Checks a part against the header of the block as if it ended there; null if they fit.</summary>
    public VerificationResult? Check(ImmutableArray<Transaction> added, BlockHeader header) =>
        CheckBesideRoot(added, header)
        ?? Compare(HeaderField.TransactionsRoot, RootWith(added), header.TransactionsRoot);

    /// <summary>The same for a header whose root of the transactions is from <see cref="RootWith"/>.</summary>
    public VerificationResult? CheckBesideRoot(ImmutableArray<Transaction> added, BlockHeader header) =>
        CheckContext(header) ?? CheckSizes(added, header);

    /// <summary>Adds a part to the trie of the transactions, and gives its root.</summary>
    public Hash256 RootWith(ImmutableArray<Transaction> added)
    {
        foreach (Transaction transaction in added)
        {
            _trie.Append(transaction);
        }

        return _trie.Root();
    }

    public void Dispose() => _packed?.Dispose();

    private VerificationResult.StateMismatch? CheckContext(BlockHeader header) =>
        Compare(HeaderField.ParentHash, context.ParentHash, header.ParentHash)
        ?? Compare(HeaderField.Number, context.Number, header.Number)
        ?? Compare(HeaderField.Timestamp, context.Timestamp, header.Timestamp)
        ?? Compare(HeaderField.FeeRecipient, context.FeeRecipient, header.FeeRecipient)
        ?? Compare(HeaderField.GasLimit, context.GasLimit, header.GasLimit)
        ?? Compare(HeaderField.BaseFeePerGas, context.BaseFeePerGas, header.BaseFeePerGas)
        ?? Compare(HeaderField.PrevRandao, context.PrevRandao, header.PrevRandao)
        ?? Compare(HeaderField.ParentBeaconBlockRoot, context.ParentBeaconBlockRoot, header.ParentBeaconBlockRoot)
        ?? Compare(HeaderField.ExtraData, context.ExtraData, header.ExtraData)
        ?? Compare(HeaderField.WithdrawalsRoot, KnownHashes.EmptyTrieRoot, header.WithdrawalsRoot)
        ?? Compare(HeaderField.BlobGasUsed, 0UL, header.BlobGasUsed)
        ?? Compare(HeaderField.ExcessBlobGas, 0UL, header.ExcessBlobGas)
        ?? Compare(HeaderField.RequestsHash, context.RequestsHash, header.RequestsHash);

    /// <summary>Sizes are known before anything is executed, so an oversized chunk costs no time.</summary>
    private VerificationResult? CheckSizes(ImmutableArray<Transaction> added, BlockHeader header)
    {
        ImmutableArray<Transaction> deposits = context.Deposits;
        foreach (Transaction transaction in added)
        {
            int place = _count++;
            if (place < deposits.Length)
            {
                if (transaction.Hash != deposits[place].Hash)
                {
                    return MissingDeposit(place, transaction.Hash);
                }
            }
            else if (transaction.Type == TransactionType.Deposit)
            {
                return new VerificationResult.FailedTransaction(place, transaction.Hash, "deposit not expected");
            }
            else
            {
                _data += _packed?.Add(transaction) ?? transaction.Raw.Length;
            }
        }

        int count = _count - deposits.Length;
        return count < 0 ? MissingDeposit(_count, default)
            : count > limits.Transactions
            ? Exceeded(ChunkLimitKind.Transactions, (ulong)count, (ulong)limits.Transactions)
            : _data > limits.Data ? Exceeded(ChunkLimitKind.Data, (ulong)_data, (ulong)limits.Data)
            : header.GasUsed > header.GasLimit ? Exceeded(ChunkLimitKind.Gas, header.GasUsed, header.GasLimit)
            : null;

        static VerificationResult.LimitsExceeded Exceeded(ChunkLimitKind kind, ulong used, ulong limit) =>
            new(kind, used, limit);
    }

    private VerificationResult.FailedTransaction MissingDeposit(int place, Hash256 found) =>
        new(place, found, $"deposit {context.Deposits[place].Hash} expected");
}
