using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;

namespace Cloud.Settlement.Proving;

/// <summary>What each prover has reported of this node's chain, and what follows from that. Thread-safe.</summary>
/// <remarks>
/// Provers repeat their reports in each slot, so nothing is stored. Anybody can pass on a report that was made for
/// another chain, so a report counts only by the hashes that it names.
/// </remarks>
/// <param name="rollup">The rollup.</param>
/// <param name="status">The provers; null before L1 is read.</param>
/// <param name="hashAt">The hash of a block of this node's chain; null if it has none.</param>
/// <param name="proven">The newest proven block.</param>
/// <param name="time">The clock.</param>
internal sealed class ReportBook(
    Address rollup, Func<ProvingStatus?> status, Func<ulong, Hash256?> hashAt, Func<ulong> proven, TimeProvider time)
{
    // In L1 blocks. Anybody could send an old disagreement to a node that has restarted since its withdrawal.
    private const ulong MaxAge = 64;

    private ImmutableDictionary<Address, SignedReport> _held = [];

    /// <summary>Whether reports only raise alarms, as against a prover that reports falsely.</summary>
    internal bool IgnoresDisputes { get; init; }

    /// <summary>The block up to which enough second provers for a proof agree; null if too few report.</summary>
    internal ulong? Verified => Heeded is { } set
        ? set.Second.Select(prover => _held.GetValueOrDefault(prover)?.Verified).OrderDescending()
            .ElementAtOrDefault(set.SecondThreshold - 1)
        : null;

    /// <summary>The first block for whose proof too few second provers are left; null for none.</summary>
    internal ulong? DisputedBlock => Heeded is { } set
        ? set.Second.Select(prover => Find(prover)?.Disagreement?.Block).Where(static block => block is not null)
            .Order().ElementAtOrDefault(set.SecondCount - set.SecondThreshold)
        : null;

    /// <summary>Whether to refuse transactions.</summary>
    internal bool IsBlocked => DisputedBlock is not null;

    /// <summary>The reports that it holds, for another silo's <see cref="Merge"/>.</summary>
    internal ReportSource[] Sources =>
        [.. _held.Values.Select(static one => new ReportSource(one.Source.Text, one.Source.Signature, one.ReceivedAt))];

    private ProverSet? Heeded => !IgnoresDisputes && status()?.Terms.Set is { SecondCount: > 0 } set ? set : null;

    /// <summary>Takes a report, if it has news of this chain.</summary>
    /// <returns>Why it is refused; null if it is not.</returns>
    internal string? Add(SignedReport report)
    {
        string? refusal = report.Rollup != rollup ? $"this gateway serves the rollup {rollup}"
            : status() is not { } known ? "the provers are not read from L1 yet"
            : !known.Terms.Provers.Contains(report.Prover) && !known.Terms.IsInStandby(report.Prover)
                ? $"{report.Prover} is no prover of this rollup"
            : Math.Max(report.L1Block, known.L1Block) - Math.Min(report.L1Block, known.L1Block) > MaxAge
                ? $"the report's L1 block is more than {MaxAge} blocks from this gateway's, {known.L1Block}"
            : null;
        if (refusal is null)
        {
            Keep(report with { ReceivedAt = time.GetUtcNow() });
        }

        return refusal;
    }

    /// <summary>Takes another silo's reports at any age. That silo has checked each when it came.</summary>
    internal void Merge(IEnumerable<ReportSource> sources)
    {
        foreach ((string text, Bytes signature, DateTimeOffset receivedAt) in sources)
        {
            // Most are held already, and reading one recovers its signer.
            if (!_held.Values.Any(held => held.Source == (text, signature))
                && SignedReport.TryRead(text, signature.Span, out SignedReport? report, out _))
            {
                Keep(report with { ReceivedAt = receivedAt });
            }
        }
    }

    /// <summary>A prover's report, without a disagreement that is over; null for none.</summary>
    internal SignedReport? Find(Address prover) => _held.GetValueOrDefault(prover) is var report
        && report?.Disagreement is not null && !Disputes(report)
            ? report with { Disagreement = null }
            : report;

    private void Keep(SignedReport next)
    {
        if (hashAt(next.Verified) == next.VerifiedHash)
        {
            ImmutableInterlocked.AddOrUpdate(
                ref _held, next.Prover, next, (_, held) => Replaces(next, held) ? next : held);
        }
    }

    /// <summary>Only a disagreement takes an agreement back, and only an agreement with its block ends one.</summary>
    private bool Replaces(SignedReport next, SignedReport held)
    {
        // By L1 first, so that a prover whose clock was set back is heard again.
        bool isNewer = (next.L1Block, next.Sequence).CompareTo((held.L1Block, held.Sequence)) > 0;
        ulong judged = Disputes(held) ? held.Disagreement!.Block
            : hashAt(held.Verified) == held.VerifiedHash ? held.Verified
            : 0;
        return Disputes(next)
            ? isNewer || (!Disputes(held) && judged < next.Disagreement!.Block)
            : isNewer && next.Verified >= judged;
    }

    private bool Disputes(SignedReport report) =>
        report.Disagreement is { } found && found.Block > proven() && hashAt(found.Block) == found.Hash;
}
