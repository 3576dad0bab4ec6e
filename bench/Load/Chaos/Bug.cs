using System.Text.Json;
using Cloud.Harness;

namespace Cloud.Load.Chaos;

/// <summary>An entry of tests/bugs/bugs.json.</summary>
/// <param name="Name">Its name for <c>--plant</c>.</param>
/// <param name="File">The source that gets it.</param>
/// <param name="Trigger">Creation code that meets it; null for a deposit.</param>
/// <param name="Field">A part of the name of the first field that differs.</param>
/// <param name="NamesTransaction">False for a bug in each block's header.</param>
internal sealed record Bug(string Name, string File, string? Trigger, string Field, bool NamesTransaction)
{
    internal bool IsInNode => File.EndsWith(".cs", StringComparison.Ordinal);

    internal static Bug[] ReadAll() => JsonSerializer.Deserialize<Bug[]>(
        System.IO.File.ReadAllText(Checkout.PathOf("tests/bugs/bugs.json")), JsonSerializerOptions.Web)!;
}
