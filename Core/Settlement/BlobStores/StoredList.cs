using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.BlobStores;

/// <summary>A checkpoint's versioned hashes in a blob store. Their name is the hash that the contract has.</summary>
internal static class StoredList
{
    /// <summary>The name and the content of a list.</summary>
    internal static (Hash256 Name, Bytes Content) Of(ImmutableArray<Hash256> versionedHashes)
    {
        byte[] content = MemoryMarshal.AsBytes(versionedHashes.AsSpan()).ToArray();
        return (Keccak256.Hash(content), content);
    }

    /// <summary>Reads a list; null for any content but the one that the name stands for.</summary>
    internal static ImmutableArray<Hash256>? Read(ReadOnlySpan<byte> content, Hash256 name) =>
        !content.IsEmpty && content.Length % Hash256.Length == 0 && Keccak256.Hash(content) == name
            ? ImmutableArray.Create(MemoryMarshal.Cast<byte, Hash256>(content))
            : null;
}
