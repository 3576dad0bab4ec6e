using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Harness;
using Microsoft.AspNetCore.Routing;

namespace Cloud.Gateway.Tests.Keys;

/// <summary>A table of docs/reference/routes.md: who may call each route, written as <c>GET /path</c>.</summary>
internal static partial class AccessTable
{
    /// <summary>Reads the table under a heading.</summary>
    public static Dictionary<string, string[]> Read(string heading)
    {
        string page = File.ReadAllText(Path.Combine(Checkout.Root, "docs", "reference", "routes.md"));
        return (
            from line in page.Split($"\n## {heading}\n")[1].Split("\n## ")[0].Split('\n')
            where line.StartsWith("| `", StringComparison.Ordinal)
            let cells = line.Split('|', StringSplitOptions.TrimEntries)
            from route in Words(cells[1])
            select (route, Words(cells[2]))).ToDictionary();
    }

    /// <summary>The routes that a host has mapped.</summary>
    public static string[] RoutesOf(EndpointDataSource source) =>
    [
        .. from endpoint in source.Endpoints.OfType<RouteEndpoint>()
           let path = $"/{endpoint.RoutePattern.RawText!.Trim('/')}"
           where !path.Contains('*', StringComparison.Ordinal)
           from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["GET"]
           orderby path, method
           select $"{method} {path}",
    ];

    /// <summary>The routes of an OpenAPI document.</summary>
    public static IEnumerable<string> RoutesOf(string openApi) =>
        from path in JsonElement.Parse(openApi).GetProperty("paths").EnumerateObject()
        from method in path.Value.EnumerateObject()
        where method.Name != "parameters"
        select $"{method.Name.ToUpperInvariant()} {path.Name}";

    /// <summary>Calls a route with parameters and a body that name nothing, so that it changes nothing.</summary>
    /// <returns>Whether the key got past the check of its rights.</returns>
    public static async Task<bool> IsLetInAsync(HttpClient http, string route, string? key, CancellationToken token)
    {
        string[] parts = route.Split(' ');
        string path = Parameter().Replace(parts[1].Replace("{key}", key ?? "none", StringComparison.Ordinal), "none");
        using HttpRequestMessage request = new(new HttpMethod(parts[0]), path);
        request.Headers.Authorization = key is null ? null : new("Bearer", key);
        request.Content = parts[0] is "GET" ? null : new StringContent(
            """{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}""", Encoding.UTF8, "application/json");
        if (parts[0] is "GET" && Socket().IsMatch(path))
        {
            request.Headers.Add("Connection", "Upgrade");
            request.Headers.Add("Upgrade", "websocket");
            request.Headers.Add("Sec-WebSocket-Version", "13");
            request.Headers.Add("Sec-WebSocket-Key", Convert.ToBase64String(new byte[16]));
        }

        using HttpResponseMessage response =
            await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, token);
        Assert.NotEqual(HttpStatusCode.InternalServerError, response.StatusCode);
        Assert.NotEqual(HttpStatusCode.TooManyRequests, response.StatusCode);
        return response.StatusCode is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
            && (parts[0] is "GET"
                || !(await response.Content.ReadAsStringAsync(token)).Contains("the scope", StringComparison.Ordinal));
    }

    private static string[] Words(string cell) => [.. cell.Split(", ").Select(word => word.Trim('`'))];

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Parameter();

    [GeneratedRegex("^/(rpc|ws|flashblocks)|/ws$")]
    private static partial Regex Socket();
}
