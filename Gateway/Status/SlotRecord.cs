using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Cloud.Gateway.Status.Documents;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Tallies;
using Cloud.Replica.Events;

namespace Cloud.Gateway.Status;

/// <summary>What is known of a slot. <see cref="StoredForm"/> says how it is stored.</summary>
internal sealed class SlotRecord
{
    private const int MaxSamples = 1024;

    private readonly List<double> _preconfirmed = [];

    public required ulong Slot { get; init; }

    /// <summary>Its chunks in the order in which they came, pruned and abandoned ones too.</summary>
    public List<ChunkRecord> Chunks { get; init; } = [];

    /// <summary>Certificates that came before their chunks were executed here, by chunk: in a cluster the committee is often quicker than a gateway.</summary>
    [JsonIgnore]
    public Dictionary<Hash256, ReplicaEvent.ChunkCertified> EarlyCertificates { get; } = [];

    public CheckpointRecord? Checkpoint { get; set; }

    public bool IsReorged { get; set; }

    /// <summary>What the members did; empty where only certificates tell.</summary>
    public ImmutableArray<MemberAttendance> Attendance { get; set; } = [];

    /// <summary>The median time from pending to preconfirmed.</summary>
    public double? PreconfirmedMs { get => field ??= Median(_preconfirmed); set; }

    /// <summary>The summary that was told last.</summary>
    [JsonIgnore]
    public SlotSummaryDocument? Told { get; set; }

    /// <summary>Whether there is nothing to store.</summary>
    public bool IsEmpty => Chunks.Count == 0 && Checkpoint is null && Attendance.IsEmpty;

    public ChunkRecord Add(uint index, ulong number, Address producer, DateTimeOffset at)
    {
        Chunks.Add(
            new() { Slot = Slot, Index = index, Number = number, Ordinal = Chunks.Count, Producer = producer, OpenedAt = at });
        return Chunks[^1];
    }

    /// <summary>The record of its checkpoint, made where it has none, or another one.</summary>
    public CheckpointRecord CheckpointOf(CheckpointHeader header)
    {
        Checkpoint = Checkpoint?.Hash == header.Hash ? Checkpoint : new CheckpointRecord
        {
            Hash = header.Hash,
            Slot = Slot,
            FirstBlock = header.FirstBlock,
            LastBlock = new(header.FirstBlock + header.Chunks - 1, header.BlockHash),
            GasUsed = header.GasUsed,
            StateRoot = header.StateRoot,
        };
        Checkpoint.Header = header;
        return Checkpoint;
    }

    /// <summary>Null where nothing was reported of a member.</summary>
    public MemberAttendance? AttendanceOf(Address member) =>
        Attendance.FirstOrDefault(one => one.Member == member) is var found && found.Member == member ? found : null;

    /// <summary>The chunk at a place; null where there is none that counts.</summary>
    public ChunkRecord? Live(uint index) => Chunks.FindLast(chunk => chunk.Index == index && chunk.IsLive);

    /// <summary>At each place the chunk that counts, otherwise the last one that was there.</summary>
    public IEnumerable<ChunkRecord> Shown() => Chunks.GroupBy(chunk => chunk.Index).OrderBy(group => group.Key).Select(group => group.LastOrDefault(chunk => chunk.IsLive) ?? group.Last());

    public void NotePreconfirmed(TimeSpan took)
    {
        if (_preconfirmed.Count < MaxSamples)
        {
            _preconfirmed.Add(took.TotalMilliseconds);
            PreconfirmedMs = null;
        }
    }

    public double? AttestedMs() => Median([.. Chunks.Where(chunk => chunk is { CertifiedAt: not null, SealedAt: not null }).Select(chunk => (chunk.CertifiedAt - chunk.SealedAt)!.Value.TotalMilliseconds)]);

    /// <summary>From the seal of the checkpoint's last chunk until a member's attestation of it arrived.</summary>
    public double? AfterSealMs(in Address member) =>
        AttendanceOf(member)?.At is { } at && Checkpoint is { Chunks: var count }
        && Chunks.FindLast(chunk => chunk.Index == count - 1)?.SealedAt is { } sealedAt
            ? Math.Max(0, (at - sealedAt).TotalMilliseconds)
            : null;

    public static double? Median(List<double> values)
    {
        if (values.Count == 0)
        {
            return null;
        }

        double[] sorted = [.. values];
        Array.Sort(sorted);
        return Math.Round(sorted[sorted.Length / 2], 1);
    }
}
