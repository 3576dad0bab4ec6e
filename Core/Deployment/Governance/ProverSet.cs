using System.Collections.Immutable;
using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;

namespace Cloud.Deployment.Governance;

/// <summary>What an AttestedVerifier is deployed with.</summary>
/// <param name="Provers">Each can sign a proof, and veto one.</param>
/// <param name="Threshold">How many of them a proof needs, of both groups together.</param>
public sealed record ProverSet(ImmutableArray<Address> Provers, ulong Threshold)
{
    /// <summary>How many provers at the end of the list run the second implementation; 0 for none.</summary>
    public int SecondCount { get; init; }

    /// <summary>How many of those a proof needs.</summary>
    public int SecondThreshold { get; init; }

    /// <summary>The provers that run this implementation.</summary>
    public ImmutableArray<Address> First => Provers[..^SecondCount];

    /// <summary>The provers that run the second one.</summary>
    public ImmutableArray<Address> Second => Provers[^SecondCount..];

    /// <summary>Where <see cref="TokenBridge.Deployer"/> puts the verifier. No other code can be there.</summary>
    public Address Verifier => CreationOf().Address;

    internal long FirstThreshold => (long)Threshold - SecondThreshold;

    /// <summary>Such as <c>2 of 0x…, 0x…, 0x…</c>.</summary>
    public override string ToString() => $"{FirstThreshold} of {string.Join(", ", First)}" + (SecondCount == 0
        ? ""
        : $", and on the second implementation {SecondThreshold} of {string.Join(", ", Second)}");

    /// <summary>Joins two groups, of which the second may be empty. A threshold of null is more than half.</summary>
    internal static ProverSet Of(
        ImmutableArray<Address> first, int? threshold, ImmutableArray<Address> second, int? secondThreshold)
    {
        int ofSecond = secondThreshold ?? (second.IsEmpty ? 0 : (second.Length / 2) + 1);
        return new([.. first, .. second], (ulong)((long)(threshold ?? ((first.Length / 2) + 1)) + ofSecond))
        {
            SecondCount = second.Length,
            SecondThreshold = ofSecond,
        };
    }

    /// <summary>What the verifier would refuse about the second group; null for nothing.</summary>
    internal string? CheckSecond() =>
        SecondThreshold > SecondCount || SecondThreshold < Math.Min(SecondCount, 1)
            ? $"the second threshold is {SecondThreshold}, and the number of second provers is {SecondCount}"
            : null;

    /// <summary>Whether the provers at some places make a proof.</summary>
    internal bool IsEnough(IReadOnlyCollection<int> places) =>
        places.Count(IsSecond) is var second && second >= SecondThreshold && places.Count - second >= FirstThreshold;

    /// <summary>Whether no proof can do without the provers at some places.</summary>
    internal bool IsBlocking(IEnumerable<int> places) =>
        !IsEnough([.. Enumerable.Range(0, Provers.Length).Except(places)]);

    internal bool IsSecond(int place) => place >= Provers.Length - SecondCount;

    /// <summary>Reads a verifier's provers; null for a verifier of another kind, whatever its code answers.</summary>
    internal static async Task<ProverSet?> ReadAsync(PinnedViews views, Address verifier)
    {
        ImmutableArray<Address>? list =
            await views.TryReadAsync(verifier, AttestedVerifierAbi.AllProvers).ConfigureAwait(false);
        ulong needed = await NumberAsync(AttestedVerifierAbi.Threshold).ConfigureAwait(false);

        // A verifier of an earlier release has no groups.
        ulong second = await NumberAsync(AttestedVerifierAbi.SecondCount).ConfigureAwait(false);
        ulong ofSecond = second == 0 ? 0 : await NumberAsync(AttestedVerifierAbi.SecondThreshold).ConfigureAwait(false);
        return list is { IsEmpty: false } provers
            && needed > ofSecond && needed <= (ulong)provers.Length && second < (ulong)provers.Length
                ? new ProverSet(provers, needed) { SecondCount = (int)second, SecondThreshold = (int)ofSecond }
                : null;

        async Task<ulong> NumberAsync(ContractView<ulong> view) =>
            await views.TryReadAsync(verifier, view).ConfigureAwait(false) ?? 0;
    }

    /// <summary>Whether an address is that of these provers' verifier, by this release or by an earlier one.</summary>
    internal bool IsAt(Address verifier) => ContractVersions.All.Any(one => CreationOf(one).Address == verifier);

    internal FixedCreation CreationOf(IRollupContract? contract = null) =>
        new("the new verifier", CodeOf(contract ?? ContractVersions.Newest));

    /// <summary>The verifier's creation code with its arguments.</summary>
    internal Bytes CodeOf(IRollupContract contract)
    {
        AbiTuple provers = Provers.Aggregate(new AbiTuple(), static (list, prover) => list.Add(prover));
        AbiTuple arguments = contract.EncodeVerifier(provers, Threshold, (ulong)SecondCount, (ulong)SecondThreshold);
        Bytes code = contract.Artifact(nameof(ContractArtifact.AttestedVerifier)).CreationCode;
        return (byte[])[.. code.Span, .. arguments.Encode()];
    }
}
