using Cloud.Protocol.Locks;

namespace Cloud.Grains.Interfaces.Validators;

/// <summary>The answer of <see cref="IValidatorGrain.Enter"/>, which always refuses.</summary>
/// <param name="UnlockedFrom">See <see cref="SignedEntry.UnlockedFrom"/>.</param>
/// <param name="Signature">65 bytes r || s || v; empty where there is none.</param>
/// <param name="Reason">Why there is none; empty otherwise.</param>
[GenerateSerializer]
[Immutable]
[Alias("EntryReply")]
public sealed record EntryReply([property: Id(0)] ulong UnlockedFrom, [property: Id(1)] byte[] Signature, [property: Id(2)] string Reason)
{
    /// <summary>Always false.</summary>
    [Id(3)]
    public bool IsUnsigned { get; init; }
}
