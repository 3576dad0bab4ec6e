using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Blobs;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;
using Cloud.Settlement.Transactions;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Following;

/// <summary>Finds the blobs of a posted checkpoint, which can be in several transactions: its own, whose calldata names the others, and those.</summary>
public static class PostedBlobs
{
    // Parts come within the slot's time and its inclusion window; a locked checkpoint can be later.
    private const ulong FirstRange = 32;
    private const ulong MostBlocks = 1 << 14;
    private const int Word = 32;

    // Anybody chooses the calldata, and its items may overlap. So at most 64 lists of 18 KB are hashed.
    private const int MaxCalls = 64;
    private const int MaxListLength = BlobFrame.MaxBlobs * BlobSidecar.MaxBlobs * Hash256.Length;

    // Place of the parts in the arguments of proposeWith.
    private const int PartsArgument = 4;

    /// <summary>The blobs that are posted ahead of a checkpoint. Total: any calldata gives a list or none.</summary>
    /// <param name="transaction">The transaction that posted the checkpoint, through whatever contract the call went.</param>
    /// <param name="blobsHash">What the contract has: the hash of all versioned hashes.</param>
    /// <returns>Versioned hashes; none where its own blobs are all; null where the transaction does not show them (<see cref="PartSearch"/> finds them then).</returns>
    /// <remarks>The hash vouches for their order, but not for the places at which the calldata cuts them.</remarks>
    public static ImmutableArray<ImmutableArray<Hash256>>? PartsOf(L1TransactionData transaction, in Hash256 blobsHash)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        Hash256 own = CheckpointRecord.HashOfBlobs(transaction.BlobHashes.AsSpan());
        if (own == blobsHash || CheckpointRecord.MarkOf(own) == blobsHash)
        {
            return [];
        }

        ReadOnlySpan<byte> selector = ContractArtifact.Rollup.Selector("proposeWith").Span;
        ReadOnlySpan<byte> rest = transaction.Input.Span;
        for (int calls = 0; calls < MaxCalls && rest.IndexOf(selector) is >= 0 and var at; calls++)
        {
            rest = rest[(at + selector.Length)..];
            if (ReadParts(rest) is { } parts && CheckpointRecord.HashOfBlobs([.. transaction.BlobHashes, .. parts.SelectMany(static part => part)]) == blobsHash)
            {
                return parts;
            }
        }

