using System.Diagnostics;
using Cloud.Silo;

namespace Cloud.Bench.Pipeline;

/// <summary>The program as <c>./run.sh</c> starts it, with its own collector and a local L1, in a folder that goes with it.</summary>
internal sealed class ProgramProcess : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("preconf-bench-").FullName;
    private readonly Process _process;

    private ProgramProcess(IEnumerable<string> options)
    {
        string address = $"http://127.0.0.1:{SiloPorts.FindFree()}";
        RpcUrl = new Uri($"{address}/rpc");
        _process = Process.Start(new ProcessStartInfo("dotnet", [BenchRun.BuiltNode, "--data", _folder, "--listen", address, .. options])
        {
            RedirectStandardOutput = true,
        })!;
    }

    public Uri RpcUrl { get; }

    /// <summary>Starts it, and waits until it takes transactions.</summary>
    public static async Task<ProgramProcess> StartAsync(IEnumerable<string> options, CancellationToken cancellation)
    {
        ProgramProcess program = new(options);
        try
        {
            string? line;
            do
            {
                line = await program._process.StandardOutput.ReadLineAsync(cancellation).ConfigureAwait(false) ?? throw new InvalidOperationException("The program ended at its start.");
            }
            while (!line.StartsWith("gateway:", StringComparison.Ordinal));

            // Read on, so that a full pipe never stops it.
            _ = program._process.StandardOutput.BaseStream.CopyToAsync(Stream.Null, CancellationToken.None);
            return program;
        }
        catch
        {
            await program.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Ends it in order, so that its L1 has ended too and takes no processor from what is measured next.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            using Process signal = Process.Start("/bin/sh", ["-c", $"kill -TERM {_process.Id}"]);
            await _process.WaitForExitAsync().ConfigureAwait(false);
        }

        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
