using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Provisioning;

/// <summary>Fits a plan to a deployment that has begun.</summary>
internal static class ResumedPlans
{
    /// <summary>The plan with the contract version, and so the defaults, that a folder's deployment has.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="dataFolder">A data folder, which need not exist.</param>
    /// <returns>The same plan where the folder has no unfinished deployment.</returns>
    /// <exception cref="Storage.StorageException">The record of the deployment cannot be read.</exception>
    public static RollupPlan Resuming(this RollupPlan plan, string dataFolder) =>
        DeploymentRecord.Load(dataFolder) switch
        {
            null => plan,

            // The release that added this predeploy began to weigh prover gas too.
            { HasAccount7702: false } record => plan.Unweighed() with { Version = record.Version },
            var record => plan with { Version = record.Version },
        };
}