        return null;
    }

    /// <summary>Finds the transactions that posted blobs ahead of a checkpoint.</summary>
    /// <param name="client">L1.</param>
    /// <param name="rollup">The contract.</param>
    /// <param name="posted">The checkpoint.</param>
    /// <param name="parts">What <see cref="PartsOf"/> gave.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The contract's event of each such transaction; or what went wrong.</returns>
    public static async Task<L1Result<ImmutableArray<L1Log>>> FindAsync(
        IL1Client client, Address rollup, PostedCheckpoint posted, ImmutableArray<ImmutableArray<Hash256>> parts, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(posted);
        return (await LocateAsync(client, rollup, posted, [.. parts.SelectMany(static part => part)], cancellationToken)
            .ConfigureAwait(false))
            .Map(static found => new L1Result<ImmutableArray<L1Log>>.Ok([.. found.Select(static one => one.Event)]));
    }

    /// <summary>Cuts the blobs that were posted ahead of a checkpoint into the parts that the events show.</summary>
    internal static async Task<L1Result<ImmutableArray<PostedPart>>> LocateAsync(
        IL1Client client,
        Address rollup,
        PostedCheckpoint posted,
        ImmutableArray<Hash256> ahead,
        CancellationToken token)
    {
        if (ahead.IsEmpty)
        {
            return new L1Result<ImmutableArray<PostedPart>>.Ok([]);
        }

        Dictionary<Hash256, L1Log> newest = [];
        await foreach (L1Result<ImmutableArray<L1Log>> page in
            ListAsync(client, rollup, posted, token).ConfigureAwait(false))
        {
            if (!page.TryGet(out ImmutableArray<L1Log> logs, out L1Failure? failure))
            {
                return new L1Result<ImmutableArray<PostedPart>>.Failed(failure);
            }

            foreach (L1Log log in logs)
            {
                newest.TryAdd(log.Topics[1], log);
            }

            if (PartOrder.Split(ahead, newest.Keys.ToHashSet()) is { } parts)
            {
                return new L1Result<ImmutableArray<PostedPart>>.Ok(
                [
                    .. parts.Select(part => new PostedPart(part, newest[CheckpointRecord.HashOfBlobs(part.AsSpan())])),
                ]);
            }
        }

        return new L1Result<ImmutableArray<PostedPart>>.Failed(new L1Failure.Unavailable(
            $"L1 does not give the events of all blobs of checkpoint {posted.Number}. Name another endpoint (--l1)."));
    }

    /// <summary>The events of the parts up to a checkpoint's block, newest first, in ever longer ranges.</summary>
    internal static async IAsyncEnumerable<L1Result<ImmutableArray<L1Log>>> ListAsync(
        IL1Client client, Address rollup, PostedCheckpoint posted, [EnumeratorCancellation] CancellationToken token)
    {
        Hash256 topic = ContractArtifact.Rollup.Topic("BlobsPosted");
        for (ulong range = FirstRange, end = posted.Block.Number + 1; range <= MostBlocks && end > 0; range *= 2)
        {
            ulong from = posted.Block.Number - Math.Min(posted.Block.Number, range);
            yield return (await client.GetLogsAsync(new LogFilter(rollup, from, end - 1), token).ConfigureAwait(false))
                .Map(logs => new L1Result<ImmutableArray<L1Log>>.Ok(
                    [.. logs.Where(log => log.Topics.Length == 2 && log.Topics[0] == topic).Reverse()]));
            end = from;
        }
    }

    /// <summary>Reads the parts from the arguments of a call; null where they are none.</summary>
    private static ImmutableArray<ImmutableArray<Hash256>>? ReadParts(ReadOnlySpan<byte> arguments)
    {
        if (!TryReadLength(arguments, PartsArgument * Word, out int list) || !TryReadLength(arguments, list, out int count) || count > BlobFrame.MaxBlobs)
        {
            return null;
        }

        int items = list + Word;
        int room = MaxListLength;
        ImmutableArray<ImmutableArray<Hash256>>.Builder parts = ImmutableArray.CreateBuilder<ImmutableArray<Hash256>>(count);
        for (int i = 0; i < count; i++)
        {
            if (!TryReadLength(arguments, items + (i * Word), out int offset) || !TryReadLength(arguments, items + offset, out int length)
                || length > room || length % Hash256.Length != 0 || items + offset + Word > arguments.Length - length)
            {
                return null;
            }

            room -= length;
            ReadOnlySpan<byte> hashes = arguments.Slice(items + offset + Word, length);
            ImmutableArray<Hash256>.Builder part = ImmutableArray.CreateBuilder<Hash256>(length / Hash256.Length);
            for (; !hashes.IsEmpty; hashes = hashes[Hash256.Length..])
            {
                part.Add(new Hash256(hashes[..Hash256.Length]));
            }

            parts.Add(part.MoveToImmutable());
        }

        return parts.MoveToImmutable();
    }

    /// <summary>Reads a word that is a length or an offset inside the arguments.</summary>
    private static bool TryReadLength(ReadOnlySpan<byte> arguments, int at, out int value)
    {
        value = 0;
        if (at < 0 || at > arguments.Length - Word || arguments.Slice(at, Word - sizeof(int)).ContainsAnyExcept((byte)0))
        {
            return false;
        }

        value = BinaryPrimitives.ReadInt32BigEndian(arguments[(at + Word - sizeof(int))..]);
        return value >= 0 && value <= arguments.Length;
    }
}
