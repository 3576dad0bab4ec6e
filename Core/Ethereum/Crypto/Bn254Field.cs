using System.Runtime.InteropServices;
using Cloud.Ethereum.Primitives;

namespace Cloud.Ethereum.Crypto;

/// <summary>The functions of native/bn254.c. Operands and results are below the field's modulus.</summary>
/// <remarks>Each takes some nanoseconds, too little to tell the garbage collector of the call.</remarks>
internal static unsafe partial class Bn254Field
{
    private const string Library = NativeLibraries.KzgName;

    static Bn254Field() => NativeLibraries.Register();

    [LibraryImport(Library, EntryPoint = "bn254_add")]
    [SuppressGCTransition]
    internal static partial void Add(UInt256* result, in UInt256 a, in UInt256 b);

    [LibraryImport(Library, EntryPoint = "bn254_subtract")]
    [SuppressGCTransition]
    internal static partial void Subtract(UInt256* result, in UInt256 a, in UInt256 b);

    [LibraryImport(Library, EntryPoint = "bn254_halve")]
    [SuppressGCTransition]
    internal static partial void Halve(UInt256* result, in UInt256 a);

    /// <summary>Montgomery's product: a * b / 2^256.</summary>
    [LibraryImport(Library, EntryPoint = "bn254_multiply")]
    [SuppressGCTransition]
    internal static partial void Multiply(UInt256* result, in UInt256 a, in UInt256 b);

    // From here on, each parameter is the first of two numbers in a row.
    [LibraryImport(Library, EntryPoint = "bn254_add2")]
    [SuppressGCTransition]
    internal static partial void AddPairs(UInt256* result, in UInt256 a, in UInt256 b);

    [LibraryImport(Library, EntryPoint = "bn254_subtract2")]
    [SuppressGCTransition]
    internal static partial void SubtractPairs(UInt256* result, in UInt256 a, in UInt256 b);

    [LibraryImport(Library, EntryPoint = "bn254_multiply2")]
    [SuppressGCTransition]
    internal static partial void MultiplyPairs(UInt256* result, in UInt256 a, in UInt256 b);

    [LibraryImport(Library, EntryPoint = "bn254_square2")]
    [SuppressGCTransition]
    internal static partial void SquarePair(UInt256* result, in UInt256 a);
}
