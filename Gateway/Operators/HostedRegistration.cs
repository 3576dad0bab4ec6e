using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Gateway.Operators;

/// <summary>A validator that somebody brings.</summary>
/// <param name="Owner">Id of the API key whose validator it is.</param>
/// <param name="Limit">Most that the owner's validators may cost altogether, in wei; null for no limit.</param>
/// <param name="Keystore">Keystore of version 3 with the key; null for a new one.</param>
/// <param name="Password">Opens the keystore.</param>
/// <param name="Withdrawer">Who may begin the exit and gets the stake back; null for who pays.</param>
public sealed record HostedRegistration(string Owner, UInt256? Limit, string? Keystore, string? Password, Address? Withdrawer)
{
    /// <summary>The keys above the owner with their limits in wei. The cost counts for each of them too.</summary>
    public ImmutableArray<(string Id, UInt256 Limit)> Sponsors { get; init; } = [];

    /// <summary>The private key to register where there is no keystore; null for a random one.</summary>
    public ReadOnlyMemory<byte>? NewKey { get; init; }
}
