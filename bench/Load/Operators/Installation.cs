using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Harness;

namespace Cloud.Load.Operators;

/// <summary>One operator's <c>preconf-cloud</c>, with its own folder, keys and port.</summary>
internal sealed class Installation : IDisposable
{
    private Launch? _launch;

    /// <param name="root">The drill's folder.</param>
    /// <param name="name">Names its folder and its log.</param>
    /// <param name="prefix">The path of the rollup's routes on a host, with a slash at its end.</param>
    internal Installation(string root, string name, string prefix = "")
    {
        (Name, Folder) = (name, Path.Combine(root, name));
        Http = new HttpClient { BaseAddress = Api = new Uri(Url, prefix) };
    }

    internal string Name { get; }

    internal string Folder { get; }

    internal string Log => $"{Folder}.log";

    internal Uri Url { get; } = new(Loopback.FreeAddress());

    /// <summary>Where the rollup's routes begin.</summary>
    internal Uri Api { get; }

    internal HttpClient Http { get; }

    /// <summary>Null before its start and after <see cref="Kill"/>.</summary>
    internal RunningProgram? Program { get; private set; }

    /// <summary>Its keys, once a command has created them. The first validator is the one that serves.</summary>
    internal RollupKeys Keys => field ??= RollupKeys.LoadOrCreate(Path.Combine(Folder, RollupKeys.FileName), 0);

    public override string ToString() => Name;

    public void Dispose()
    {
        Kill();
        Http.Dispose();
    }

    internal void Start(Uri l1, string[] arguments, params (string Name, string Value)[] settings)
    {
        Launch launch = Launch.Node(["--data", Folder, "--l1", $"{l1}", "--listen", Url.OriginalString, .. arguments]);
        Start(launch.With(settings));
    }

    /// <summary>Starts a program that writes to its log.</summary>
    internal void Start(Launch launch)
    {
        _launch = launch with { Log = Log };
        _launch.Variables.TryAdd("Logging__LogLevel__Cloud", "Information");
        Restart();
    }

    internal void Restart() => Program = _launch!.Start();

    /// <summary>Ends it with SIGKILL.</summary>
    internal void Kill()
    {
        using RunningProgram? program = Program;
        Program = null;
    }

    /// <summary>Whether a route answers with success.</summary>
    /// <exception cref="InvalidOperationException">The process has ended by itself.</exception>
    internal async Task<bool> ServesAsync(string route, CancellationToken token)
    {
        if (Program is { HasEnded: true })
        {
            throw new InvalidOperationException($"{Name} has ended by itself; see {Log}");
        }

        try
        {
            using HttpResponseMessage answer = await Http.GetAsync(new Uri(route, UriKind.Relative), token);
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            // It does not listen yet.
            return false;
        }
    }

    /// <summary>Reads a resource of the Status API.</summary>
    internal async Task<JsonNode> GetAsync(string resource, CancellationToken token) =>
        (await Http.GetFromJsonAsync<JsonNode>($"api/v1/{resource}", token))!;

    /// <summary>Reads all pages of a list of the Status API.</summary>
    internal async Task<List<JsonNode>> ListAsync(string resource, CancellationToken token)
    {
        List<JsonNode> items = [];
        for (string? cursor = ""; cursor is not null;)
        {
            JsonNode page = await GetAsync($"{resource}?limit=200{cursor}", token);
            items.AddRange(page["items"]!.AsArray().OfType<JsonNode>());
            cursor = page["next"] is { } next ? $"&before={Uri.EscapeDataString($"{next}")}" : null;
        }

        return items;
    }

    internal async Task<ulong> ReadTipAsync(string name, CancellationToken token) =>
        (ulong)(await GetAsync("tips", token))[name]!["number"]!;
}
