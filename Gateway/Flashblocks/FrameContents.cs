using System.Collections.Immutable;
using System.Globalization;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.State;
using Cloud.Protocol.Flashblocks;

namespace Cloud.Gateway.Flashblocks;

/// <summary>What the flashblocks of a frame did. Not safe for several threads.</summary>
/// <param name="isDetailed">Whether somebody wants all metadata of the specification.</param>
internal sealed class FrameContents(bool isDetailed)
{
    private const string Unknown = "0-0";

    // Two transactions can have more logs than a reader's queue takes, and such a frame would close every reader.
    private const long MaxLogBytes = 2 << 20;

    private readonly List<Hash256> _hashes = [];
    private readonly List<KeyValuePair<Hash256, Receipt>> _receipts = [];
    private readonly List<TransactionMetadata> _results = [];
    private readonly Dictionary<Address, UInt256> _balances = [];
    private readonly StateChanges _changes = new();
    private long _logBytes;

    /// <summary>Whether it holds no flashblock.</summary>
    public bool IsEmpty => _hashes.Count == 0;

    /// <summary>Whether it holds a flashblock.</summary>
    public bool Has(in Hash256 hash) => _hashes.Contains(hash);

    /// <summary>Adds a flashblock.</summary>
    /// <param name="payload">The flashblock.</param>
    /// <param name="transactions">Those of its block.</param>
    /// <param name="receipts">One for each.</param>
    /// <param name="changes">What it changed; null where it comes from memory.</param>
    public void Add(FlashblockPayload payload, ImmutableArray<Transaction> transactions, ImmutableArray<Receipt> receipts, StateChanges? changes)
    {
        _hashes.Add(payload.Hash);
        int first = FirstOf(payload, transactions);
        for (int i = first; first >= 0 && i < first + payload.Diff.Transactions.Length; i++)
        {
            if (_logBytes + receipts[i].LogBytes <= MaxLogBytes)
            {
                _logBytes += receipts[i].LogBytes;
                _receipts.Add(KeyValuePair.Create(transactions[i].Hash, receipts[i]));
            }

            if (isDetailed)
            {
                ulong before = i == 0 ? 0 : receipts[i - 1].CumulativeGasUsed;
                _results.Add(new TransactionMetadata(receipts[i].Succeeded, receipts[i].CumulativeGasUsed - before, ContractOf(transactions[i], receipts[i])));
            }
        }

        if (changes is not null)
        {
            foreach ((Address address, AccountChange change) in changes.Accounts)
            {
                _balances[address] = change.After?.Balance ?? default;
            }

            if (isDetailed)
            {
                _changes.Append(changes);
            }
        }
    }

    /// <summary>The frame that all of them make.</summary>
    /// <param name="merged">The frame, without metadata.</param>
    /// <param name="previous">The frame before it; null where none is known.</param>
    public StreamedFlashblock ToFrame(FlashblockFrame merged, StreamedFlashblock? previous)
    {
        ulong blockNumber = merged.Extension!.BlockNumber;
        FlashblockMetadata metadata = new()
        {
            BlockNumber = blockNumber,
            NewAccountBalances = [.. _balances],
            Receipts = [.. _receipts],
            PreviousFlashblockId = merged.Index > 0 ? string.Create(CultureInfo.InvariantCulture, $"{blockNumber}-{merged.Index - 1}")
                : previous is { IsLast: true } && previous.BlockNumber + 1 == blockNumber ? previous.Name
                : Unknown,
        };
        FlashblockMetadata? details = !isDetailed ? null : metadata with
        {
            Accounts = [.. _changes.Accounts.OrderBy(one => one.Key).Select(one => Describe(one.Key, one.Value))],
            Transactions = [.. _results],
        };
        return new StreamedFlashblock(merged with { Metadata = metadata }, [.. _hashes], details, previous);
    }

    private static Address? ContractOf(Transaction transaction, Receipt receipt) =>
        transaction.To is null && receipt.Succeeded && transaction.TryGetSender(out Address sender) ? VirtualMachine.ContractAddress(in sender, receipt.DepositNonce ?? transaction.Nonce) : null;

    /// <summary>Place in the block of a flashblock's first transaction; -1 where the block does not hold it.</summary>
    private static int FirstOf(FlashblockPayload payload, ImmutableArray<Transaction> transactions)
    {
        if (payload.Diff.Transactions.IsEmpty)
        {
            return -1;
        }

        // Mostly it is the newest of the block.
        for (int i = transactions.Length - payload.Diff.Transactions.Length; i >= 0; i--)
        {
            if (transactions[i].Raw == payload.Diff.Transactions[0])
            {
                return i;
            }
        }

        return -1;
    }

    private AccountMetadata Describe(Address address, AccountChange change) => new(
        address,
        change.After?.Balance ?? UInt256.Zero,
        change.After?.Nonce ?? 0,
        change.After is { } after && _changes.Code.TryGetValue(after.CodeHash, out ReadOnlyMemory<byte> code) ? new Bytes(code) : default(Bytes?),
        [.. (change.Storage ?? []).OrderBy(slot => slot.Key)]);
}
