using Cloud.L1.Contracts;
using Cloud.Protocol.Locks;

namespace Cloud.Deployment.Plans;

/// <summary>The bound of a new rollup's backlog, and the periods that have to outlast it.</summary>
/// <param name="Slots">The bound; 0 for a chain that does not run ahead of L1.</param>
/// <param name="EpochSlots">Slots of an epoch.</param>
/// <param name="ProofWindow">Epochs after its own in which an epoch may be proven.</param>
/// <param name="ForcedAfter">Slots after its own in which a message from L1 may be left behind.</param>
internal readonly record struct BacklogPlan(long Slots, uint EpochSlots, uint ProofWindow, uint ForcedAfter)
{
    private const uint ShortEpoch = 4;
    private const uint ShortProofWindow = 30;
    private const uint ForcedSlack = 8;
    private const long Margin = (long)BacklogRules.Margin;
    private const long MostSlots = (long)BacklogRules.MostSlots;
    private const int LeastLag = 2;
    private const int MostLag = 8;

    /// <summary>Epochs from the set-up that draws a committee to that committee's epoch.</summary>
    internal int CommitteeLag => (int)Math.Clamp((Slots + Margin + Epoch - 1) / Epoch, LeastLag, MostLag);

    internal BacklogRules? Rules => Slots > 0 ? new BacklogRules((ulong)Slots, ForcedAfter) : null;

    private long Epoch => Math.Max(1, EpochSlots);

    /// <summary>Gives each value that is null its default. A default bound yields to given values.</summary>
    /// <remarks>
    /// On a development chain the default bound is what two short epochs allow, so that joins and proofs stay quick.
    /// </remarks>
    internal static BacklogPlan Of(
        TimeSpan slot, PublicPeriods? periods, TimeSpan? bound, uint? epochSlots, uint? proofWindow, uint? forcedAfter)
    {
        bool isPublic = periods is not null;
        long? wanted = bound is { } given ? CountIn(given, slot)
            : isPublic ? Math.Min(CountIn(TimeSpan.FromHours(1), slot), MostSlots)
            : null;
        uint epoch = epochSlots ?? (uint)Math.Clamp(wanted ?? 0, ShortEpoch, MostSlots);
        uint window = proofWindow
            ?? (periods is null ? ShortProofWindow : (uint)CountIn(periods.ProofWindow, slot * epoch));
        uint forced = forcedAfter ?? ((uint)Math.Clamp(wanted ?? 0, 0, MostSlots) + ForcedSlack);
        long known = (long)epoch * (isPublic ? MostLag : LeastLag);
        long room = Math.Min(Math.Min(forced, known) - Margin, (long)window * epoch);
        long slots = bound is null ? Math.Clamp(room, 0, wanted ?? MostSlots) : wanted!.Value;
        return new BacklogPlan(slots, epoch, window, forced);
    }

    /// <summary>One sentence for each broken rule.</summary>
    internal IEnumerable<string> Check()
    {
        if (Slots < 0)
        {
            yield return "The backlog's bound must not be negative.";
        }

        if (Rules?.Check() is { } fault)
        {
            yield return fault;
        }

        if (Slots > ProofWindow * Epoch)
        {
            yield return $"The backlog's bound is {Slots} slots, longer than the proof window of "
                + $"{ProofWindow * Epoch} slots, after which L1 takes no locked checkpoint.";
        }

        if (Slots + Margin > MostLag * Epoch)
        {
            yield return $"The backlog's bound is {Slots} slots, and committees are known at most {MostLag} epochs "
                + $"ahead. An epoch needs at least {(Slots + Margin + MostLag - 1) / MostLag} slots for that.";
        }
    }

    private static long CountIn(TimeSpan time, TimeSpan unit) =>
        unit > TimeSpan.Zero ? (long)Math.Ceiling(time / unit) : 1;
}
