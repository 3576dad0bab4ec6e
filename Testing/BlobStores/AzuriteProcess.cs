using System.Diagnostics;
using System.Globalization;
using Cloud.Silo;

namespace Cloud.Testing.BlobStores;

/// <summary>The emulator of Azure Blob Storage, Azurite, on a free loopback port, for tests. Ends with the program; keeps nothing.</summary>
public sealed class AzuriteProcess : IAsyncDisposable
{
    /// <summary>The emulator's well-known account.</summary>
    public const string Account = "devstoreaccount1";

    /// <summary>The account's well-known key, which every installation of the emulator has.</summary>
    public const string AccountKey = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";

    private const string Blobs = "blob";
    private const string Started = "successfully ";

    // Its start takes seconds of CPU, and whole-system tests can leave it a tenth of a core.
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);

    private readonly Process _process;

    private AzuriteProcess(Process process, Uri address)
    {
        _process = process;
        Address = address;
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Stop();
    }

    /// <summary>The account's address; a container's name goes behind it.</summary>
    public Uri Address { get; }

    internal int ProcessId => _process.Id;

    /// <summary>Finds the program that npm ci has installed in tests/azurite of the repository that the program runs in.</summary>
    /// <returns>Its path; null where it is not installed.</returns>
    public static string? Find() => Find(Blobs);

    private static string? Find(string service)
    {
        for (DirectoryInfo? folder = new(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            string file = Path.Combine(folder.FullName, "tests", "azurite", "node_modules", "azurite", "dist", "src", service, "main.js");
            if (File.Exists(file))
            {
                return file;
            }
        }

        return null;
    }

    /// <summary>Starts one.</summary>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <returns>It listens.</returns>
    /// <exception cref="FileNotFoundException">Azurite is not installed.</exception>
    /// <exception cref="InvalidOperationException">It ended at once; the message says why.</exception>
    public static Task<AzuriteProcess> StartAsync(CancellationToken cancellationToken = default) => StartAsync(Blobs, cancellationToken);

    /// <summary>Starts one that keeps tables.</summary>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <returns>It listens.</returns>
    /// <exception cref="FileNotFoundException">Azurite is not installed.</exception>
    /// <exception cref="InvalidOperationException">It ended at once; the message says why.</exception>
    public static Task<AzuriteProcess> StartTablesAsync(CancellationToken cancellationToken = default) => StartAsync("table", cancellationToken);

    private static async Task<AzuriteProcess> StartAsync(string service, CancellationToken cancellationToken)
    {
        try
        {
            return await StartOnceAsync(service, cancellationToken).ConfigureAwait(false);
        }
        catch (InvalidOperationException)
        {
            // Another process can take the free port while Azurite loads.
            return await StartOnceAsync(service, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<AzuriteProcess> StartOnceAsync(string service, CancellationToken cancellationToken)
    {
        string program = Find(service) ?? throw new FileNotFoundException("Azurite is missing; run npm ci in tests/azurite.");
        int port = SiloPorts.FindFree(); // Its tables' service does not say which port it took.
        ProcessStartInfo start = new("node") { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (string argument in (string[])[program, $"--{service}Host", "127.0.0.1", $"--{service}Port", port.ToString(CultureInfo.InvariantCulture), "--inMemoryPersistence", "--silent", "--disableTelemetry", "--skipApiVersionCheck"])
        {
            start.ArgumentList.Add(argument);
        }

        Process process = Process.Start(start) ?? throw new InvalidOperationException("Azurite did not start.");
        using CancellationTokenSource limit = new(StartLimit, TimeProvider.System);
        using CancellationTokenSource both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            string? line;
            do
            {
                line = await process.StandardOutput.ReadLineAsync(both.Token).ConfigureAwait(false)
                    ?? throw new InvalidOperationException($"Azurite ended: {await process.StandardError.ReadToEndAsync(both.Token).ConfigureAwait(false)}");
            }
            while (!line.Contains(Started, StringComparison.Ordinal));

            process.BeginErrorReadLine();
            _ = process.StandardOutput.BaseStream.CopyToAsync(Stream.Null, CancellationToken.None);
            return new AzuriteProcess(process, new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}/{Account}/")));
        }
        catch
        {
            process.Kill();
            throw;
        }
    }

    /// <summary>The connection string of an account with this emulator's blobs.</summary>
    /// <param name="tables">The emulator that keeps its tables.</param>
    /// <returns>A value for <c>Silo:StorageConnection</c>.</returns>
    public string ConnectionWith(AzuriteProcess tables)
    {
        ArgumentNullException.ThrowIfNull(tables);
        return $"DefaultEndpointsProtocol=http;AccountName={Account};AccountKey={AccountKey};"
            + $"BlobEndpoint={Address.ToString().TrimEnd('/')};TableEndpoint={tables.Address.ToString().TrimEnd('/')}";
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Stop();
        _process.Dispose();
        return ValueTask.CompletedTask;
    }

    private void Stop()
    {
        try
        {
            if (!_process.HasExited)
            {
                _process.Kill();
                _process.WaitForExit(5000);
            }
        }
        catch (InvalidOperationException)
        {
            // Disposed before: it has ended.
        }
    }
}
