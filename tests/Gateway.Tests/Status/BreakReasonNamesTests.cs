using System.Text.Json;
using Cloud.Harness;

namespace Cloud.Gateway.Tests.Status;

public sealed class BreakReasonNamesTests
{
    [Fact]
    public void The_manual_spells_every_reason_as_the_API_does()
    {
        JsonElement api = JsonElement.Parse(File.ReadAllText(Checkout.PathOf("Gateway/Status/status.openapi.json")));
        JsonElement codes = api.GetProperty("components").GetProperty("schemas").GetProperty("BreakReason")
            .GetProperty("properties").GetProperty("code").GetProperty("enum");
        IEnumerable<string> rows = File.ReadLines(Checkout.PathOf("docs/concepts/statuses.md"))
            .SkipWhile(static line => !line.EndsWith("| cause |", StringComparison.Ordinal))
            .TakeWhile(static line => line.Length > 0)
            .Skip(2);

        Assert.Equal(
            codes.EnumerateArray().Select(static code => code.GetString()).Order(),
            rows.Select(static row => row.Split('`')[1]).Order());
    }
}
