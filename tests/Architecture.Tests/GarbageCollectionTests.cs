using System.Text.RegularExpressions;

namespace Cloud.Architecture.Tests;

/// <summary>A rollup can run in a user's test process, whose garbage collector is not ours to drive.</summary>
public sealed partial class GarbageCollectionTests
{
    [Fact]
    public void Only_runtime_tuning_forces_a_collection() =>
        Assert.Equal(["Silo/Runtime/ProcessHeap.cs"], SourcesWith(Forcing()));

    [Fact]
    public void Only_the_entry_point_of_the_node_starts_runtime_tuning() =>
        Assert.Equal(["Host/Program.cs"], SourcesWith(Starting()));

    private static string[] SourcesWith(Regex pattern) =>
    [
        .. Repository.ProductProjects.Keys.SelectMany(Repository.SourceFiles)
            .Where(source => pattern.IsMatch(File.ReadAllText(source)))
            .Select(Repository.Relative),
    ];

    [GeneratedRegex(@"\bGC\.(Collect|GetTotalMemory|TryStartNoGCRegion)\(|\bGCSettings\.\w+ = ")]
    private static partial Regex Forcing();

    [GeneratedRegex(@"RuntimeTuning\.Start\(")]
    private static partial Regex Starting();
}
