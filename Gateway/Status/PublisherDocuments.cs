using System.Collections.Immutable;
using System.Globalization;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Status.Documents;
using Cloud.L1.Sending;
using Cloud.Replica.Node;
using Cloud.Settlement.Costs;
using Cloud.Settlement.Publishing;

namespace Cloud.Gateway.Status;

/// <summary>Documents about the publisher's lanes and money. Safe for several threads.</summary>
internal sealed class PublisherDocuments(ReplicaNode node, SettlementBook settlement)
{
    private const int AveragedRecords = 32;

    /// <summary>The publisher's lanes.</summary>
    public ImmutableArray<PublisherDocument> Publishers(ImmutableArray<(Address Publisher, LaneAlarm Alarm)> alarms)
    {
        SettlementSnapshot present = settlement.Present;
        present = present with { Ledger = present.ClusterLedger ?? present.Ledger };
        ImmutableArray<PublisherDocument>.Builder documents = ImmutableArray.CreateBuilder<PublisherDocument>();
        foreach (PublisherKeyStatus key in present.Keys)
        {
            LaneState lane = present.Ledger.LaneOf(key.Publisher);
            UInt256 spent = default;
            ulong count = 0;
            foreach (PublicationRecord record in present.Ledger.History.Reverse().Take(AveragedRecords))
            {
                if (CostOf(record, present) is { } cost)
                {
                    spent += cost.Whole.Wei;
                    count += (ulong)cost.Checkpoints.Length;
                }
            }

            UInt256? average = count == 0 ? null : spent / (UInt256)count;
            double? runway = average is { IsZero: false } mean ? Math.Floor(AsDouble(key.Balance) / AsDouble(mean)) : key.Runway;
            documents.Add(new PublisherDocument(
                key.Publisher,
                key.Balance,
                lane.Items.IsEmpty ? NextNonce(present, key.Publisher) : lane.Items[0].Nonce,
                [.. lane.Items.Where(item => item.Inclusion is null).Select(item => new InFlightDocument(
                    item.Job.Slot,
                    CheckpointOf(item.Job, present.Ledger),
                    item.Nonce,
                    item.Attempts.Length,
                    DateTimeOffset.FromUnixTimeSeconds((long)Math.Min(item.Job.Deadline, 253_402_300_799))))],
                Math.Max(1, lane.Items.Length),
                average,
                runway,
                runway * node.Genesis.Timing.Slot.TotalMilliseconds,
                present.Market is { } market ? new MarketDocument(market.BaseFee, market.BlobBaseFee, market.Tip) : null,
                [.. alarms.Where(alarm => alarm.Publisher == key.Publisher).Select(alarm => StatusDocuments.Of(alarm.Alarm)!)]));
        }

        return documents.ToImmutable();
    }

    private static PostingCost? CostOf(PublicationRecord record, SettlementSnapshot present)
    {
        foreach (LaneAttempt attempt in record.Attempts)
        {
            if (attempt.Hash is { } hash && present.Postings.TryGetValue(hash, out L1Posting? posting))
            {
                return posting.Cost;
            }
        }

        return null;
    }

    private static ulong NextNonce(SettlementSnapshot present, Address publisher) =>
        present.Ledger.Lanes.FirstOrDefault(lane => lane.Publisher == publisher)?.Items.Select(item => item.Nonce + 1).LastOrDefault() ?? 0;

    private static double AsDouble(in UInt256 value) => double.Parse(value.ToString(), CultureInfo.InvariantCulture);

    /// <summary>The jobs of locked postings and of parts have ids of their own.</summary>
    private static Hash256 CheckpointOf(PublicationJob job, PublicationLedger ledger) =>
        ledger.Queue.FirstOrDefault(queued => queued.Job.Checkpoint == job.Checkpoint) is { } found
            ? found.Posting?.Last ?? found.Checkpoint
            : job.Checkpoint;
}
