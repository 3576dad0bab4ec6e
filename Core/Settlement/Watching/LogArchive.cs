using System.Globalization;
using System.Text;
using Cloud.Settlement.BlobStores;
using static System.FormattableString;

namespace Cloud.Settlement.Watching;

/// <summary>A copy of a watcher's final events in a store of snapshots, for when L1 has expired them.</summary>
/// <remarks>
/// Each part has a fixed range of L1 blocks, so a reader needs no index, and all writers give it the same content.
/// One part at a time is in memory. Nothing is ever deleted.
/// </remarks>
/// <param name="store">The folder or container, which several rollups may share.</param>
public sealed class LogArchive(INamedStore store)
{
    // L1 blocks of a part. It is part of the format.
    private const ulong PartBlocks = 1000;
    private const int MaxPartLength = 256 << 20;
    private const int MaxEndLength = 32;

    /// <summary>Adds what the store lacks of the L1 blocks below a checkpoint. Full parts are written once.</summary>
    /// <param name="watcher">Has the events.</param>
    /// <param name="last">A checkpoint in a final L1 block.</param>
    /// <param name="cancellationToken">Ends the work. The next call resumes.</param>
    /// <returns>False if the watcher lacks some of those blocks too.</returns>
    /// <exception cref="IOException">The store cannot be read or written, or a part is too long.</exception>
    public async Task<bool> AppendAsync(
        StoredWatcher watcher, PostedCheckpoint last, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(watcher);
        ArgumentNullException.ThrowIfNull(last);
        WatcherOptions options = watcher.Options;
        string endName = $"{options.Rollup}/log/end";
        byte[] text = await store.ReadAsync(endName, MaxEndLength, cancellationToken).ConfigureAwait(false) ?? [];

        // Without a readable end everything is written again, which is how a damaged part is mended.
        ulong end = ulong.TryParse(text, CultureInfo.InvariantCulture, out ulong stored) ? stored : 0;
        for (end = Math.Max(end, options.DeploymentBlock); end < last.Block.Number;)
        {
            ulong from = StartOf(end, options);
            end = Math.Min(last.Block.Number, ((end / PartBlocks) + 1) * PartBlocks);
            if (watcher.Export(from, end, last) is not { } part)
            {
                return false;
            }

            HashSet<Hash256> known = [.. part.Postings.Select(static one => one.Id)];
            List<PostingRecord> fetched = await watcher.FetchPostingsAsync(
                part.Checkpoints.Where(posted => known.Add(PostingRecord.IdOf(posted))), cancellationToken)
                .ConfigureAwait(false);
            byte[] file = (part with { Postings = [.. part.Postings, .. fetched] }).Encode(options);
            if (file.Length > MaxPartLength)
            {
                throw new IOException(Invariant($"{NameOf(from, options)} would exceed {MaxPartLength >> 20} MiB."));
            }

            await store.WriteAsync(NameOf(from, options), file, cancellationToken).ConfigureAwait(false);
            await store.WriteAsync(endName, Encoding.ASCII.GetBytes(Invariant($"{end}")), cancellationToken)
                .ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>The name of the part with an L1 block.</summary>
    internal static string NameOf(ulong height, WatcherOptions options) =>
        Invariant($"{options.Rollup}/log/{height - (height % PartBlocks):D10}.events");

    /// <summary>Reads the part with the block below a height, up to that block. Its events are not checked.</summary>
    /// <exception cref="InvalidDataException">The message completes a sentence about the file.</exception>
    /// <exception cref="IOException">The store cannot be read.</exception>
    internal async Task<LogPart> ReadBelowAsync(ulong below, WatcherOptions options, CancellationToken token)
    {
        byte[] file = await store.ReadAsync(NameOf(below - 1, options), MaxPartLength, token).ConfigureAwait(false)
            ?? throw new InvalidDataException("is missing");
        LogPart part = LogPart.Decode(file, options);
        return part.From == StartOf(below - 1, options) && part.End >= below
            ? part with { End = below, Blocks = part.Blocks.RemoveAll(block => block.Header.Number >= below) }
            : throw new InvalidDataException(Invariant($"has L1 blocks {part.From} to {part.End - 1} only"));
    }

    private static ulong StartOf(ulong height, WatcherOptions options) =>
        Math.Max(options.DeploymentBlock, height / PartBlocks * PartBlocks);
}
