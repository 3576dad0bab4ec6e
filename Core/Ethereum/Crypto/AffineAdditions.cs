using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using Cloud.Ethereum.Crypto.Lanes;
using static Cloud.Ethereum.Crypto.Blst;

namespace Cloud.Ethereum.Crypto;

/// <summary>Additions of affine points of G1 that do not depend on each other, made together: the inverse of each chord's run follows from that of their product. For public points only.</summary>
/// <remarks>That is 6 multiplications of the field for an addition, where blst's projective ones take 10 and more. With AVX2 four additions are made side by side.</remarks>
internal readonly unsafe ref struct AffineAdditions
{
    // An inversion costs as much as 20 additions; more than so many would not stay in the second cache.
    private const int Capacity = 1024;
    private const int Lanes = VectorMemory.Lanes;

    private readonly Memory* _memory;
    private readonly bool _usesLanes;

    /// <summary>Begins with none.</summary>
    /// <param name="room"><see cref="Room"/> bytes that stay where they are.</param>
    /// <param name="usesLanes">False for blst's arithmetic also where there is AVX2.</param>
    internal AffineAdditions(byte* room, bool usesLanes)
    {
        _usesLanes = usesLanes && Avx2.IsSupported;
        _memory = (Memory*)VectorMemory.Aligned(room);
        _memory->Count = 0;
    }

    /// <summary>Bytes of memory that they need.</summary>
    internal static int Room => sizeof(Memory) + VectorMemory.Slack;

    /// <summary>Has a point added to another, by <see cref="Complete"/> at the latest.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal void Add(P1Affine* sum, P1Affine* term)
    {
        if (sum->Y.IsZero || term->Y.IsZero)
        {
            *sum = sum->Y.IsZero ? *term : *sum;
        }
        else if (sum->X.Limbs[0] == term->X.Limbs[0])
        {
            // The chord may have no slope.
            P1 whole;
            P1FromAffine(&whole, sum);
            P1AddAffine(&whole, &whole, term);
            P1ToAffine(sum, &whole);
        }
        else
        {
            ((Pair*)&_memory->Pairs)[_memory->Count++] = new Pair { Sum = sum, Term = term };
            if (_memory->Count == Capacity)
            {
                Complete();
            }
        }
    }

    /// <summary>Makes the additions that wait.</summary>
    internal void Complete()
    {
        if (_memory->Count > 0 && _usesLanes)
        {
            AddInLanes((Pair*)&_memory->Pairs, _memory->Count, (Chord*)&_memory->Chords, (FpLanes*)&_memory->Spare);
        }
        else if (_memory->Count > 0)
        {
            AddOneByOne((Pair*)&_memory->Pairs, _memory->Count, (Fp*)&_memory->Chords);
        }

        _memory->Count = 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void AddOneByOne(Pair* pairs, int count, Fp* room)
    {
        // Any element but zero does for a start: it cancels out.
        Fp product = default, inverse, slope, x, y;
        product.Limbs[0] = 1;
        Fp* runs = room, runsBefore = room + count;
        for (int i = 0; i < count; i++)
        {
            FpSubtract(runs + i, &pairs[i].Term->X, &pairs[i].Sum->X);
            runsBefore[i] = product;
            FpMultiply(&product, &product, runs + i);
        }

        FpInvert(&inverse, &product);
        for (int i = count - 1; i >= 0; i--)
        {
            P1Affine* sum = pairs[i].Sum, term = pairs[i].Term;
            FpMultiply(&slope, &inverse, runsBefore + i);
            FpMultiply(&inverse, &inverse, runs + i);
            FpSubtract(&y, &term->Y, &sum->Y);
            FpMultiply(&slope, &slope, &y);
            FpSquare(&x, &slope);
            FpSubtract(&x, &x, &sum->X);
            FpSubtract(&sum->X, &x, &term->X);
            FpSubtract(&y, &term->X, &sum->X);
            FpMultiply(&y, &y, &slope);
            FpSubtract(&sum->Y, &y, &term->Y);
        }
    }

    /// <remarks>Coordinates are times 2^384, as blst has them, and products are divided by 2^392. So the slope is kept times 2^388: its square fits as it is, and its other product after a factor of 16.</remarks>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void AddInLanes(Pair* pairs, int count, Chord* chords, FpLanes* spare)
    {
        // Lanes that are left over make the last addition once more, and write the same.
        for (; count % Lanes != 0; count++)
        {
            pairs[count] = pairs[count - 1];
        }

        FpLanes* inverse = spare, slope = spare + 1, a = spare + 2, b = spare + 3, termY = spare + 4;
        Fp one = default;
        one.Limbs[0] = 1;
        FpLanes.Load(&chords->RunsBefore, &one, &one, &one, &one);
        Chord* chord = chords;
        for (Pair* four = pairs; four < pairs + count; four += Lanes, chord++)
        {
            FpLanes.Load(a, &four[0].Sum->X, &four[1].Sum->X, &four[2].Sum->X, &four[3].Sum->X);
            FpLanes.Load(b, &four[0].Term->X, &four[1].Term->X, &four[2].Term->X, &four[3].Term->X);
            FpLanes.Subtract(&chord->Run, b, a);
            FpLanes.Product(&chord[1].RunsBefore, &chord->Run, &chord->RunsBefore);
        }

        Invert(inverse, &chord->RunsBefore);
        for (Pair* four = pairs + count - Lanes; four >= pairs; four -= Lanes)
        {
            chord--;
            FpLanes.Product(slope, &chord->RunsBefore, inverse);
            FpLanes.Load(a, &four[0].Sum->Y, &four[1].Sum->Y, &four[2].Sum->Y, &four[3].Sum->Y);
            FpLanes.Load(termY, &four[0].Term->Y, &four[1].Term->Y, &four[2].Term->Y, &four[3].Term->Y);
            FpLanes.Subtract(a, termY, a);
            FpLanes.Product(slope, a, slope);
            FpLanes.Product(inverse, &chord->Run, inverse);
            FpLanes.Product(a, slope, slope);
            FpLanes.Load(b, &four[0].Term->X, &four[1].Term->X, &four[2].Term->X, &four[3].Term->X);
            FpLanes.Subtract(&chord->Run, b, &chord->Run);
            FpLanes.Subtract(a, a, &chord->Run);
            FpLanes.Subtract(a, a, b);
            FpLanes.Store(a, &four[0].Sum->X, &four[1].Sum->X, &four[2].Sum->X, &four[3].Sum->X);
            FpLanes.Subtract(b, b, a);
            FpLanes.TimesSixteen(b);
            FpLanes.Product(b, slope, b);
            FpLanes.Subtract(b, b, termY);
            FpLanes.Store(b, &four[0].Sum->Y, &four[1].Sum->Y, &four[2].Sum->Y, &four[3].Sum->Y);
        }
    }

    /// <summary>2^780 divided by each lane, which gives the slopes their factor. blst's inverse has 2^768 of it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Invert(FpLanes* inverses, FpLanes* products)
    {
        Fp* lanes = stackalloc Fp[Lanes];
        Fp lower, upper, all, other;
        FpLanes.Store(products, lanes, lanes + 1, lanes + 2, lanes + 3);
        FpMultiply(&lower, lanes, lanes + 1);
        FpMultiply(&upper, lanes + 2, lanes + 3);
        FpMultiply(&all, &lower, &upper);
        FpInvert(&all, &all);
        FpShiftLeft(&all, &all, 12);
        for (int half = 0; half < Lanes; half += 2)
        {
            FpMultiply(&other, &all, half == 0 ? &upper : &lower);
            FpMultiply(lanes + half, lanes + half, &other);
            FpMultiply(lanes + half + 1, lanes + half + 1, &other);
        }

        FpLanes.Load(inverses, lanes + 1, lanes, lanes + 3, lanes + 2);
    }

    private struct Pair
    {
        public P1Affine* Sum, Term;
    }

    /// <summary>Of four pairs the differences of their x, and the products of those of the pairs before.</summary>
    private struct Chord
    {
        public FpLanes Run, RunsBefore;
    }

    private struct Memory
    {
        public ChordList Chords;
        public InlineArray5<FpLanes> Spare;
        public PairList Pairs;
        public int Count;
    }

    [InlineArray((Capacity / Lanes) + 1)]
    private struct ChordList
    {
        private Chord _chord;
    }

    [InlineArray(Capacity)]
    private struct PairList
    {
        private Pair _pair;
    }
}
