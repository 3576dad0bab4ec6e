using Cloud.Harness;
using Cloud.Testing;

namespace Cloud.Load.Builders;

/// <summary><c>cloud builder</c> as a process, with its files in a temporary folder.</summary>
internal sealed class BuilderProcess : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("builder-drill-").FullName;
    private RunningProgram? _builder;

    internal BuilderProcess() =>
        File.WriteAllText(SecretFile, System.Security.Cryptography.RandomNumberGenerator.GetHexString(64));

    internal Uri Address { get; } = new(Loopback.FreeAddress());

    internal string SecretFile => Path.Combine(_folder, "jwt.hex");

    public void Dispose()
    {
        Kill();
        Directory.Delete(_folder, recursive: true);
    }

    internal void Start(PreconfCloud cloud) => _builder = Launch.Cloud(
        "builder", $"{cloud.Address}", "--l1", $"{cloud.Host.L1Address}", "--gateway", "http://127.0.0.1:0",
        "--data", Path.Combine(_folder, "data"), "--listen", $"{Address}", "--secret", SecretFile).Start();

    /// <summary>Ends it with SIGKILL, and shows its errors.</summary>
    internal void Kill()
    {
        using RunningProgram? builder = _builder;
        _builder = null;
        Console.Error.Write(builder?.Errors);
    }

    internal void Signal(UnixSignal signal) => _builder!.Send(signal);
}
