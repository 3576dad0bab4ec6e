namespace Cloud.Architecture.Tests;

public sealed class PublicTypeTests
{
    /// <summary>Users can depend on a public type, so a new one is internal unless it is listed.</summary>
    [Fact]
    public void The_public_types_are_those_of_the_list()
    {
        string[] listed = File.ReadAllLines(Path.Combine(Repository.FolderOf("Architecture.Tests"), "PublicTypes.txt"));
        string[] found =
            [.. Repository.ProductProjects.Keys.SelectMany(SourceFile.Of).SelectMany(source => source.PublicTypes)];
        Assert.Empty(found.Except(listed));
        Assert.Empty(listed.Except(found));
    }
}
