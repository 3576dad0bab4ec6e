using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Following;

/// <summary>Finds the blobs of a posted checkpoint, which can be in several transactions: its own, whose calldata names the others, and those.</summary>
public static class PostedBlobs
{
    // Parts come within the slot's time and its inclusion window; a locked checkpoint can be later.
    private const ulong FirstRange = 32;
    private const ulong MostBlocks = 1 << 14;
    private const int Word = 32;

    // Place of the parts in the arguments of proposeWith.
    private const int PartsArgument = 4;

    /// <summary>The blobs that are posted ahead of a checkpoint. Total: any calldata gives a list or none.</summary>
    /// <param name="transaction">The transaction that posted the checkpoint, through whatever contract the call went.</param>
    /// <param name="blobsHash">What the contract has: the hash of all versioned hashes.</param>
    /// <returns>Versioned hashes, those of a transaction in one item; none where its own blobs are all; null where the transaction does not show them (<see cref="PartSearch"/> finds them then).</returns>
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
        for (int at = rest.IndexOf(selector); at >= 0; at = rest.IndexOf(selector))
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
    /// <returns>The contract's event of each; or what went wrong.</returns>
    public static async Task<L1Result<ImmutableArray<L1Log>>> FindAsync(
        IL1Client client, Address rollup, PostedCheckpoint posted, ImmutableArray<ImmutableArray<Hash256>> parts, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(posted);
        Dictionary<Hash256, L1Log> found = [];
        Hash256[] wanted = [.. parts.Select(static part => CheckpointRecord.HashOfBlobs(part.AsSpan()))];
        IAsyncEnumerator<L1Result<ImmutableArray<L1Log>>> pages =
            ListAsync(client, rollup, posted, cancellationToken).GetAsyncEnumerator(cancellationToken);
        await using (pages.ConfigureAwait(false))
        {
            while (!wanted.All(found.ContainsKey) && await pages.MoveNextAsync().ConfigureAwait(false))
            {
                if (!pages.Current.TryGet(out ImmutableArray<L1Log> logs, out _))
                {
                    return pages.Current;
                }

                foreach (L1Log log in logs)
                {
                    found.TryAdd(log.Topics[1], log);
                }
            }
        }

        return wanted.All(found.ContainsKey)
            ? new L1Result<ImmutableArray<L1Log>>.Ok([.. wanted.Select(hash => found[hash])])
            : new L1Result<ImmutableArray<L1Log>>.Failed(new L1Failure.Unavailable($"L1 does not give the events of all blobs of checkpoint {posted.Number}. Name another endpoint (--l1)."));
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
        if (!TryReadLength(arguments, PartsArgument * Word, out int list) || !TryReadLength(arguments, list, out int count) || count > Blobs.BlobFrame.MaxBlobs)
        {
            return null;
        }

        int items = list + Word;
        ImmutableArray<ImmutableArray<Hash256>>.Builder parts = ImmutableArray.CreateBuilder<ImmutableArray<Hash256>>(count);
        for (int i = 0; i < count; i++)
        {
            if (!TryReadLength(arguments, items + (i * Word), out int offset) || !TryReadLength(arguments, items + offset, out int length)
                || length % Hash256.Length != 0 || items + offset + Word > arguments.Length - length)
            {
                return null;
            }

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
