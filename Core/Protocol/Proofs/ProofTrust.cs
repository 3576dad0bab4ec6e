using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Messages;

namespace Cloud.Protocol.Proofs;

/// <summary>What a verifier takes for granted. Without a committee or L1, no status is valid.</summary>
public sealed record ProofTrust
{
    /// <summary>The rollup that the proof must be of.</summary>
    public SigningContext? Context { get; init; }

    /// <summary><see cref="Committees.Committee.Commitment"/> of the epoch's committee.</summary>
    public Hash256? CommitteeCommitment { get; init; }

    /// <summary>Slots of an epoch, with which the slot must be of the committee's epoch.</summary>
    public int? SlotsPerEpoch { get; init; }

    /// <summary>How many of checkpointed, proven and finalized L1 shows of the proof's checkpoint, 0 to 3.</summary>
    public int? StatusesOnL1 { get; init; }

    /// <summary>What recovers signers; null for the native library.</summary>
    public ISignatureScheme? Signatures { get; init; }

    /// <summary>Takes nothing for granted.</summary>
    public static ProofTrust None { get; } = new();
}
