using System.Collections.Immutable;
using Cloud.Protocol.Primitives;

namespace Cloud.Settlement.Proving;

/// <summary>The newest report of each prover, and what follows from them. Thread-safe.</summary>
/// <remarks>Provers repeat their reports in each slot, so nothing is stored.</remarks>
/// <param name="rollup">The rollup.</param>
/// <param name="status">The provers; null before L1 is read.</param>
/// <param name="isOpen">Whether a disputed block is on this node's chain, and is not proven.</param>
/// <param name="time">The clock.</param>
internal sealed class ReportBook(
    Address rollup, Func<ProvingStatus?> status, Func<Disagreement, bool> isOpen, TimeProvider time)
{
    // In L1 blocks. Anybody could send an old disagreement to a node that has restarted since its withdrawal.
    private const ulong MaxAge = 64;

    private ImmutableDictionary<Address, SignedReport> _newest = [];

    /// <summary>The block up to which enough second provers for a proof agree; null if too few report.</summary>
    internal ulong? Verified => status()?.Terms.Set is { SecondThreshold: > 0 } set
        ? set.Second.Select(prover => _newest.GetValueOrDefault(prover)?.Verified).OrderDescending()
            .ElementAtOrDefault(set.SecondThreshold - 1)
        : null;

    /// <summary>The provers that object on L1 to a checkpoint that this node's chain has.</summary>
    internal Func<Address, bool> Objects { get; init; } = static _ => false;

    /// <summary>Whether the operator lets the chain go on, as against a prover that reports falsely.</summary>
    internal bool IgnoresDisputes { get; init; }

    /// <summary>Whether so many second provers dispute the chain that no new block can be proven.</summary>
    /// <remarks>An objection outlives its cause, so it counts only for a prover that does not report here.</remarks>
    internal bool IsBlocked => !IgnoresDisputes && status()?.Terms.Set is { SecondCount: > 0 } set
        && set.Second.Count(prover => Find(prover) is { } report ? report.Disagreement is not null : Objects(prover))
            > set.SecondCount - set.SecondThreshold;

    /// <summary>The first block that they name while <see cref="IsBlocked"/>; null for none.</summary>
    internal ulong? DisputedBlock =>
        IsBlocked ? status()!.Terms.Set.Second.Min(prover => Find(prover)?.Disagreement?.Block) : null;

    /// <summary>Takes a report, unless it has a newer one.</summary>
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
            // By L1 first, so that a prover whose clock was set back is heard again.
            SignedReport next = report with { ReceivedAt = time.GetUtcNow() };
            ImmutableInterlocked.AddOrUpdate(
                ref _newest,
                next.Prover,
                next,
                (_, held) => (next.L1Block, next.Sequence).CompareTo((held.L1Block, held.Sequence)) > 0 ? next : held);
        }

        return refusal;
    }

    /// <summary>A prover's newest report, without a disagreement that is over; null for none.</summary>
    internal SignedReport? Find(Address prover) => _newest.GetValueOrDefault(prover) is var report
        && report?.Disagreement is { } found && !isOpen(found)
            ? report with { Disagreement = null }
            : report;
}
