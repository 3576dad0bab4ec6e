using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Cloud.Testing;

namespace Cloud.Load.Builders;

/// <summary><c>cloud builder</c> as a process, with its files in a temporary folder.</summary>
internal sealed class BuilderProcess : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("builder-drill-").FullName;
    private Process? _process;

    internal BuilderProcess()
    {
        File.WriteAllText(SecretFile, System.Security.Cryptography.RandomNumberGenerator.GetHexString(64));
        using TcpListener free = new(IPAddress.Loopback, 0);
        free.Start();
        Address = new Uri($"http://{free.LocalEndpoint}");
    }

    internal Uri Address { get; }

    internal string SecretFile => Path.Combine(_folder, "jwt.hex");

    public void Dispose()
    {
        Kill();
        Directory.Delete(_folder, recursive: true);
    }

    internal void Start(PreconfCloud cloud) => _process = Process.Start(new ProcessStartInfo(
        "/bin/sh",
        [
            "-c", "exec dotnet \"$@\" >/dev/null", "sh", Path.Combine(AppContext.BaseDirectory, "cloud.dll"),
            "builder", $"{cloud.Address}", "--l1", $"{cloud.Host.L1Address}", "--gateway", "http://127.0.0.1:0",
            "--data", Path.Combine(_folder, "data"), "--listen", $"{Address}", "--secret", SecretFile,
        ]));

    internal void Kill()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }

    internal void Signal(string name)
    {
        string id = _process!.Id.ToString(CultureInfo.InvariantCulture);
        using Process signal = Process.Start("/bin/sh", ["-c", "kill -\"$1\" \"$2\"", "sh", name, id]);
        signal.WaitForExit();
    }
}
