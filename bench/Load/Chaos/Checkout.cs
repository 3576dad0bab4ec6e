namespace Cloud.Load.Chaos;

/// <summary>The repository in which the drill was built.</summary>
internal static class Checkout
{
    /// <summary>The program is in artifacts/bin/Load/release.</summary>
    internal static string PathOf(string relative) =>
        Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "../../../..", relative));
}
