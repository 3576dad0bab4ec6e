using Cloud.Deployment.Folders;

namespace Cloud.Settlement.Joining;

/// <summary>The outcome of fetching a rollup's files from peers or from L1.</summary>
public abstract record Adoption
{
    private Adoption()
    {
    }

    /// <summary>L1 confirms the files.</summary>
    /// <param name="Deployment">The rollup, to be saved in a data folder.</param>
    public sealed record Adopted(RollupDeployment Deployment) : Adoption
    {
        /// <summary>What the user still has to check; null where L1 confirms the whole genesis file.</summary>
        public string? Caveat { get; init; }
    }

    /// <summary>There are no files that can be used.</summary>
    /// <param name="What">The cause.</param>
    /// <param name="Remedy">What to do.</param>
    public sealed record Refused(string What, string Remedy) : Adoption;
}
