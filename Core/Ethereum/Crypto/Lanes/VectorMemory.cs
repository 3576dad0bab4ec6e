using System.Runtime.CompilerServices;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>Memory from which vectors of AVX2 are read without crossing a line of the cache. Neither the stack nor arrays promise that.</summary>
internal static unsafe class VectorMemory
{
    /// <summary>Numbers of 64 bits in a vector.</summary>
    internal const int Lanes = 4;

    /// <summary>Bytes that may be lost at the start.</summary>
    internal const int Slack = 32;

    /// <summary>The first such address in some room.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static void* Aligned(byte* room) => (void*)(((nuint)room + Slack - 1) & ~(nuint)(Slack - 1));
}
