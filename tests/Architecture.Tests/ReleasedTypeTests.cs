namespace Cloud.Architecture.Tests;

public sealed class ReleasedTypeTests
{
    /// <summary>The types that the user docs name, and those of the members that they name.</summary>
    internal static readonly string[] Released =
    [
        "Cloud.Client.PreconfClient",
        "Cloud.Client.PreconfException",
        "Cloud.Client.PreconfExtensions",
        "Cloud.Client.PreconfOptions",
        "Cloud.Client.PreconfStatus",
        "Cloud.Client.VerifiedReceipt",
        "Cloud.Client.WaitOptions",
        "Cloud.Execution.Ordering.BuilderCandidate",
        "Cloud.Execution.Ordering.IBuilderPolicy",
        "Cloud.Protocol.Primitives.Address",
        "Cloud.Protocol.Primitives.Hash256",
        "Cloud.Protocol.Transactions.Transaction",
        "Cloud.Replica.Statuses.TransactionStatus",
        "Cloud.Silo.Rollups.RollupPlan",
        "Cloud.Testing.Clusters.SiloCluster",
        "Cloud.Testing.Clusters.TestSilo",
        "Cloud.Testing.Dev.DevChain",
        "Cloud.Testing.Dev.DevStatus",
        "Cloud.Testing.L1.L1FaultProxy",
        "Cloud.Testing.L1.L1Habits",
        "Cloud.Testing.L1.LocalL1",
        "Cloud.Testing.NethereumExtensions",
        "Cloud.Testing.PreconfCloud",
        "Cloud.Testing.PreconfCloudOptions",
        "Cloud.Testing.PreconfFixture",
        "Cloud.Testing.TestAccount",
    ];

    [Fact]
    public void Each_released_type_is_public_under_its_name() => Assert.Empty(Released.Except(
        Repository.ProductProjects.Keys.SelectMany(SourceFile.Of).SelectMany(static source => source.PublicTypes)));
}
