using Cloud.Duties.Alarms;
using Cloud.Settlement.Proving;

namespace Cloud.Silo.Health;

/// <summary>Raises the alarms about single provers.</summary>
/// <param name="alarms">The node's alarms.</param>
/// <param name="epoch">How long a prover may be silent.</param>
internal sealed class ProverRules(AlarmRegistry alarms, TimeSpan epoch)
{
    /// <param name="provers">What L1 shows of them.</param>
    /// <param name="reports">What they have told this node.</param>
    /// <param name="l1Time">The Unix time of L1's newest block, so that an outage of L1 makes no prover late.</param>
    internal void Observe(IReadOnlyList<ProverStanding> provers, ReportBook reports, ulong l1Time)
    {
        string? disagreements = Join(prover => reports.Find(prover.Address) switch
        {
            { Disagreement: { } found } => $"Prover {prover.Address} disagrees with {found}.",
            _ when prover is { IsSecond: true, Objected: { } number } =>
                $"Prover {prover.Address} objects to checkpoint {number} on L1.",
            _ => null,
        });
        alarms.Update(
            NodeAlarms.ProversDisagree,
            reports.IsBlocked ? $"{disagreements} This node accepts no transactions." : disagreements);

        DateTimeOffset limit = DateTimeOffset.FromUnixTimeSeconds((long)l1Time) - epoch;
        alarms.Update(NodeAlarms.ProverSilent, Join(prover =>
            (long?)prover.BehindSince < limit.ToUnixTimeSeconds()
                ? $"Prover {prover.Address} has owed an endorsement for more than an epoch."
            : reports.Find(prover.Address)?.ReceivedAt < limit
                ? $"Prover {prover.Address} has sent no report of this chain's tip for more than an epoch."
            : null));

        string? Join(Func<ProverStanding, string?> describe) =>
            string.Join(' ', provers.Select(describe).OfType<string>()) is { Length: > 0 } all ? all : null;
    }
}
