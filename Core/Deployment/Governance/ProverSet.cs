using System.Collections.Immutable;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;
using Cloud.Settlement.Withdrawals;

namespace Cloud.Settlement.Governance;

/// <summary>What an AttestedVerifier is deployed with.</summary>
/// <param name="Provers">Each can sign a proof, and veto one.</param>
/// <param name="Threshold">How many of them a proof needs.</param>
public sealed record ProverSet(ImmutableArray<Address> Provers, ulong Threshold)
{
    private const ulong EarlierVersion = 3;

    /// <summary>Calldata with which <see cref="TokenBridge.Deployer"/> creates the verifier.</summary>
    public Bytes Creation => CreationOf().Call.Data;

    /// <summary>Where <see cref="Creation"/> puts the verifier. No other code can be at this address.</summary>
    public Address Verifier => CreationOf().Address;

    /// <summary>Such as <c>2 of 0x…, 0x…, 0x…</c>.</summary>
    public override string ToString() => $"{Threshold} of {string.Join(", ", Provers)}";

    /// <summary>Reads a verifier's provers; null for a verifier of another kind, whatever its code answers.</summary>
    internal static async Task<ProverSet?> ReadAsync(PinnedViews views, Address verifier)
    {
        Bytes list = await views.TryCallAsync(Query("allProvers")).ConfigureAwait(false);
        Bytes threshold = await views.TryCallAsync(Query("threshold")).ConfigureAwait(false);
        return new AbiReader(list.Span).Addresses() is { IsEmpty: false } provers
            && new AbiReader(threshold.Span).UInt64() is var needed and > 0 && needed <= (ulong)provers.Length
                ? new ProverSet(provers, needed)
                : null;

        L1Call Query(string function) => new(verifier, ContractArtifact.AttestedVerifier.Selector(function));
    }

    /// <summary>Whether an address is that of these provers' verifier, by this release or by an earlier one.</summary>
    internal bool IsAt(Address verifier) => verifier == Verifier || verifier == CreationOf(EarlierVersion).Address;

    internal FixedCreation CreationOf(ulong version = RollupCalls.Version) => new("the new verifier", CodeOf(version));

    /// <summary>The verifier's creation code with its arguments.</summary>
    internal Bytes CodeOf(ulong version)
    {
        AbiTuple provers = Provers.Aggregate(new AbiTuple(), static (list, prover) => list.Add(prover));
        byte[] arguments = new AbiTuple().AddArray(provers).Add(Threshold).Encode();
        Bytes code = ContractArtifact.Of(version, nameof(ContractArtifact.AttestedVerifier)).CreationCode;
        return (byte[])[.. code.Span, .. arguments];
    }
}
