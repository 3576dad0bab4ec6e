using System.Net;
using System.Text;
using Cloud.Duties.Memory;
using Microsoft.AspNetCore.Connections;

namespace Cloud.Gateway.Limits;

/// <summary>Counts each open connection against the memory budget, also one that sends nothing.</summary>
internal static class ConnectionMemory
{
    /// <summary>An estimate of the server's objects for a connection without a request.</summary>
    public const int Bytes = 10 << 10;

    /// <summary>Serves a connection if there is room for it, and else answers 503 and closes it.</summary>
    public static async Task ServeAsync(
        ConnectionContext connection, MemoryBudget budget, LimitOptions limits, Func<Task> next)
    {
        // The connections of a proxy belong to many clients, and only their requests tell them apart.
        MemoryShare part = budget[MemoryPart.Connections];
        using MemoryShare share = connection.RemoteEndPoint is IPEndPoint { Address: var address }
            && limits.TrustedProxies == 0 && !(limits.ExemptLoopback && IPAddress.IsLoopback(address))
                ? part.OpenFor(ClientId.Of(address).Partition)
                : part.Open(1);
        if (share.TryResize(Bytes))
        {
            await next().ConfigureAwait(false);
            return;
        }

        string reason = $"memory limit: open connections have used up their share of {share.OwnerLimit} bytes";
        string head = $"HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: {reason.Length}";
        await connection.Transport.Output.WriteAsync(Encoding.ASCII.GetBytes($"{head}\r\n\r\n{reason}"))
            .ConfigureAwait(false);
    }
}
