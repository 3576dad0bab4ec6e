using System.Collections.Immutable;
using Cloud.Protocol.Time;

namespace Cloud.Protocol.Batches;

/// <summary>What all nodes of a rollup with certified batches agree on. A slot is cut into rounds, and a producer has one batch in each.</summary>
public sealed record BatchRules
{
    /// <summary>Length of a round, whole milliseconds from 20 up to a slot.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Longest time from a round's start to the expiry of its batches, from a slot to an hour.</summary>
    public TimeSpan Lifetime { get; init; } = TimeSpan.FromSeconds(36);

    /// <summary>Most bytes of transactions in a batch: twice the largest transaction that a pool takes.</summary>
    public int MaxBytes { get; init; } = 256 << 10;

    /// <summary>Most bytes in a producer's batches that are neither built nor expired.</summary>
    public int ProducerBudget { get; init; } = 4 << 20;

    /// <summary>The validators' keys for aggregates. A certificate is of ECDSA unless all its signers have one.</summary>
    public ImmutableArray<BlsKey> BlsKeys { get; init; } = [];

    /// <summary>What certificates hold where they can.</summary>
    public BatchScheme Scheme => BlsKeys.IsEmpty ? BatchScheme.Ecdsa : BatchScheme.Bls;

    /// <summary>A proposer signs at most one list in this time. The rounds of lists count in this unit.</summary>
    /// <remarks>A round's certificates come spread out, and the late ones should not wait for the next round.</remarks>
    public TimeSpan ListInterval => Interval / 4;

    /// <summary>The time of a list. Once the list is accepted, the chain has reached that time.</summary>
    public DateTimeOffset TimeOfList(BatchRound round, ConsensusTimetable timetable) =>
        timetable.FrameStart(round.Slot).AddTicks(ListInterval.Ticks * round.Index);

    /// <summary>The round that runs at a time; the first one before the chain begins.</summary>
    public BatchRound RoundAt(DateTimeOffset now, ConsensusTimetable timetable) =>
        timetable.BuildingSlotAt(now) is { } slot ? new BatchRound(slot, (uint)((now - timetable.FrameStart(slot)).Ticks / Interval.Ticks)) : default;

    /// <summary>When a round begins.</summary>
    public DateTimeOffset StartOf(BatchRound round, ConsensusTimetable timetable) => timetable.FrameStart(round.Slot).AddTicks(Interval.Ticks * round.Index);

    /// <summary>The last expiry that a round's batch may have, Unix milliseconds.</summary>
    public ulong ExpiryOf(BatchRound round, ConsensusTimetable timetable) =>
        (ulong)StartOf(round, timetable).AddTicks(Lifetime.Ticks / Interval.Ticks * Interval.Ticks).ToUnixTimeMilliseconds();

    /// <summary>One sentence for each value that is out of range.</summary>
    /// <param name="slot">Duration of the rollup's slots.</param>
    public IEnumerable<string> Check(TimeSpan slot)
    {
        if (Interval < TimeSpan.FromMilliseconds(20) || Interval > slot || Interval.Ticks % TimeSpan.TicksPerMillisecond != 0)
        {
            yield return $"The interval of batches must be whole milliseconds from 20 up to a slot, is {Interval.TotalMilliseconds} ms.";
        }

        if (Lifetime < slot || Lifetime > TimeSpan.FromHours(1))
        {
            yield return $"The lifetime of batches must be from a slot to an hour, is {Lifetime.TotalSeconds} s.";
        }

        if (MaxBytes is < 1 or > Batch.MaxBytes || ProducerBudget < MaxBytes)
        {
            yield return $"A batch may have from 1 to {Batch.MaxBytes} bytes, and a producer's budget holds at least one; they are {MaxBytes} and {ProducerBudget}.";
        }
    }
}
