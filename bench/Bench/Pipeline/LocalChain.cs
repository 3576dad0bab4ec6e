using Cloud.Harness;

namespace Cloud.Bench.Pipeline;

/// <summary>The node as a process with its own garbage collector, L1 and temporary folder.</summary>
internal sealed class LocalChain : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("preconf-bench-").FullName;
    private readonly string _address = Loopback.FreeAddress();
    private readonly RunningProgram _node;

    private LocalChain(string program, int committee, string[] options) => _node = new Launch(
        "dotnet", [program, "--data", _folder, "--listen", _address, "--committee", $"{committee}", .. options])
        .Start();

    public string Folder => _folder;

    public Uri RpcUrl => new($"{_address}/rpc");

    /// <summary>Starts it, and waits until it accepts transactions.</summary>
    public static async Task<LocalChain> StartAsync(
        string program, int committee, CancellationToken cancellation, params string[] options)
    {
        LocalChain chain = new(program, committee, options);
        try
        {
            await chain._node.SaidAsync("gateway:", cancellation);
            return chain;
        }
        catch
        {
            await chain.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops it gracefully, so that its L1 takes no CPU from what is measured next.</summary>
    public async ValueTask DisposeAsync()
    {
        await _node.StopAsync(TimeSpan.FromMinutes(2));
        await Console.Error.WriteAsync(_node.Errors);
        _node.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
