using System.Collections.Immutable;
using Cloud.Grains.Interfaces.Feed;
using Cloud.Protocol.Messages;

namespace Cloud.Grains.Interfaces.Slots;

/// <summary>What a slot has.</summary>
/// <param name="Slot">The slot.</param>
/// <param name="Proposer">Who may propose; null while the committee is not known.</param>
/// <param name="Chunks">Chunks that were announced, by index; of an equivocating proposer also two of one index.</param>
/// <param name="Certificates">Certificates of chunks.</param>
/// <param name="Proposal">The closed slot's checkpoint, without a signature; null while it is not known.</param>
/// <param name="Certificate">The certificate of its sign-offs.</param>
/// <param name="Signers">How many have signed off the checkpoint.</param>
/// <param name="Missing">Who has not.</param>
[GenerateSerializer]
[Immutable]
[Alias("SlotView")]
public sealed record SlotView(
    [property: Id(0)] ulong Slot,
    [property: Id(1)] Address? Proposer,
    [property: Id(2)] ImmutableArray<ChunkNotice> Chunks,
    [property: Id(3)] ImmutableArray<ChunkCertificate> Certificates,
    [property: Id(4)] CheckpointProposal? Proposal,
    [property: Id(5)] CheckpointCertificate? Certificate,
    [property: Id(6)] int Signers,
    [property: Id(7)] ImmutableArray<Address> Missing)
{
    /// <summary>The lock on the checkpoint; null where there is none.</summary>
    [Id(8)]
    public LockCertificate? Lock { get; init; }

    /// <summary>The silos that take part.</summary>
    [Id(9)]
    public ImmutableArray<SiloPeer> Silos { get; init; } = [];

    /// <summary>The certificates of the slot's views that are stored, and the proposals without one.</summary>
    [Id(10)]
    public ImmutableArray<VotingMessage> Votes { get; init; } = [];
}
