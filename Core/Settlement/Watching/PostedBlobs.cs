using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;
using Cloud.L1.Bindings;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Watching;

/// <summary>Finds the blobs of a posted checkpoint, which can be in several transactions: its own, whose calldata names the others, and those.</summary>
public static class PostedBlobs
{
    // Parts come within the slot's time and its inclusion window; a locked checkpoint can be a proof window later.
    private const ulong FirstRange = 32;
    private const ulong MostBlocks = 1 << 15;
    private const int Word = 32;

    // Anybody chooses the calldata, and its items may overlap. So the calls and the bytes that are read have bounds.
    private const int MaxCalls = 64;

    // The contract holds the list in memory, and the 2^24 gas of a transaction pay for less than 3 MiB.
    private const int MaxBytes = 4 << 20;

    // Place of the parts in the arguments of proposeWith.
    private const int PartsArgument = 4;

    /// <summary>The blobs that are posted ahead of a checkpoint. Total: any calldata gives a list or none.</summary>
    /// <param name="transaction">The transaction that posted the checkpoint, through whatever contract the call went.</param>
    /// <param name="blobsHash">What the contract has: the hash of all versioned hashes.</param>
    /// <returns>Versioned hashes; none if its own blobs are all; null if the calldata does not show them.</returns>
    public static ImmutableArray<Hash256>? AheadOf(L1TransactionData transaction, in Hash256 blobsHash)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        Hash256 ownHash = CheckpointRecord.HashOfBlobs(transaction.BlobHashes.AsSpan());
        if (ownHash == blobsHash || CheckpointRecord.MarkOf(ownHash) == blobsHash)
        {
            return [];
        }

        ReadOnlySpan<byte> selector = RollupAbi.ProposeWithSelector.Span;
        ReadOnlySpan<byte> own = MemoryMarshal.AsBytes(transaction.BlobHashes.AsSpan());
        ReadOnlySpan<byte> rest = transaction.Input.Span;
        ArrayBufferWriter<byte> list = new();
        int room = MaxBytes;
        for (int calls = 0; calls < MaxCalls && rest.IndexOf(selector) is >= 0 and var at; calls++)
        {
            rest = rest[(at + selector.Length)..];
            list.ResetWrittenCount();
            list.Write(own);
            if (TryAppendParts(rest, list, ref room) && Keccak256.Hash(list.WrittenSpan) == blobsHash)
            {
                // In slot 0 the contract takes any bytes. A rest counts as one more blob, which nobody has posted.
                Hash256[] ahead = new Hash256[(list.WrittenCount - own.Length + Word - 1) / Word];
                list.WrittenSpan[own.Length..].CopyTo(MemoryMarshal.AsBytes(ahead.AsSpan()));
                return [.. ahead];
            }
        }

        return null;
    }

    /// <summary>Finds the transactions that posted blobs ahead of a checkpoint.</summary>
    /// <param name="client">L1.</param>
    /// <param name="rollup">The contract.</param>
    /// <param name="posted">The checkpoint.</param>
    /// <param name="ahead">What <see cref="AheadOf"/> gave.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The contract's event of each such transaction; or what went wrong.</returns>
    public static async Task<ImmutableArray<L1Log>> FindAsync(
        IL1Client client,
        Address rollup,
        PostedCheckpoint posted,
        ImmutableArray<Hash256> ahead,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(posted);

        // The contract takes parts that were never posted in slot 0, and those have no transaction.
        bool mayLackEvents = posted.Record.Slot == 0 || ahead.Length >= BlobFrame.MaxBlobs;
        ImmutableArray<PostedPart>? found =
            await LocateAsync(client, rollup, posted, ahead, cancellationToken).ConfigureAwait(false);
        return found is not null || mayLackEvents
            ? [.. (found ?? []).Select(static one => one.Event)]
            : throw new L1Exception(LacksEvents(posted));
    }

    /// <summary>What the operator is told while the events do not show the parts of a checkpoint.</summary>
    internal static L1Failure.Unavailable LacksEvents(PostedCheckpoint posted) => new(
        $"L1 does not give the events of all blobs of checkpoint {posted.Number}. "
        + "Name another endpoint (--l1), or a blob store of the committee (--blobs).");

    /// <summary>Cuts the blobs that were posted ahead of a checkpoint into the parts that the events show.</summary>
    /// <returns>The parts; null for a list that is too long for a checkpoint, or that the events do not show.</returns>
    internal static async Task<ImmutableArray<PostedPart>?> LocateAsync(
        IL1Client client,
        Address rollup,
        PostedCheckpoint posted,
        ImmutableArray<Hash256> ahead,
        CancellationToken token)
    {
        if (ahead.Length is 0 or >= BlobFrame.MaxBlobs)
        {
            return ahead.IsEmpty ? [] : null;
        }

        Dictionary<Hash256, L1Log> newest = [];
        await foreach (ImmutableArray<L1Log> logs in ListAsync(client, rollup, posted, token).ConfigureAwait(false))
        {
            foreach (L1Log log in logs)
            {
                newest.TryAdd(log.Topics[1], log);
            }

            if (PartOrder.Split(ahead, newest.Keys.ToHashSet()) is { } parts)
            {
                return [
                    .. parts.Select(part => new PostedPart(part, newest[CheckpointRecord.HashOfBlobs(part.AsSpan())])),
                ];
            }
        }

        return null;
    }

    /// <summary>The events of the parts up to a checkpoint's block, newest first, in ever longer ranges.</summary>
    internal static async IAsyncEnumerable<ImmutableArray<L1Log>> ListAsync(
        IL1Client client, Address rollup, PostedCheckpoint posted, [EnumeratorCancellation] CancellationToken token)
    {
        Hash256 topic = RollupAbi.BlobsPostedTopic;
        for (ulong range = FirstRange, end = posted.Block.Number + 1; range <= MostBlocks && end > 0; range *= 2)
        {
            ulong from = posted.Block.Number - Math.Min(posted.Block.Number, range);
            ImmutableArray<L1Log> logs =
                await client.GetLogsAsync(new LogFilter(rollup, from, end - 1), token).ConfigureAwait(false);
            yield return [.. logs.Where(log => log.Topics.Length == 2 && log.Topics[0] == topic).Reverse()];
            end = from;
        }
    }

    /// <summary>Appends the parts in the arguments of a call; false where they are none, or there is no room.</summary>
    private static bool TryAppendParts(ReadOnlySpan<byte> arguments, ArrayBufferWriter<byte> list, ref int room)
    {
        if (!TryReadLength(arguments, PartsArgument * Word, out int start)
            || !TryReadLength(arguments, start, out int count))
        {
            return false;
        }

        int items = start + Word;
        for (int i = 0; i < count; i++)
        {
            if (!TryReadLength(arguments, items + (i * Word), out int offset)
                || !TryReadLength(arguments, items + offset, out int length)
                || items + offset + Word > arguments.Length - length || length + Word > room)
            {
                return false;
            }

            room -= length + Word;
            list.Write(arguments.Slice(items + offset + Word, length));
        }

        return true;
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
