using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Cloud.L1.Client;

/// <summary>Looks through a contract's events, the newest first.</summary>
internal static class LogSearch
{
    private const ulong BlocksPerStep = 2_000;

    /// <summary>Reads one range of blocks after the other, as long as whoever asks wants more.</summary>
    /// <param name="client">L1.</param>
    /// <param name="contract">The contract.</param>
    /// <param name="from">The first block that is looked at.</param>
    /// <param name="to">The last one, where the search begins.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The events of each range in the chain's order.</returns>
    internal static async IAsyncEnumerable<ImmutableArray<L1Log>> BackwardsAsync(
        IL1Client client, Address contract, ulong from, ulong to, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (to >= from)
        {
            ulong first = Math.Max(from, to - Math.Min(to, BlocksPerStep - 1));
            yield return await client.GetLogsAsync(new LogFilter(contract, first, to), cancellationToken).ConfigureAwait(false);
            if (first == 0)
            {
                yield break;
            }

            to = first - 1;
        }
    }
}
