using Cloud.Deployment.Folders;

namespace Cloud.Deployment.Provisioning;

/// <summary>What became of a deployment.</summary>
public abstract record ProvisioningOutcome
{
    private ProvisioningOutcome()
    {
    }

    /// <summary>The rollup stands on L1, with its validators.</summary>
    /// <param name="Deployment">What to remember of it.</param>
    public sealed record Deployed(RollupDeployment Deployment) : ProvisioningOutcome;

    /// <summary>It does not. A deployment into a data folder can be resumed.</summary>
    /// <param name="What">What failed.</param>
    /// <param name="Remedy">What to do.</param>
    public sealed record Failed(string What, string Remedy) : ProvisioningOutcome
    {
        /// <summary>Whether repeating it may cost ETH: a step reverted, or may be mined without a receipt.</summary>
        public bool IsCostlyToRepeat { get; init; }
    }
}
