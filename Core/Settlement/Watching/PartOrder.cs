using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Blobs;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Watching;

/// <summary>Finds which of the parts that were posted ahead give a checkpoint's hash, and in which order.</summary>
/// <remarks>
/// The contract does not announce that. Orders that depart least from the order of posting are tried first.
/// </remarks>
internal sealed class PartOrder
{
    /// <summary>So many parts are tried in every order.</summary>
    internal const int AlwaysFound = 8;

    // About a second of CPU. Eight parts have 109,600 orders.
    private const int MaxHashes = 1 << 18;

    private readonly Hash256[] _hashes = new Hash256[BlobFrame.MaxBlobs];
    private readonly List<ImmutableArray<Hash256>> _chosen = [];
    private readonly ImmutableArray<Hash256>[] _posted;
    private readonly bool[] _isUsed;
    private readonly Hash256 _wanted;
    private int _left = MaxHashes;

    private PartOrder(ImmutableArray<Hash256>[] posted, Hash256 wanted) =>
        (_posted, _isUsed, _wanted) = (posted, new bool[posted.Length], wanted);

    /// <summary>Searches, with bounded work.</summary>
    /// <param name="own">The blobs of the checkpoint's own transaction, which come first.</param>
    /// <param name="posted">The parts, oldest first. Any of them may belong to something else.</param>
    /// <param name="blobsHash">What the contract has.</param>
    /// <returns>The parts in order; null where the search has not found them.</returns>
    internal static ImmutableArray<ImmutableArray<Hash256>>? Find(
        ImmutableArray<Hash256> own, ImmutableArray<Hash256>[] posted, Hash256 blobsHash)
    {
        PartOrder search = new(posted, blobsHash);
        if (!own.AsSpan().TryCopyTo(search._hashes))
        {
            return null;
        }

        for (int jumps = 1; jumps <= posted.Length; jumps++)
        {
            if (search.Extend(own.Length, null, 1, jumps) || (jumps <= 2 && search.Extend(own.Length, null, -1, jumps)))
            {
                return [.. search._chosen];
            }
        }

        return null;
    }

    /// <summary>The parts whose hashes calldata of any encoding shows, in its order; null if they do not fit.</summary>
    internal static ImmutableArray<ImmutableArray<Hash256>>? FindNamed(
        ImmutableArray<Hash256> own, IEnumerable<ImmutableArray<Hash256>> posted, Bytes calldata, Hash256 blobsHash)
    {
        ImmutableArray<ImmutableArray<Hash256>> named =
        [
            .. posted.Select(part => (Part: part, At: calldata.Span.IndexOf(MemoryMarshal.AsBytes(part.AsSpan(0, 1)))))
                .Where(one => one.At >= 0 && !own.Contains(one.Part[0]))
                .OrderBy(static one => one.At)
                .Select(static one => one.Part),
        ];
        return CheckpointRecord.HashOfBlobs([.. own, .. named.SelectMany(static part => part)]) == blobsHash
            ? named
            : null;
    }

    /// <summary>Cuts a known list into parts that were posted; null where that is not possible.</summary>
    /// <param name="ahead">The versioned hashes behind the transaction's own.</param>
    /// <param name="announced">The hashes of the parts, from the contract's events.</param>
    internal static ImmutableArray<ImmutableArray<Hash256>>? Split(
        ImmutableArray<Hash256> ahead, IReadOnlySet<Hash256> announced)
    {
        ImmutableArray<ImmutableArray<Hash256>>?[] upTo =
            new ImmutableArray<ImmutableArray<Hash256>>?[ahead.Length + 1];
        upTo[0] = [];
        for (int end = 1; end <= ahead.Length; end++)
        {
            for (int start = 0; start < end && upTo[end] is null; start++)
            {
                if (upTo[start] is { } before
                    && announced.Contains(CheckpointRecord.HashOfBlobs(ahead.AsSpan(start..end))))
                {
                    upTo[end] = before.Add(ahead[start..end]);
                }
            }
        }

        return upTo[^1];
    }

    /// <summary>Appends parts. Any but the neighbour of the last one in the direction of a step costs a jump.</summary>
    private bool Extend(int length, int? last, int step, int jumps)
    {
        for (int i = 0; i < _posted.Length && _left > 0; i++)
        {
            int rest = i == last + step ? jumps : jumps - 1;
            if (rest < 0 || _isUsed[i] || !_posted[i].AsSpan().TryCopyTo(_hashes.AsSpan(length)))
            {
                continue;
            }

            int longer = length + _posted[i].Length;
            _chosen.Add(_posted[i]);
            _isUsed[i] = true;

            // An order with jumps to spare was tried in an earlier round.
            _left -= rest == 0 ? 1 : 0;
            if ((rest == 0 && CheckpointRecord.HashOfBlobs(_hashes.AsSpan(0, longer)) == _wanted)
                || Extend(longer, i, step, rest))
            {
                return true;
            }

            _chosen.RemoveAt(_chosen.Count - 1);
            _isUsed[i] = false;
        }

        return false;
    }
}
