namespace Cloud.Fleet;

/// <summary>The body of a request to follow or join another operator's rollup.</summary>
internal sealed record GuestRequest : CustomerRequest
{
    /// <summary>Gateways of the rollup.</summary>
    public IReadOnlyList<string?>? Peers { get; init; }

    /// <summary>Its contract. Without it the peers would choose who gets the stake.</summary>
    public string? Rollup { get; init; }

    public string? LongestRest { get; init; }

    public string? Withdrawer { get; init; }

    public string? FeeRecipient { get; init; }
}
