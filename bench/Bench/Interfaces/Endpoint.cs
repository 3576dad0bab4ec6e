using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;

namespace Cloud.Bench.Interfaces;

/// <summary>A node or anvil over HTTP, with the values that requests name there.</summary>
internal sealed class Endpoint(Uri rpc) : IDisposable
{
    private const int LeastRuns = 3;
    private const int MostRuns = 200;

    private readonly HttpClient _http = new() { BaseAddress = rpc };

    /// <summary>The variables that are the same for all blocks.</summary>
    internal Dictionary<string, Func<string>> Values { get; } = [];

    /// <summary>The variables of the small, the large and the old block, as far as it has them.</summary>
    internal Dictionary<string, Dictionary<string, string>> Blocks { get; } = [];

    public void Dispose() => _http.Dispose();

    internal string Fill(Request request, string input) =>
        request.Fill(name => Values.TryGetValue(name, out Func<string>? value) ? value() : Blocks[input][name]);

    /// <exception cref="InvalidOperationException">The answer is an error.</exception>
    internal async Task<JsonElement> AskAsync(string method, string parameters, CancellationToken token)
    {
        JsonElement answer = JsonElement.Parse(await SendAsync(method, parameters, token));
        return method == "GET" ? answer
            : answer.TryGetProperty("result", out JsonElement result) ? result
            : throw new InvalidOperationException($"{method} has failed: {answer}");
    }

    /// <summary>A node optimises the code that all requests share only after some thousand calls.</summary>
    internal async Task WarmUpAsync(int calls, CancellationToken token)
    {
        for (int i = 0; i < calls; i++)
        {
            _ = await SendAsync("eth_blockNumber", "[]", token);
        }
    }

    /// <summary>Repeats a request for about a time, after one run that must succeed.</summary>
    /// <returns>The median, in milliseconds.</returns>
    /// <exception cref="InvalidOperationException">The answer is an error.</exception>
    internal async Task<double> TimeAsync(Request request, string input, TimeSpan budget, CancellationToken token)
    {
        long first = Stopwatch.GetTimestamp();
        _ = await AskAsync(request.Name, Fill(request, input), token);
        if (Stopwatch.GetElapsedTime(first) is { TotalSeconds: > 2 } slow)
        {
            return slow.TotalMilliseconds;
        }

        List<double> times = [];
        while (times.Count < LeastRuns || (times.Count < MostRuns && times.Sum() < budget.TotalMilliseconds))
        {
            (string text, long begin) = (Fill(request, input), Stopwatch.GetTimestamp());
            _ = await SendAsync(request.Name, text, token);
            times.Add(Stopwatch.GetElapsedTime(begin).TotalMilliseconds);
        }

        return BenchRun.Median([.. times]);
    }

    private async Task<byte[]> SendAsync(string method, string text, CancellationToken token)
    {
        string call = $$"""{"jsonrpc":"2.0","id":1,"method":"{{method}}","params":{{text}}}""";
        using StringContent body = new(call, Encoding.UTF8, "application/json");
        using HttpResponseMessage answer = method == "GET"
            ? await _http.GetAsync(new Uri($"/api/v1/{text}", UriKind.Relative), token)
            : await _http.PostAsync(rpc, body, token);

        // A route answers 404 for what the chain does not have, such as a late publication.
        return answer.IsSuccessStatusCode || answer.StatusCode == HttpStatusCode.NotFound
            ? await answer.Content.ReadAsByteArrayAsync(token)
            : throw new InvalidOperationException(
                $"{method} {text} has failed: {await answer.Content.ReadAsStringAsync(token)}");
    }
}
