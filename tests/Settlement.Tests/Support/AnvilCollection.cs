namespace Cloud.Settlement.Tests.Support;

/// <summary>Test classes that run one after the other. The tests of a class share an anvil.</summary>
/// <remarks>Anvil hashes its whole state for each block, so one anvil for all classes gets slower with each.</remarks>
[CollectionDefinition(Name)]
public sealed class AnvilCollection : IClassFixture<Anvil>
{
    public const string Name = "anvil";
}
