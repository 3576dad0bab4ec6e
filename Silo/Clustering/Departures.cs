using System.Net;
using System.Net.Sockets;
using Cloud.Consensus.Cluster;
using Microsoft.Extensions.Logging;

namespace Cloud.Silo.Clustering;

/// <summary>Declares a silo dead whose address refuses connections: the machine answers, and the process is gone. And one with validators that is silent: before it signs anything again it asks whether it still counts.</summary>
/// <remarks>Where something else answers for it, such as a platform's ingress, nothing is refused, and it counts as silent.</remarks>
/// <param name="membership">The cluster's members.</param>
/// <param name="self">This silo.</param>
/// <param name="logger">The log.</param>
internal sealed partial class Departures(IClusterMembershipService membership, ILocalSiloDetails self, ILogger<Departures> logger) : IDepartures
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    public async Task ExamineAsync(string silo, bool isReplaced, CancellationToken cancellationToken = default)
    {
        foreach (ClusterMember member in membership.CurrentSnapshot.Members.Values)
        {
            // One that ends in order says so by itself.
            if (member.Name != silo || member.Status != SiloStatus.Active)
            {
                continue;
            }

            if (isReplaced)
            {
                LogSilent(logger, silo, member.SiloAddress);
            }
            else if (await RefusesAsync(member.SiloAddress.Endpoint, cancellationToken).ConfigureAwait(false))
            {
                LogGone(logger, silo, member.SiloAddress);
            }
            else
            {
                continue;
            }

            await membership.TryKill(member.SiloAddress).ConfigureAwait(false);
        }
    }

    public async Task<bool> IsMemberAsync()
    {
        // Without a version it reads the table in any case.
        await membership.Refresh().ConfigureAwait(false);
        return membership.CurrentSnapshot.Members.TryGetValue(self.SiloAddress, out ClusterMember? member) && member.Status != SiloStatus.Dead;
    }

    /// <remarks>The generation in a silo's address is the second of its start.</remarks>
    public TimeSpan HeadStartOf(string silo) => membership.CurrentSnapshot.Members.Values
        .Where(member => member.Name == silo && member.Status != SiloStatus.Dead)
        .Select(member => TimeSpan.FromSeconds((long)self.SiloAddress.Generation - member.SiloAddress.Generation))
        .DefaultIfEmpty()
        .Min();

    /// <summary>Whether nobody listens at an address. One that does not answer at all may be there.</summary>
    internal static async Task<bool> RefusesAsync(IPEndPoint address, CancellationToken cancellationToken)
    {
        using Socket socket = new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Patience);
        try
        {
            await socket.ConnectAsync(address, limit.Token).ConfigureAwait(false);
            return false;
        }
        catch (SocketException exception)
        {
            return exception.SocketErrorCode == SocketError.ConnectionRefused;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The process of {Silo} at {Address} is gone: others take over its work")]
    private static partial void LogGone(ILogger logger, string silo, SiloAddress address);

    [LoggerMessage(2, LogLevel.Warning, "{Silo} at {Address} has validators and does not answer: others take over its work, and it has to start again")]
    private static partial void LogSilent(ILogger logger, string silo, SiloAddress address);
}
