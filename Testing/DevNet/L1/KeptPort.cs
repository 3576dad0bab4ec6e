using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Cloud.Storage;

namespace Cloud.Testing.L1;

/// <summary>The port that a local L1 had last, which wallets, provers and members have been given.</summary>
internal sealed class KeptPort(string folder)
{
    private readonly string _file = Path.Combine(folder, "port");

    /// <summary>That port if it is free; otherwise 0, which stands for any.</summary>
    internal int Find()
    {
        if (!File.Exists(_file)
            || !ushort.TryParse(DurableFile.Read(_file), CultureInfo.InvariantCulture, out ushort port))
        {
            return 0;
        }

        try
        {
            using TcpListener probe = new(IPAddress.Loopback, port);
            probe.Start();
            return port;
        }
        catch (SocketException)
        {
            // The node prints the address that L1 gets instead.
            return 0;
        }
    }

    internal void Keep(int port) =>
        DurableFile.Write(_file, Encoding.ASCII.GetBytes(port.ToString(CultureInfo.InvariantCulture)));
}
