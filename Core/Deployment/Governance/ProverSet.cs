using System.Collections.Immutable;
using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.Withdrawals;

namespace Cloud.Settlement.Governance;

/// <summary>What an AttestedVerifier is deployed with.</summary>
/// <param name="Provers">Each can sign a proof, and veto one.</param>
/// <param name="Threshold">How many of them a proof needs.</param>
public sealed record ProverSet(ImmutableArray<Address> Provers, ulong Threshold)
{
    /// <summary>Calldata with which <see cref="TokenBridge.Deployer"/> creates the verifier.</summary>
    public Bytes Creation => (byte[])[.. new byte[Hash256.Length], .. Code];

    /// <summary>Where <see cref="Creation"/> puts the verifier. No other code can be at this address.</summary>
    public Address Verifier
    {
        get
        {
            byte[] saltAndCode = new AbiTuple().Add(Hash256.Zero).Add(Keccak256.Hash(Code)).Encode();
            byte[] hash = Keccak256.Hash([0xff, .. TokenBridge.Deployer.ToArray(), .. saltAndCode]).ToArray();
            return new Address(hash.AsSpan(Hash256.Length - Address.Length));
        }
    }

    private byte[] Code
    {
        get
        {
            AbiTuple provers = Provers.Aggregate(new AbiTuple(), static (list, prover) => list.Add(prover));
            byte[] arguments = new AbiTuple().AddArray(provers).Add(Threshold).Encode();
            return [.. ContractArtifact.AttestedVerifier.CreationCode.Span, .. arguments];
        }
    }

    /// <summary>Such as <c>2 of 0x…, 0x…, 0x…</c>.</summary>
    public override string ToString() => $"{Threshold} of {string.Join(", ", Provers)}";
}
