using System.Buffers.Binary;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;

namespace Cloud.Protocol.Deposits;

/// <summary>A message from L1 to L2, as the inbox of the rollup contract queued it.</summary>
/// <param name="Index">Its place in the inbox, from 1.</param>
/// <param name="Sender">Who sends it on L2; a contract's address is shifted by the inbox.</param>
/// <param name="To">Whom it calls.</param>
/// <param name="Value">Wei that it brings to L2, <see cref="Minted"/>; where it sends another sum, that is in the high half.</param>
/// <param name="GasLimit">Gas of its transaction.</param>
/// <param name="Data">Calldata.</param>
public sealed record InboxMessage(ulong Index, Address Sender, Address To, UInt256 Value, ulong GasLimit, Bytes Data)
{
    private const int Word = 32;

    /// <summary>
    /// The hash that clients of the OP stack compute for its transaction; null where it is not known. It depends on the
    /// L1 block's hash, which the inbox cannot commit to. So it is only a second name for lookups, and in no block.
    /// </summary>
    public Hash256? Alias { get; init; }

    /// <summary>Unix seconds of the L1 block that queued it. The deadline of forced inclusion counts from it.</summary>
    /// <remarks>It is 0 in what was stored for a rollup without governance by an earlier release.</remarks>
    public ulong Timestamp { get; init; }

    /// <summary>Wei that it brings to L2, where the sender has them before anything else happens.</summary>
    public UInt256 Minted => new(Value.U0, Value.U1, 0, 0);

    /// <summary>Wei that its transaction sends, also of what the sender had on L2 before. The high half of <see cref="Value"/> has one more; zero stands for what it brings.</summary>
    public UInt256 Sent => Value >> 128 is { IsZero: false } sent ? sent - UInt256.One : Value;

    /// <summary>The hash of the message: keccak256 of its fields as ABI words, with the calldata's hash in the place of the calldata (contracts/src/InboxModule.sol).</summary>
    /// <returns>The hash.</returns>
    public Hash256 Hash()
    {
        Span<byte> words = stackalloc byte[6 * Word];
        words.Clear();
        BinaryPrimitives.WriteUInt64BigEndian(words[24..], Index);
        Sender.CopyTo(words[(Word + 12)..]);
        To.CopyTo(words[((2 * Word) + 12)..]);
        Value.WriteBigEndian(words.Slice(3 * Word, Word));
        BinaryPrimitives.WriteUInt64BigEndian(words[((4 * Word) + 24)..], GasLimit);
        Keccak256.Hash(Data.Span).CopyTo(words[(5 * Word)..]);
        return Keccak256.Hash(words);
    }

    /// <summary>The inbox's running hash with this message.</summary>
    /// <param name="before">The running hash before it; zero for the first message.</param>
    /// <returns>The commitment to it and all before it.</returns>
    public Hash256 HashAfter(in Hash256 before)
    {
        Hash256 own = Hash();
        return Keccak256.HashPair(Hash256.AsSpan(in before), Hash256.AsSpan(in own));
    }

    /// <summary>The transaction that the message is on L2.</summary>
    /// <param name="inHash">The running hash with this message: it tells the deposit from all others, whatever L1 block it is in.</param>
    /// <returns>A transaction of type 0x7E that mints what the message brings, and sends what it says.</returns>
    public Transaction ToTransaction(in Hash256 inHash) => WithOrigin(inHash);

    /// <summary>Gives it its <see cref="Alias"/>.</summary>
    /// <param name="block">Hash of the L1 block that queued it.</param>
    /// <param name="logIndex">Place of the inbox's event in that block. The portal's event is the one before.</param>
    /// <returns>The message with the alias; unchanged where no event comes before.</returns>
    public InboxMessage QueuedAt(in Hash256 block, uint logIndex)
    {
        if (logIndex == 0)
        {
            return this;
        }

        Span<byte> place = stackalloc byte[Word];
        place.Clear();
        BinaryPrimitives.WriteUInt32BigEndian(place[^sizeof(uint)..], logIndex - 1);
        return this with { Alias = WithOrigin(Keccak256.HashPair(Hash256.AsSpan(in block), place)).Hash };
    }

    /// <summary>Its transaction, whose source hash follows from an origin as the OP stack defines it.</summary>
    private Transaction WithOrigin(in Hash256 origin)
    {
        Hash256 domain = default;
        Hash256 source = Keccak256.HashPair(Hash256.AsSpan(in domain), Hash256.AsSpan(in origin));
        return new Transaction(
            new TransactionFields
            {
                Type = TransactionType.Deposit,
                To = To,
                Value = Sent,
                GasLimit = GasLimit,
                Data = Data,
                Deposit = new DepositFields(source, Sender, Minted, IsSystem: false),
            },
            default);
    }
}
