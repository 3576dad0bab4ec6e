using System.Collections.Immutable;

namespace Cloud.Grains.Interfaces.Validators;

/// <summary>A change to a hosted validator that a gateway has authorised. No record, whose text would leak.</summary>
[GenerateSerializer]
[Immutable]
[Alias("StakingOrder")]
public sealed class StakingOrder
{
    /// <summary>What to do.</summary>
    [Id(0)]
    public StakingAction Action { get; init; }

    /// <summary>Id of the API key that is charged.</summary>
    [Id(1)]
    public string Owner { get; init; } = "";

    /// <summary>The validator, unless it is new.</summary>
    [Id(2)]
    public Address Validator { get; init; }

    /// <summary>Most wei that the owner's validators may cost, in decimal; null for no limit.</summary>
    [Id(3)]
    public string? LimitWei { get; init; }

    /// <summary>The API keys above the owner, with their limits.</summary>
    [Id(4)]
    public ImmutableArray<(string Id, string LimitWei)> Sponsors { get; init; } = [];

    /// <summary>The keystore of a new validator; null for a new key.</summary>
    [Id(5)]
    public string? Keystore { get; init; }

    /// <summary>Opens the keystore.</summary>
    [Id(6)]
    public string? Password { get; init; }

    /// <summary>The withdrawer of a new validator; null for the payer.</summary>
    [Id(7)]
    public Address? Withdrawer { get; init; }

    /// <summary>The order is rejected if it has not had its turn by then; null for no limit.</summary>
    [Id(8)]
    public DateTimeOffset? Deadline { get; init; }

    /// <summary>The private key of a new validator without a keystore; empty for a random one.</summary>
    [Id(9)]
    public ImmutableArray<byte> NewKey { get; init; } = [];
}
