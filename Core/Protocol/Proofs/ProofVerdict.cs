using System.Collections.Immutable;
using Cloud.Ethereum.Blocks;

namespace Cloud.Protocol.Proofs;

/// <summary>What checking a proof gave.</summary>
/// <param name="Rungs">One for each rung, in order.</param>
/// <param name="Committee">Commitment of the committee that the proof names; null for none.</param>
public sealed record ProofVerdict(ImmutableArray<RungVerdict> Rungs, Hash256? Committee)
{
    /// <summary>Whether there is a rung, and none has a fault.</summary>
    public bool IsSound => !Rungs.IsEmpty && Rungs.All(static rung => rung.IsSound);

    /// <summary>Whether it is sound, and proves a status.</summary>
    public bool IsValid => IsSound && Proven is not null;

    /// <summary>The highest valid status below every fault; null for none.</summary>
    public string? Proven =>
        Rungs.TakeWhile(static rung => rung.IsSound).LastOrDefault(static rung => rung.IsValid)?.Status;

    /// <summary>Who signed the transaction; null unless the proof is valid and has the transaction's bytes.</summary>
    public Address? Sender { get; init; }

    /// <summary>Its receiver, value and calldata; null as for the sender.</summary>
    public Transaction? Transaction { get; init; }

    /// <summary>The transaction's receipt; null unless the proof is valid and has it.</summary>
    public Receipt? Receipt { get; init; }

    /// <summary>Whether the transaction or its user operation ran to the end; null without a receipt.</summary>
    public bool? Succeeded => Receipt is null ? null : UserOperations.HaveSucceeded(Receipt, Transaction);
}
