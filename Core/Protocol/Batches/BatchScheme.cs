namespace Cloud.Protocol.Batches;

/// <summary>How a batch's certificate holds its signatures. The numbers stand in encodings.</summary>
public enum BatchScheme
{
    /// <summary>One of secp256k1 for each signer: 65 bytes each, and the cheapest to make.</summary>
    Ecdsa = 1,

    /// <summary>One aggregate of BLS12-381: 96 bytes however many signed.</summary>
    Bls = 2,
}
