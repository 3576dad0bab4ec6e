using Cloud.Silo;

namespace Cloud.Harness;

/// <summary>SeaweedFS as an S3 server on loopback, until it is disposed.</summary>
internal sealed class S3Server : IDisposable
{
    /// <summary>The key that may do everything. The key <c>reader</c> may only read and list.</summary>
    internal const string Key = "writer";

    /// <summary>The secret of both keys.</summary>
    internal const string Secret = "the-secret-of-the-tests";

    private static readonly string Program = Checkout.PathOf("artifacts/tools/s3/bin/weed");

    private readonly string _folder = Directory.CreateTempSubdirectory("s3-").FullName;
    private readonly RunningProgram _server;

    internal S3Server()
    {
        string identities = Path.Combine(_folder, "identities.json");
        File.WriteAllText(identities, $$"""
            {"identities": [
              {"name": "writer", "actions": ["Admin", "Read", "List", "Write"],
               "credentials": [{"accessKey": "{{Key}}", "secretKey": "{{Secret}}"}]},
              {"name": "reader", "actions": ["Read", "List"],
               "credentials": [{"accessKey": "reader", "secretKey": "{{Secret}}"}]}]}
            """);
        string[] arguments =
        [
            "server", "-s3", "-ip=127.0.0.1", $"-dir={_folder}", $"-s3.config={identities}",
            $"-s3.port={Address.Port}", "-s3.port.iceberg=0", "-master.telemetry=false",
            "-master.electionTimeout=200ms", "-master.volumeSizeLimitMB=16", "-volume.max=32",
            "-volume.minFreeSpace=1MiB", $"-filer.localSocket={_folder}/filer", $"-s3.localSocket={_folder}/s3",
            .. ((string[])["master", "volume", "filer"]).Select(static part => $"-{part}.port={SiloPorts.FindFree()}"),
            .. ((string[])["master", "volume", "filer", "s3"])
                .Select(static part => $"-{part}.port.grpc={SiloPorts.FindFree()}"),
        ];

        // SeaweedFS gives all rights to the key in its environment, where a test may have put the reader's.
        Dictionary<string, string?> noKey = new() { ["AWS_ACCESS_KEY_ID"] = null, ["AWS_SECRET_ACCESS_KEY"] = null };
        _server = new Launch(Program, arguments) { Folder = _folder, Variables = noKey }.Start();
    }

    internal static bool IsInstalled => File.Exists(Program);

    internal Uri Address { get; } = new(Loopback.FreeAddress());

    /// <summary>Why it has ended; null while it runs.</summary>
    internal string? Failure => _server.HasEnded ? _server.Errors : null;

    public void Dispose()
    {
        _server.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
