using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Transactions;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Flashblocks;
using Cloud.Protocol.Proposing;
using Cloud.Settlement.L1Events;

namespace Cloud.Replica.Head;

/// <summary>Messages from L1 as far as its newest blocks are known here. Not journaled: L1 tells them again.</summary>
/// <param name="depth">L1 blocks on top of a message before an own slot consumes it.</param>
/// <param name="l1Slot">L1's block time.</param>
/// <param name="forced">The rule of forced inclusion; null where the contract has none.</param>
internal sealed class L1Inbox(ulong depth, TimeSpan l1Slot, ForcedInclusion? forced)
{
    internal static readonly DepositOutcome Nothing = new DepositOutcome.Expected([], 0);

    // The inbox after each of the newest L1 blocks, oldest first.
    private readonly List<(L1BlockRef Block, Inbox Inbox, DateTimeOffset At)> _blocks = [];
    private long _seenUntil;

    /// <summary>
    /// Every message that L1 has queued before this time is known, unless more blocks than the depth are
    /// reorganised. Thread-safe.
    /// </summary>
    internal DateTimeOffset SeenUntil => new(Interlocked.Read(ref _seenUntil), TimeSpan.Zero);

    /// <summary>The inbox with what the newest L1 block has brought.</summary>
    internal Inbox Known => _blocks.Count == 0 ? Inbox.Empty : _blocks[^1].Inbox;

    /// <summary>The inbox without what the newest L1 blocks, which may be reorganised, have brought.</summary>
    private Inbox Firm
    {
        get
        {
            for (int i = _blocks.Count - 1; i >= 0; i--)
            {
                if (_blocks[i].Block.Number + depth <= _blocks[^1].Block.Number)
                {
                    return _blocks[i].Inbox;
                }
            }

            return Inbox.Empty;
        }
    }

    /// <summary>Takes the inbox from what L1 reports.</summary>
    /// <returns>Whether messages may be known now that somebody waited for.</returns>
    internal bool Take(L1Update update)
    {
        switch (update)
        {
            case L1Update.Block block:
                _blocks.RemoveAll(known => known.Block.Number >= block.Id.Number);
                _blocks.Add((block.Id, block.Inbox, block.Timestamp));
                while (_blocks.Count > 1 && _blocks[1].Block.Number + depth <= block.Id.Number)
                {
                    _blocks.RemoveAt(0);
                }

                // After a start or a reorganisation the block at that depth is not here, and its time is estimated.
                ulong missing = depth - Math.Min(depth, block.Id.Number - _blocks[0].Block.Number);
                long estimate = _blocks[0].At.UtcTicks - (l1Slot.Ticks * (long)missing);
                Interlocked.Exchange(ref _seenUntil, Math.Max(0, estimate));
                return true;
            case L1Update.Reorged reorged:
                _blocks.RemoveAll(known => known.Block.Number > reorged.Ancestor.Number);
                if (_blocks.Count == 0)
                {
                    // Without a block the inbox looks empty, which must not vouch for any time.
                    Interlocked.Exchange(ref _seenUntil, 0);
                }

                return false;
            default:
                return false;
        }
    }

    /// <summary>How many messages a slot would consume on top of a running hash: 0 where none waits, or too little is known.</summary>
    internal int CountWaiting(in Hash256 before) =>
        Firm is var inbox && inbox.CountAt(in before) is { } consumed ? (int)(DepositRule.Choose(inbox, consumed, DepositLimits.Default) - consumed) : 0;

    /// <summary>What an own slot consumes, and the running hash after it.</summary>
    internal (ImmutableArray<Transaction> Deposits, Hash256 InHash) Choose(in Hash256 before)
    {
        Inbox inbox = Firm;
        if (inbox.CountAt(in before) is not { } consumed)
        {
            return ([], before);
        }

        ulong count = DepositRule.Choose(inbox, consumed, DepositLimits.Default);
        return (inbox.Transactions(consumed, count), inbox.HashAt(count));
    }

    /// <summary>What a chunk has to begin with. A slot that consumes nothing can be told without the inbox.</summary>
    internal DepositOutcome Expect(in Hash256 before, uint index, in Hash256 inHash) =>
        inHash == before ? Nothing : DepositRule.Expect(Known, before, index, inHash, DepositLimits.Default);

    /// <summary>The message that a slot leaves out although it is due; null for none that is known here.</summary>
    internal RunAheadStop? FindLeftBehind(ulong? parentSlot, in Hash256 before, in Hash256 inHash) =>
        Known.CountAt(in before) is { } consumed && Known.CountAt(in inHash) is { } count
        && forced?.FindLeftBehind(Known, parentSlot ?? 0, consumed, count) is { } message
            ? new RunAheadStop.MessageLeftBehind(message.Index)
            : null;

    /// <summary>Whether L1 shows the messages up to a chunk's running hash, and none after them is due.</summary>
    internal bool Allows(ulong? parentSlot, in Hash256 before, uint index, in Hash256 inHash) =>
        Expect(in before, index, in inHash) is DepositOutcome.Expected
        && (index > 0 || FindLeftBehind(parentSlot, in before, in inHash) is null);

    /// <summary>The running hash after some deposits on top of another one; null unless L1 shows just these.</summary>
    /// <remarks>Their number would not do: a reorganisation can put other messages in their places.</remarks>
    internal Hash256? HashAfter(in Hash256 before, ImmutableArray<Hash256> deposits) =>
        Known.CountAt(in before) is { } from && from + (ulong)deposits.Length is var to && to <= Known.Count
        && Known.Transactions(from, to).Select(static deposit => deposit.Hash).SequenceEqual(deposits)
            ? Known.HashAt(to)
            : null;

    internal static ImmutableArray<Transaction> Leading(ImmutableArray<Transaction> transactions) =>
        [.. transactions.TakeWhile(transaction => transaction.Type == TransactionType.Deposit)];

    /// <summary>The hashes of the deposits that a chunk's first flashblock begins with.</summary>
    internal static ImmutableArray<Hash256> DepositsOf(Flashblock first) =>
    [
        .. first.Payload.Diff.Transactions.TakeWhile(static raw => raw.Span is [(byte)TransactionType.Deposit, ..])
            .Select(static raw => Keccak256.Hash(raw.Span)),
    ];
}
