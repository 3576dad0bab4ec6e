using Cloud.L1.Blobs;
using Cloud.L1.Contracts;
using Cloud.Protocol.Messages;
using Cloud.Settlement.L1Events;

namespace Cloud.Settlement.Watching;

/// <summary>What L1 and blobs tell of a posted checkpoint.</summary>
public abstract record CheckpointReading
{
    private CheckpointReading()
    {
    }

    /// <summary>A quorum has signed it, and its data is understood and fits its header.</summary>
    /// <param name="Data">The data.</param>
    public sealed record Readable(CheckpointData Data) : CheckpointReading
    {
        /// <summary>The quorum's attestations from the first blob.</summary>
        public BlobAttestations? Attestations { get; init; }

        /// <summary>The L1 block of the mend that has its data; null if its own blobs have.</summary>
        internal ulong? MendedIn { get; init; }
    }

    /// <summary>Its committee has attested it; its chunks were not asked for.</summary>
    /// <param name="Header">What was posted.</param>
    public sealed record Attested(CheckpointHeader Header) : CheckpointReading
    {
        /// <summary>Whether the attestations are those of a prefix.</summary>
        public bool IsPrefix { get; init; }
    }

    /// <summary>Its attestations are bad: anyone may remove it with the accusation.</summary>
    /// <param name="Fault">What is wrong with them.</param>
    /// <param name="Accusation">What shows it to the contract.</param>
    /// <param name="Header">Its header from the calldata; null where it is not found there.</param>
    public sealed record Invalid(AttestationFault Fault, Accusation Accusation, CheckpointHeader? Header) : CheckpointReading
    {
        /// <summary>The same as a verdict.</summary>
        public AttestationVerdict Verdict => Fault is AttestationFault.TooFew ? AttestationVerdict.Insufficient : AttestationVerdict.Incorrect;
    }

    /// <summary>A quorum has signed it, but neither its blobs nor any mend so far hold its data.</summary>
    /// <param name="Reason">What is wrong with the data.</param>
    /// <param name="Header">Its header from the calldata; null where it is not found there.</param>
    public sealed record Unreadable(BlobRefusal Reason, CheckpointHeader? Header) : CheckpointReading;

    /// <summary>Not known at present: L1 or the blobs did not answer.</summary>
    /// <param name="Message">Why, and what to do.</param>
    public sealed record Unavailable(string Message) : CheckpointReading;
}
