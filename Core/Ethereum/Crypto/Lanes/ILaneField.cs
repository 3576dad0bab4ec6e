using System.Runtime.Intrinsics;

namespace Cloud.Ethereum.Crypto.Lanes;

/// <summary>Four elements of a curve's field, one in each lane of AVX2: a vector for each limb. For public values only.</summary>
/// <remarks>Elements are not reduced. A product has magnitude 1, and what has grown to m times that has magnitude m; factors may have up to 16.</remarks>
/// <typeparam name="TSelf">The type itself.</typeparam>
internal unsafe interface ILaneField<TSelf>
    where TSelf : unmanaged, ILaneField<TSelf>
{
    /// <summary>1 in all lanes.</summary>
    static abstract void One(TSelf* result);

    /// <summary>A product. The result may be the left factor.</summary>
    static abstract void Product(TSelf* result, TSelf* left, TSelf* right);

    /// <summary>A square. The result may be the element.</summary>
    static abstract void Square(TSelf* result, TSelf* element);

    /// <summary>An element of magnitude 1 times a number up to 4, which is the magnitude then.</summary>
    static abstract void Scale(TSelf* result, TSelf* a, uint times);

    /// <summary>a less a multiple of b. Its magnitude is that of a, that of the multiple, and 1.</summary>
    /// <param name="result">May be a or b.</param>
    /// <param name="a">The minuend.</param>
    /// <param name="b">The subtrahend.</param>
    /// <param name="magnitude">That of b at most.</param>
    /// <param name="times">How often b is taken: more than once, up to 8 times, only where b is a product.</param>
    static abstract void Difference(TSelf* result, TSelf* a, TSelf* b, uint magnitude, uint times = 1);

    /// <summary>Negates the lanes in which the mask is set. From magnitude 1 to 2.</summary>
    static abstract void NegateWhere(TSelf* element, Vector256<ulong> mask);
}
