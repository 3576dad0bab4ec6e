using System.Collections.Immutable;
using System.Security.Cryptography;
using Cloud.L1.Client;
using Cloud.Storage.Records;

namespace Cloud.Settlement.Watching;

/// <summary>A range of a watcher's log, as a file of a <see cref="LogArchive"/>.</summary>
/// <param name="From">Height of the first L1 block of the range.</param>
/// <param name="End">Height of the first one after it.</param>
/// <param name="Blocks">Its blocks with logs, oldest first.</param>
/// <param name="Postings">The records of their checkpoints.</param>
internal sealed record LogPart(
    ulong From, ulong End, ImmutableArray<LoggedBlock> Blocks, ImmutableArray<PostingRecord> Postings)
{
    private const string Format = "preconf-cloud log 2";

    // No migration reaches an archive or a peer, and a full part is never written again.
    private const string FormatWithTransactions = "preconf-cloud log 1";

    /// <summary>What an earlier release's file has instead of postings. Searching it costs, so that waits.</summary>
    public ImmutableArray<L1TransactionData> Transactions { get; private init; } = [];

    public IEnumerable<PostedCheckpoint> Checkpoints =>
        Blocks.SelectMany(static block => PostedCheckpoint.In(block.Header, block.Logs));

    /// <summary>Decodes any bytes. The checksum finds damage, not forgery.</summary>
    /// <exception cref="InvalidDataException">The message completes a sentence about the file.</exception>
    public static LogPart Decode(byte[] file, WatcherOptions options)
    {
        byte[] body = file[..Math.Max(0, file.Length - SHA256.HashSizeInBytes)];
        if (!file.AsSpan(body.Length).SequenceEqual(SHA256.HashData(body)))
        {
            throw new InvalidDataException("is cut off or damaged");
        }

        try
        {
            return RecordFields.Decode(body, reader => Read(reader, options));
        }
        catch (Exception failure) when (failure is IOException or FormatException or ArgumentException)
        {
            throw new InvalidDataException("is malformed", failure);
        }
    }

    public byte[] Encode(WatcherOptions options)
    {
        byte[] body = RecordFields.Encode(writer =>
        {
            writer.Write(Format);
            writer.WriteAddress(options.Rollup);
            writer.WriteHash(options.GenesisHash);
            writer.Write(From);
            writer.Write(End);

            // An ordinal counts from where one node's log begins.
            writer.WriteList(
                Blocks, static (fields, block) => fields.WriteData(WatchCodec.Encode(block with { Ordinal = 0 })));
            writer.WriteList(Postings, static (fields, one) => fields.WriteData(WatchCodec.Encode(one)));
        });
        return [.. body, .. SHA256.HashData(body)];
    }

    private static LogPart Read(BinaryReader reader, WatcherOptions options)
    {
        string format = reader.ReadString();
        if (format is not (Format or FormatWithTransactions))
        {
            throw new InvalidDataException("is of another version");
        }

        if (reader.ReadAddress() != options.Rollup || reader.ReadHash() != options.GenesisHash)
        {
            throw new InvalidDataException("is of another rollup");
        }

        LogPart part = new(
            reader.ReadUInt64(),
            reader.ReadUInt64(),
            reader.ReadList(static fields => WatchCodec.DecodeBlock(fields.ReadData())),
            []);
        ImmutableArray<byte[]> records = reader.ReadList(RecordFields.ReadData);
        part = format == Format
            ? part with { Postings = [.. records.Select(WatchCodec.DecodePosting)] }
            : part with { Transactions = [.. records.Select(WatchCodec.DecodeTransaction)] };
        ulong next = part.From;
        foreach ((L1Block header, ImmutableArray<L1Log> logs, _) in part.Blocks)
        {
            if (header.Number < next || header.Number >= part.End || logs.Any(log => log.Address != options.Rollup))
            {
                throw new InvalidDataException("has events of other blocks or of another contract");
            }

            next = header.Number + 1;
        }

        return part;
    }
}
