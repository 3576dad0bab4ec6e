using System.Collections.Immutable;

namespace Cloud.Settlement.Publishing;

/// <summary>Whether a checkpoint could be packed for L1.</summary>
public abstract record PackingOutcome
{
    private PackingOutcome()
    {
    }

    /// <summary>All is there but the signature of header and blobs.</summary>
    /// <param name="Request">The publication, with an empty signature.</param>
    /// <param name="VersionedHashes">What L1 calls the blobs.</param>
    public sealed record Packed(PublicationRequest Request, ImmutableArray<Hash256> VersionedHashes) : PackingOutcome
    {
        /// <summary>False if storing the blobs has failed. They can be published, but not voted for.</summary>
        public bool IsKept { get; init; } = true;
    }

    /// <summary>L1 as it is seen here does not have yet what the checkpoint builds on; asking again can help.</summary>
    /// <param name="Reason">What is missing.</param>
    public sealed record Early(string Reason) : PackingOutcome;

    /// <summary>There is nothing that L1 would take.</summary>
    /// <param name="Reason">What is wrong with it.</param>
    public sealed record Refused(string Reason) : PackingOutcome;
}
