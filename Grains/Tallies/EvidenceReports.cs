using Cloud.Duties;
using Cloud.Grains.Interfaces;
using Cloud.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Cloud.Grains.Tallies;

/// <summary>Evidence on its way to the slasher.</summary>
internal static partial class EvidenceReports
{
    private static readonly RetryPolicy Policy = RetryPolicy.Forever with { MaxAttempts = 5, Pause = TimeSpan.Zero };

    /// <summary>Sends evidence, again where that fails.</summary>
    internal static void Send(RollupGrains grains, Evidence evidence, DutyRunner duties, ILogger logger)
    {
        LogFound(logger, evidence.Position.ToString());
        byte[] encoded = evidence.Encode();
        duties.Start(
            DutyKind.Evidence,
            null,
            () => duties.RetryAsync(DutyKind.Evidence, null, Policy, SendAsync, CancellationToken.None));

        async Task<bool> SendAsync(int attempt)
        {
            await grains.Slasher().Report(encoded);
            return true;
        }
    }

    [LoggerMessage(91, LogLevel.Warning, "Evidence was found about {Position}")]
    private static partial void LogFound(ILogger logger, string position);
}
