using System.Collections.Immutable;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Proofs;

namespace Cloud.Settlement.Slashing;

/// <summary>Whom L1 can slash for a second signed message of the same kind at the same slot and position.</summary>
/// <remarks>
/// Only signatures that the contract takes as evidence count. A second quorum need not share more members with the
/// first one than the committee's size forces.
/// </remarks>
public sealed class Liability
{
    private Liability(ulong slot) => Slot = slot;

    /// <summary>The producer, if it must have signed twice; else null.</summary>
    public Address? Producer { get; private init; }

    /// <summary>How many of the promise's signers must have signed twice, at least.</summary>
    public int Members { get; private init; }

    private ulong Slot { get; }

    private MessageKind ProducerMessage { get; init; }

    private ImmutableArray<Address> Signers { get; init; } = [];

    private MessageKind SignerMessage { get; init; }

    /// <summary>For a flashblock, also an attested one: the contract takes no attestations of flashblocks.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="producer">Who signed it.</param>
    /// <returns>The liability.</returns>
    public static Liability OfFlashblock(ulong slot, Address producer) =>
        new(slot) { Producer = producer, ProducerMessage = MessageKind.Flashblock };

    /// <summary>For a sealed chunk.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="producer">Who signed it.</param>
    /// <returns>The liability.</returns>
    public static Liability OfChunk(ulong slot, Address producer) =>
        new(slot) { Producer = producer, ProducerMessage = MessageKind.ChunkProposal };

    /// <summary>For a chunk with a certificate.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="producer">Who signed the chunk.</param>
    /// <param name="committee">The slot's committee.</param>
    /// <param name="signers">The certificate's <see cref="SignerSet.Bitmap"/>.</param>
    /// <returns>The liability.</returns>
    public static Liability OfCertificate(ulong slot, Address producer, Committee committee, Bytes signers) =>
        OfQuorum(slot, producer, MessageKind.ChunkAttestation, committee, signers);

    /// <summary>For a lock. Another checkpoint can leave a chunk out without a second signature of it.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="committee">The slot's committee.</param>
    /// <param name="signers">The lock's <see cref="SignerSet.Bitmap"/>.</param>
    /// <returns>The liability.</returns>
    public static Liability OfLock(ulong slot, Committee committee, Bytes signers) =>
        OfQuorum(slot, null, MessageKind.CheckpointAttestation, committee, signers);

    /// <summary>For a valid rung of a proof.</summary>
    /// <param name="rung">The rung.</param>
    /// <param name="committee">The proof's committee.</param>
    /// <returns>Null for a status that does not rest on signatures which can be contradicted.</returns>
    public static Liability? Of(ProofRung rung, Committee? committee) => (rung, committee) switch
    {
        (ProofRung.Preconfirmed { Flashblock.Payload: var shown }, _) => OfFlashblock(shown.Slot, shown.Producer),
        (ProofRung.Proposed { Chunk.Header: var chunk }, _) => OfChunk(chunk.Slot, chunk.Producer),
        (ProofRung.AttestedFlashblock { Certificate: var early }, _) => OfFlashblock(early.Slot, early.Producer),
        (ProofRung.Attested { Certificate: var quorum }, { } members) =>
            OfCertificate(quorum.Slot, quorum.Producer, members, quorum.Signers.Bitmap),
        (ProofRung.Locked { Certificate: var votes }, { } members) =>
            OfLock(votes.Checkpoint.Slot, members, votes.Signers.Bitmap),
        _ => null,
    };

    /// <summary>The least that L1 takes, if the contradiction comes from those who lose least.</summary>
    /// <param name="penalties">The contract's penalties.</param>
    /// <param name="stakeOf">A validator's stake in wei; null if it is not known.</param>
    /// <param name="hasPaid">Whether a validator has paid for a fault, which costs only once.</param>
    /// <returns>Wei; null if a stake is not known.</returns>
    public UInt256? Least(
        Penalties penalties, Func<Address, UInt256?> stakeOf, Func<Address, ContractFault, bool> hasPaid)
    {
        ArgumentNullException.ThrowIfNull(penalties);
        ArgumentNullException.ThrowIfNull(stakeOf);
        ArgumentNullException.ThrowIfNull(hasPaid);
        UInt256? own = Producer is { } producer ? Charge(producer, ProducerMessage, default) : UInt256.Zero;
        if (own is not { } first)
        {
            return null;
        }

        UInt256?[] charges =
            [.. Signers.Select(signer => Charge(signer, SignerMessage, signer == Producer ? first : default))];
        return charges.Contains(null)
            ? null
            : charges.Select(static charge => charge.GetValueOrDefault()).Order().Take(Members)
                .Aggregate(first, static (sum, charge) => sum + charge);

        UInt256? Charge(Address validator, MessageKind message, UInt256 taken) =>
            stakeOf(validator) is not { } stake ? null
            : hasPaid(validator, new ContractFault((byte)message, Slot)) ? UInt256.Zero
            : penalties.Of(penalties.Equivocation, stake, taken);
    }

    private static Liability OfQuorum(
        ulong slot, Address? producer, MessageKind message, Committee committee, Bytes bitmap)
    {
        ArgumentNullException.ThrowIfNull(committee);
        ImmutableArray<Address> signers =
            [.. committee.Members.Where((_, i) => i / 8 < bitmap.Length && (bitmap.Span[i / 8] & (1 << (i % 8))) != 0)];
        return new Liability(slot)
        {
            Producer = producer,
            ProducerMessage = MessageKind.ChunkProposal,
            Signers = signers,
            SignerMessage = message,
            Members = Math.Max(0, signers.Length + committee.Quorum - committee.Size),
        };
    }
}
