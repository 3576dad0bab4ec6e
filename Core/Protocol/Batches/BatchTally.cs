using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Batches;

/// <summary>The members' signatures on one batch, until they are a certificate. Not safe for several threads.</summary>
public sealed class BatchTally(BatchHeader header, Committee committee, SigningDomains domains, BlsAggregation bls)
{
    private readonly SortedDictionary<int, (byte[] Signature, byte[] Share)> _signed = [];
    private readonly EcdsaAggregation _ecdsa = new(domains);
    private readonly Hash256 _digest = domains.Digest(header.Statement);

    /// <summary>How many members are counted.</summary>
    public int Signers => _signed.Count;

    /// <summary>Null until a quorum has signed.</summary>
    public BatchCertificate? Certificate { get; private set; }

    /// <summary>Counts a member, once, where the signature is its own.</summary>
    /// <param name="member">Who was asked.</param>
    /// <param name="signature">Of its own key.</param>
    /// <param name="share">Of its key for aggregates; empty for none.</param>
    public void Add(Address member, byte[] signature, byte[] share)
    {
        if (Certificate is null && committee.IndexOf(in member) is >= 0 and int position && _ecdsa.Verify(in _digest, [member], signature)
            && _signed.TryAdd(position, (signature, share)) && _signed.Count == committee.Quorum)
        {
            // Shares are checked together, at the price of one. A bad one among them costs nothing but the shorter form.
            BatchCertificate aggregate = Certify(BatchScheme.Bls, bls.Combine([.. _signed.Values.SelectMany(static signed => signed.Share)]));
            Certificate = !aggregate.Signatures.IsEmpty && aggregate.Check(domains, committee, bls) is null
                ? aggregate
                : Certify(BatchScheme.Ecdsa, _ecdsa.Combine([.. _signed.Values.SelectMany(static signed => signed.Signature)]));
        }
    }

    private BatchCertificate Certify(BatchScheme scheme, Bytes signatures)
    {
        byte[] bitmap = new byte[(_signed.Keys.Last() / 8) + 1];
        foreach (int position in _signed.Keys)
        {
            bitmap[position / 8] |= (byte)(1 << (position % 8));
        }

        return new BatchCertificate(domains.Context, header, scheme, bitmap, signatures);
    }
}
