using System.Buffers.Binary;
using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Rlp;
using Cloud.Ethereum.Transactions;

namespace Cloud.Execution.Blocks;

/// <summary>Where and how a <see cref="BlockStore"/> keeps blocks, receipts and headers.</summary>
internal static class BlockRecords
{
    internal const string Blocks = "blocks";
    internal const string Receipts = "receipts";

    /// <summary>The number of each block by its hash.</summary>
    internal const string Numbers = "numbers";

    /// <summary>The header of each pruned block.</summary>
    internal const string Headers = "headers";

    /// <summary>Headers below the first block of a store that began with a snapshot. BLOCKHASH needs them.</summary>
    internal const string Ancestors = "ancestors";

    /// <summary>What was stored was checked when it was received.</summary>
    internal static TransactionRules Rules { get; } = new() { AllowDeposits = true, MaxLength = int.MaxValue };

    internal static byte[] KeyOf(ulong number)
    {
        byte[] key = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(key, number);
        return key;
    }

    internal static byte[] Encode(IReadOnlyList<Receipt> receipts)
    {
        using RlpWriter writer = RlpWriter.Rent();
        int list = writer.BeginList();
        for (int i = 0; i < receipts.Count; i++)
        {
            writer.Write(receipts[i].Encode());
        }

        writer.EndList(list);
        return writer.ToArray();
    }

    /// <returns>What is wrong with the record; null for nothing.</returns>
    internal static string? TryDecode(ReadOnlySpan<byte> stored, out ImmutableArray<Receipt> receipts)
    {
        receipts = default;
        RlpReader outer = new(stored);
        if (!outer.TryReadList(out RlpReader list) || !outer.TryEnd())
        {
            return outer.Error.ToString();
        }

        ImmutableArray<Receipt>.Builder read = ImmutableArray.CreateBuilder<Receipt>();
        while (!list.IsAtEnd && list.TryReadString(out ReadOnlySpan<byte> encoded))
        {
            if (Receipt.TryDecode(encoded, out Receipt? receipt) is { } refusal)
            {
                return refusal.Message;
            }

            read.Add(receipt!);
        }

        if (!list.TryEnd())
        {
            return list.Error.ToString();
        }

        receipts = read.DrainToImmutable();
        return null;
    }
}
