using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Tests.Support;
using Cloud.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests;

public sealed class BenchmarkListTests
{
    [Fact]
    public async Task The_benchmark_of_the_interfaces_names_every_method_and_every_route_that_is_no_stream()
    {
        await using TestChain chain = await TestChain.StartAsync();
        string list = await File.ReadAllTextAsync(
            Path.Combine(Checkout.Root, "bench/Bench/Interfaces/requests.txt"), TestContext.Current.CancellationToken);
        Assert.All(
            chain.Services.GetRequiredService<RpcMethodTable>().Names,
            method => Assert.Contains($"\n{method} ", list, StringComparison.Ordinal));

        JsonElement routes = (await chain.Http.GetFromJsonAsync<JsonElement>(
            "/api/v1/openapi.json", TestContext.Current.CancellationToken)).GetProperty("paths");
        Assert.All(
            routes.EnumerateObject().Select(static route => route.Name["/api/v1/".Length..])
                .Where(static route => !route.StartsWith("events", StringComparison.Ordinal)),
            route => Assert.Matches($"\nGET {Regex.Replace(route, "{.*?}", "[^/\n]+")}[?\n]", list));
    }
}
