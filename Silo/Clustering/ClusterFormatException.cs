namespace Cloud.Silo.Clustering;

/// <summary>A process has met a cluster whose format it cannot use.</summary>
/// <param name="what">What is wrong, a sentence.</param>
/// <param name="remedy">What to do, a sentence.</param>
internal sealed class ClusterFormatException(string what, string remedy) : Exception(what)
{
    internal string Remedy => remedy;
}
