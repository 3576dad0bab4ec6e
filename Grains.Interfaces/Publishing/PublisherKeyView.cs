namespace Cloud.Grains.Interfaces.Publishing;

/// <summary>A key that pays for checkpoints.</summary>
/// <param name="Address">Its address.</param>
/// <param name="BalanceWei">Its balance on L1, in decimal.</param>
/// <param name="InFlight">Transactions that wait to be mined.</param>
/// <param name="Runway">Checkpoints that the balance pays for at present prices.</param>
[GenerateSerializer]
[Immutable]
[Alias("PublisherKeyView")]
public sealed record PublisherKeyView(
    [property: Id(0)] Address Address,
    [property: Id(1)] string BalanceWei,
    [property: Id(2)] int InFlight,
    [property: Id(3)] ulong Runway);
