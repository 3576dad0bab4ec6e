using System.Buffers.Binary;
using Cloud.Ethereum.Crypto;

namespace Cloud.Protocol.Messages;

/// <summary>A member's word that it has entered a slot: it neither attests nor votes to lock a checkpoint of an earlier one any more.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="UnlockedFrom">The first slot above all earlier ones whose checkpoints it has voted to lock, or attested unless they have lapsed; 0 for none.</param>
/// <param name="Signature">Its signature.</param>
public sealed record SignedEntry(ulong Slot, ulong UnlockedFrom, Signature Signature)
{
    /// <summary>What the member signed.</summary>
    public Statement Statement => StatementOf(Slot, UnlockedFrom);

    /// <summary>What a member signs.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="unlockedFrom">See <see cref="UnlockedFrom"/>.</param>
    /// <returns>The statement, whose payload is the number itself.</returns>
    public static Statement StatementOf(ulong slot, ulong unlockedFrom)
    {
        Span<byte> payload = stackalloc byte[Hash256.Length];
        payload.Clear();
        BinaryPrimitives.WriteUInt64BigEndian(payload[^sizeof(ulong)..], unlockedFrom);
        return new Statement(Duty.SlotEntry(slot), new Hash256(payload));
    }
}
