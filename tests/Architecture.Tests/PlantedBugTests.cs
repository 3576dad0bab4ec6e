using System.Text.Json.Nodes;

namespace Cloud.Architecture.Tests;

public sealed class PlantedBugTests
{
    [Theory]
    [InlineData("bugs.json")]
    [InlineData("stops.json")]
    public void Each_bug_for_the_node_finds_its_place_in_the_source(string list)
    {
        JsonArray bugs = JsonNode.Parse(File.ReadAllText(Path.Combine(Repository.Root, "tests/bugs", list)))!.AsArray();

        Assert.Empty(
            from bug in bugs
            let file = Path.Combine(Repository.Root, "Core", (string?)bug!["project"] ?? "Execution", $"{bug["file"]}")
            where Path.GetExtension(file) == ".cs" && File.ReadAllText(file).Split($"{bug["text"]}").Length != 2
            select $"{bug["name"]}");
    }
}
