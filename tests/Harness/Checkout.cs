namespace Cloud.Harness;

/// <summary>The repository in which the running program was built.</summary>
internal static class Checkout
{
    /// <summary>The folder with the solution.</summary>
    internal static string Root { get; } = Find();

    internal static string PathOf(string relative) => Path.GetFullPath(relative, Root);

    private static string Find()
    {
        string folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Cloud.sln")))
        {
            folder = Path.GetDirectoryName(folder)
                ?? throw new InvalidOperationException("Tests and drills must run inside the repository.");
        }

        return folder;
    }
}
