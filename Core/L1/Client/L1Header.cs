using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Rlp;

namespace Cloud.L1.Client;

/// <summary>A header of L1 as an endpoint reported it. Nothing in it is verified yet.</summary>
/// <param name="Fields">The fields up to Osaka, which the L2's headers have too.</param>
/// <param name="Hash">The hash that the endpoint gives the block.</param>
/// <param name="AccessListHash">Amsterdam's <c>blockAccessListHash</c> (EIP-7928); null before that fork.</param>
/// <param name="SlotNumber">Amsterdam's <c>slotNumber</c> (EIP-7843); null before that fork.</param>
/// <param name="UnknownFields">Keys of the JSON object that this release cannot place, in ordinal order.</param>
internal sealed record L1Header(
    BlockHeader Fields, Hash256 Hash, Hash256? AccessListHash, ulong? SlotNumber, ImmutableArray<string> UnknownFields)
{
    /// <summary>The place of the bloom among a header's fields, from 0.</summary>
    private const int BloomField = 6;

    /// <summary>Whether its bloom has no bytes (EIP-7668). <see cref="Fields"/> then has a full one.</summary>
    public bool HasEmptyBloom { get; init; }

    /// <summary>Whether the known fields alone give the hash.</summary>
    public bool IsComplete => Keccak256.Hash(Encode()) == Hash;

    private static ReadOnlySpan<byte> EmptyString => [0x80];

    /// <summary>The RLP list of the known fields.</summary>
    public byte[] Encode()
    {
        using RlpWriter writer = RlpWriter.Rent();
        int list = writer.BeginList();
        RlpReader fields = new(PayloadOf(Fields.Encode()));
        for (int i = 0; fields.TryReadItem(out ReadOnlySpan<byte> field); i++)
        {
            writer.WriteRaw(HasEmptyBloom && i == BloomField ? EmptyString : field);
        }

        if (AccessListHash is { } accessList)
        {
            writer.Write(accessList);
        }

        if (SlotNumber is { } slot)
        {
            writer.Write(slot);
        }

        writer.EndList(list);
        return writer.ToArray();
    }

    /// <summary>Whether a raw header gives the hash and begins with the known fields. Forks append theirs.</summary>
    public bool IsPrefixOf(ReadOnlySpan<byte> raw) =>
        Keccak256.Hash(raw) == Hash && PayloadOf(raw).StartsWith(PayloadOf(Encode()));

    /// <summary>The block, for a header that was checked.</summary>
    /// <param name="isComplete">Whether the known fields gave the hash. If so, other keys are no header fields.</param>
    public L1Block ToBlock(bool isComplete) => new(
        Fields.Number,
        Hash,
        Fields.ParentHash,
        Fields.Timestamp,
        Fields.BaseFeePerGas,
        Fields.GasLimit,
        Fields.BlobGasUsed,
        Fields.ExcessBlobGas)
    {
        LogsBloom = Fields.LogsBloom,
        ReceiptsRoot = Fields.ReceiptsRoot,
        Fork = !isComplete || HasEmptyBloom ? L1Fork.Unknown : AccessListHash is null ? L1Fork.Osaka : L1Fork.Amsterdam,
        UnknownFields = string.Join(
            ", ", (isComplete ? [] : UnknownFields).Concat(HasEmptyBloom ? ["an empty logsBloom"] : [])),
    };

    /// <summary>The items of an RLP list without its prefix; empty for other bytes.</summary>
    private static ReadOnlySpan<byte> PayloadOf(ReadOnlySpan<byte> list)
    {
        const byte LongestShortList = 0xf7;
        RlpReader reader = new(list);
        return reader.TryReadList(out _) && reader.TryEnd()
            ? list[(1 + Math.Max(0, list[0] - LongestShortList))..]
            : [];
    }
}
