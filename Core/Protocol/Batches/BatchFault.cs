namespace Cloud.Protocol.Batches;

/// <summary>Why a batch, a certificate, a list or a listed flashblock is refused. Grains send the numbers: new ones come last.</summary>
public enum BatchFault
{
    /// <summary>It is empty, larger than allowed, or holds what is no transaction of this chain.</summary>
    Malformed,

    /// <summary>It belongs to another rollup, or this one has no batches.</summary>
    OtherRollup,

    /// <summary>Its slot has no such round, or its expiry is no whole number of rounds away.</summary>
    Misaligned,

    /// <summary>Its expiry has passed.</summary>
    Expired,

    /// <summary>Its round has not begun, or it would live longer than allowed.</summary>
    TooFarAhead,

    /// <summary>Its producer is no member in its slot.</summary>
    ProducerNotInCommittee,

    /// <summary>The signature is not its producer's.</summary>
    ProducerSignatureInvalid,

    /// <summary>The transactions that came are not those that the header names.</summary>
    ReferenceMismatch,

    /// <summary>Its producer has another batch in the round, or the member has signed a later one.</summary>
    Conflicting,

    /// <summary>Too many bytes of its producer's wait already.</summary>
    ProducerBudgetExceeded,

    /// <summary>Its transactions are not here, and could not be fetched.</summary>
    NotAvailable,

    /// <summary>The member cannot answer now: it does not know the committee, or its disk, ledger or key fails.</summary>
    NotReady,

    /// <summary>The bitmap ends with a byte without a signer.</summary>
    CertificateBitmapNotMinimal,

    /// <summary>The bitmap names a member that the committee does not have.</summary>
    CertificateSignerUnknown,

    /// <summary>Fewer signed than a quorum.</summary>
    CertificateUnderweight,

    /// <summary>The signatures cannot be read, or are not the signers'.</summary>
    CertificateSignatureInvalid,

    /// <summary>A flashblock is sent as a list, and names no batch.</summary>
    ListEmpty,

    /// <summary>It names more batches, transactions or bytes than a flashblock may have.</summary>
    ListTooLarge,

    /// <summary>It names a batch or a transaction twice, or a batch that an earlier list has.</summary>
    ListRepeats,

    /// <summary>It names a batch that had expired at its time.</summary>
    ListHasExpired,

    /// <summary>The gas or the count that its header declares is not that of its transactions.</summary>
    Misdeclared,

    /// <summary>A list is signed by a member that does not propose its slot.</summary>
    NotTheProposer,

    /// <summary>The sender of one of its transactions cannot pay for it, in the member's newest state.</summary>
    Unfunded,
}
