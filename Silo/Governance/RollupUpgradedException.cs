namespace Cloud.Silo.Governance;

/// <summary>Stops a node whose rollup has new code. Nothing is damaged: the next start has the new rules.</summary>
/// <param name="news">What has changed.</param>
internal sealed class RollupUpgradedException(string news) : Exception($"{news}, so the node starts again");
