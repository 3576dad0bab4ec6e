using Cloud.Silo.Repair;

namespace Cloud.Host;

/// <summary>Starts a node again that has stopped in order to repair itself, or for its rollup's new code.</summary>
internal static class RepairingRun
{
    /// <summary>In the place of an exit code: the node wants another start.</summary>
    internal const int Again = -1;

    /// <inheritdoc cref="Node.RunAsync"/>
    public static async Task<int> RunAsync(RunOptions options, CancellationToken cancellationToken)
    {
        DateTimeOffset? attempted = null;
        while (true)
        {
            int code = await Node.RunAsync(options, cancellationToken).ConfigureAwait(false);
            if (code == Again)
            {
                continue;
            }

            // A repair that is still due after its own start has failed for another reason, which was printed.
            if (code == 0 || cancellationToken.IsCancellationRequested
                || RepairLog.FindDue(options.Data) is not { } due || due == attempted)
            {
                return code;
            }

            attempted = due;
        }
    }
}
