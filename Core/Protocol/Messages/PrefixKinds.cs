namespace Cloud.Protocol.Messages;

/// <summary>The kinds of attestation for prefixes: checkpoints of a slot's first chunks.</summary>
/// <remarks>Each length has a kind, and so a position, of its own. Two lengths are then no equivocation.</remarks>
public static class PrefixKinds
{
    /// <summary>The chunks of the longest prefix. A kind is one byte.</summary>
    public const uint MaxChunks = 256 - First;

    private const uint First = 128;

    /// <summary>The kind of the prefix that ends with a chunk.</summary>
    /// <param name="chunk">The chunk's index, below <see cref="MaxChunks"/>.</param>
    /// <returns>128 plus the index.</returns>
    public static AttestationKind EndingWith(uint chunk)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(chunk, MaxChunks);
        return (AttestationKind)(First + chunk);
    }

    /// <summary>What a member signs of a prefix.</summary>
    /// <param name="prefix">Its header.</param>
    /// <returns>The statement.</returns>
    public static Statement StatementOf(CheckpointHeader prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return new(Duty.CheckpointAttestation(prefix.Slot, EndingWith(prefix.Chunks - 1)), prefix.Hash);
    }

    /// <summary>Whether attestations of a kind are about a prefix.</summary>
    /// <param name="kind">Any kind.</param>
    /// <returns>True from 128 on.</returns>
    public static bool IsPrefix(this AttestationKind kind) => (uint)kind >= First;

    /// <summary>The index of the chunk with which a prefix of this kind ends.</summary>
    internal static uint LastChunk(this AttestationKind kind) => (uint)kind - First;
}
