namespace Cloud.Host.Tests.Repair;

/// <summary>The tests that share one <see cref="StoppedChain"/>, which takes most of a minute to make.</summary>
[CollectionDefinition(nameof(StoppedChain))]
public sealed class StoppedChainCollection : ICollectionFixture<StoppedChain>;
