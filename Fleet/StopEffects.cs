using Cloud.Deployment.Folders;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Fleet;

/// <summary>Says what the stop of a node means for its chain's users, and which deadlines of L1 keep running.</summary>
internal static class StopEffects
{
    private const string Silent = "This node answers no request and sends no webhook.";

    // An operator may stop a rollup because L1 is down, and must not wait for it.
    private static readonly TimeSpan L1Patience = TimeSpan.FromSeconds(5);

    internal static async Task<string[]> ReadAsync(HostedRollup rollup, IL1Client l1, CancellationToken token)
    {
        if (rollup.IsGuest)
        {
            return rollup.Guest is { Signs: false }
                ? [$"{Silent} The chain goes on at its operators."]
                :
                [
                    Silent,
                    "Its validators sign nothing. The chain stops if a third of its committee is silent, and the "
                        + "others can report an absent validator on L1 and remove it.",
                ];
        }

        (string window, string closeDelay) = await ReadPeriodsAsync(rollup.Folder, l1, token).ConfigureAwait(false);
        return
        [
            $"{Silent} Unless other operators have a quorum, the chain makes no blocks. Its users cannot send "
                + "transactions, and their deposits and unproven withdrawals wait.",
            $"L1's clock runs on. A block that has no proof {window} after its epoch is rolled back.",
            $"Anyone can end the chain for good {closeDelay} after its last proof. Users then claim their balances "
                + "on L1, and the funds in L2 contracts are lost. Start the rollup well before both deadlines.",
        ];
    }

    private static async Task<(string Window, string CloseDelay)> ReadPeriodsAsync(
        string folder, IL1Client l1, CancellationToken token)
    {
        (string window, string closeDelay) = ("one proof window", "one close delay");
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(L1Patience);
        try
        {
            if (RollupDeployment.Load(folder) is { Genesis: var genesis, ProofWindow: var epochs })
            {
                window = Text(genesis.Timing.Slot.TotalSeconds * genesis.Committee.SlotsPerEpoch * epochs);
                ulong? seconds =
                    await l1.ViewAsync(genesis.Rollup, RollupAbi.CloseDelay, limit.Token).ConfigureAwait(false);
                closeDelay = seconds is null ? closeDelay : Text(seconds.Value);
            }
        }
        catch (Exception exception) when (exception is IOException or StorageException
            || (exception is OperationCanceledException && !token.IsCancellationRequested))
        {
            // The periods keep their names.
        }

        return (window, closeDelay);
    }

    /// <summary>Rounded down, since it is a deadline.</summary>
    private static string Text(double seconds) => seconds switch
    {
        >= 2 * TimeSpan.SecondsPerDay => Invariant($"{Math.Floor(seconds / TimeSpan.SecondsPerDay)} days"),
        >= 2 * TimeSpan.SecondsPerHour => Invariant($"{Math.Floor(seconds / TimeSpan.SecondsPerHour)} hours"),
        >= 2 * TimeSpan.SecondsPerMinute => Invariant($"{Math.Floor(seconds / TimeSpan.SecondsPerMinute)} minutes"),
        _ => Invariant($"{Math.Floor(seconds)} seconds"),
    };
}
