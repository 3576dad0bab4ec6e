using System.Collections.Concurrent;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Cloud.Silo;

/// <summary>The ports that a silo listens on.</summary>
public static class SiloPorts
{
    // Systems give outgoing connections ports from 32768 (Linux) or 49152 (IANA, macOS, Windows) on; well-known services are below 15000.
    private const int FirstOwn = 15_000;
    private const int FirstDynamic = 32_768;

    // More than the ports that one process finds before somebody listens on the first of them.
    private const int MaxClaims = 64;

    private static readonly ConcurrentQueue<UdpClient> Claims = [];

    /// <summary>Tries the ports that are configured.</summary>
    /// <param name="options">Options that the validator has accepted.</param>
    /// <returns>Why the silo could not listen; null where it can.</returns>
    public static string? FindFault(SiloOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return FaultOf(nameof(SiloOptions.SiloPort), options.SiloPort) ?? (options.IsClustered ? FaultOf(nameof(SiloOptions.ClientPort), options.ClientPort) : null);
    }

    /// <summary>Finds a port on loopback for somebody who listens there in a moment.</summary>
    /// <returns>It is free now, and neither an outgoing connection nor another caller gets it meanwhile.</returns>
    public static int FindFree()
    {
        while (true)
        {
            int port = Random.Shared.Next(FirstOwn, FirstDynamic);
            if (TryClaim(port) && FaultOf(port) is null)
            {
                return port;
            }
        }
    }

    /// <summary>Whether an address is this machine's. What is sent to an ingress' address arrives at one that nobody has named.</summary>
    internal static bool IsOwn(IPAddress address) =>
        IPAddress.IsLoopback(address) || NetworkInterface.GetAllNetworkInterfaces().Any(card => card.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(address)));

    /// <summary>Holds the UDP port of that number, which other processes see and which leaves TCP free.</summary>
    private static bool TryClaim(int port)
    {
        try
        {
            Claims.Enqueue(new UdpClient(new IPEndPoint(IPAddress.Loopback, port)));
        }
        catch (SocketException exception) when (exception.SocketErrorCode
            is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            return false;
        }

        if (Claims.Count > MaxClaims && Claims.TryDequeue(out UdpClient? oldest))
        {
            oldest.Dispose();
        }

        return true;
    }

    private static string? FaultOf(string option, int? port) =>
        port is { } configured && FaultOf(configured) is { } fault ? $"{SiloOptions.Section}:{option} {configured} cannot be listened on: {fault}." : null;

    private static string? FaultOf(int port)
    {
        try
        {
            using TcpListener listener = new(IPAddress.Loopback, port);
            listener.Start();
            return null;
        }
        catch (SocketException exception)
        {
            return exception.Message;
        }
    }
}
