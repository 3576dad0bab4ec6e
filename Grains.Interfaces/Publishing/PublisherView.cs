using System.Collections.Immutable;

namespace Cloud.Grains.Interfaces.Publishing;

/// <summary>The publisher as the silo that runs it sees it.</summary>
/// <param name="Keys">Its keys whose balance has been read there.</param>
/// <param name="Ledger">Its state with the newest history, in its canonical encoding.</param>
[GenerateSerializer]
[Immutable]
[Alias("PublisherView")]
public sealed record PublisherView(
    [property: Id(0)] ImmutableArray<PublisherKeyView> Keys, [property: Id(1)] byte[] Ledger);
