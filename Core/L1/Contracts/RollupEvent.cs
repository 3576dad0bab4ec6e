using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;

namespace Cloud.L1.Contracts;

/// <summary>An event of the rollup contract.</summary>
public abstract record RollupEvent
{
    private static readonly Dictionary<Hash256, Func<ImmutableArray<Hash256>, Bytes, RollupEvent?>> Readers = new()
    {
        [RollupAbi.CheckpointProposedTopic] = static (topics, data) =>
            RollupAbi.CheckpointProposedEvent(topics, data) is var (number, payload, blobs, slot, deposits)
                ? new CheckpointProposed(number, new CheckpointRecord(payload, blobs, slot, deposits))
                : null,
        [RollupAbi.CheckpointInvalidatedTopic] = static (topics, data) =>
            RollupAbi.CheckpointInvalidatedEvent(topics, data) is var (number, payload, fault, proposer)
                ? new CheckpointInvalidated(number, payload, (byte)fault, proposer)
                : null,
        [RollupAbi.ChainPrunedTopic] = static (topics, data) =>
            RollupAbi.ChainPrunedEvent(topics, data) is var (proven, pending) ? new ChainPruned(proven, pending) : null,
        [RollupAbi.EpochProvenTopic] = static (topics, data) =>
            RollupAbi.EpochProvenEvent(topics, data) is var (first, last, payload)
                ? new EpochProven(first, last, payload)
                : null,
        [RollupAbi.CommitteeDrawnTopic] = static (topics, data) =>
            RollupAbi.CommitteeDrawnEvent(topics, data) is var (epoch, seed, commitment, members)
                ? new CommitteeDrawn(epoch, seed, commitment, members)
                : null,
        [RollupAbi.DepositQueuedTopic] = static (topics, data) =>
            RollupAbi.DepositQueuedEvent(topics, data) is { } queued
                ? new DepositQueued(
                    queued.Index, queued.Sender, queued.To, queued.Value, queued.GasLimit, queued.Data, queued.InHash)
                : null,
        [RollupAbi.ValidatorSlashedTopic] = static (topics, data) =>
            RollupAbi.ValidatorSlashedEvent(topics, data) is var (validator, reporter, amount, reward)
                ? new ValidatorSlashed(validator, reporter, amount, reward)
                : null,
        [RollupAbi.EquivocationProvenTopic] = static (topics, data) =>
            RollupAbi.EquivocationProvenEvent(topics, data) is var (validator, kind, slot, first, second)
                ? new EquivocationProven(validator, (byte)kind, slot, first, second)
                : null,
        [RollupAbi.CheckpointCalledTopic] = static (topics, data) =>
            RollupAbi.CheckpointCalledEvent(topics, data) is var (payload, slot, firstSlot, lastSlot)
                ? new CheckpointCalled(payload, slot, firstSlot, lastSlot)
                : null,
        [RollupAbi.WithholdingProvenTopic] = static (topics, data) =>
            RollupAbi.WithholdingProvenEvent(topics, data) is var (validator, payload, slot)
                ? new WithholdingProven(validator, payload, slot)
                : null,
        [RollupAbi.BlobsNamedTopic] = static (topics, data) =>
            RollupAbi.BlobsNamedEvent(topics, data) is var (blobs, hashes)
                ? new BlobsNamed(blobs, HashesIn(hashes))
                : null,
        [RollupAbi.CheckpointMendedTopic] = static (topics, data) =>
            RollupAbi.CheckpointMendedEvent(topics, data) is var (number, own, ahead)
                ? new CheckpointMended(number, HashesIn(own), HashesIn(ahead))
                : null,
    };

    private RollupEvent()
    {
    }

    /// <summary>A checkpoint was posted.</summary>
    /// <param name="Number">Its number.</param>
    /// <param name="Record">What the ring commits to.</param>
    public sealed record CheckpointProposed(ulong Number, CheckpointRecord Record) : RollupEvent;

    /// <summary>A checkpoint had bad attestations; it and all after it are gone.</summary>
    /// <param name="Number">Its number.</param>
    /// <param name="PayloadHash">Its hash.</param>
    /// <param name="Fault">0 malformed frame, 1 too few attestations, 2 a bad attestation.</param>
    /// <param name="Proposer">Who signed its publication.</param>
    public sealed record CheckpointInvalidated(ulong Number, Hash256 PayloadHash, byte Fault, Address Proposer) : RollupEvent
    {
        /// <summary>Whether the fault is <c>RolledBack</c> (contracts/src/Attestations.sol).</summary>
        internal bool IsRollBack => Fault == 5;
    }

    /// <summary>The unproven checkpoints are gone, since the window for their proof has passed.</summary>
    /// <param name="ProvenNumber">The checkpoint that is the tip now.</param>
    /// <param name="PendingNumber">The last one that is gone.</param>
    public sealed record ChainPruned(ulong ProvenNumber, ulong PendingNumber) : RollupEvent;

    /// <summary>Checkpoints are proven.</summary>
    /// <param name="From">Number of the first one.</param>
    /// <param name="To">Number of the last one.</param>
    /// <param name="PayloadHash">Hash of the last one.</param>
    public sealed record EpochProven(ulong From, ulong To, Hash256 PayloadHash) : RollupEvent;

    /// <summary>An epoch's committee was drawn.</summary>
    /// <param name="Epoch">The epoch.</param>
    /// <param name="Seed">Its seed.</param>
    /// <param name="Commitment">What the contract keeps.</param>
    /// <param name="Members">The members in the order drawn.</param>
    public sealed record CommitteeDrawn(ulong Epoch, Hash256 Seed, Hash256 Commitment, ImmutableArray<Address> Members) : RollupEvent;

    /// <summary>A message to L2 was queued.</summary>
    /// <param name="Index">Its place, from 1.</param>
    /// <param name="Sender">Who sends it on L2.</param>
    /// <param name="To">Whom it calls.</param>
    /// <param name="Value">Wei minted.</param>
    /// <param name="GasLimit">Its gas.</param>
    /// <param name="Data">Its calldata.</param>
    /// <param name="InHash">The inbox's hash with it.</param>
    public sealed record DepositQueued(ulong Index, Address Sender, Address To, UInt256 Value, ulong GasLimit, Bytes Data, Hash256 InHash) : RollupEvent;

    /// <summary>A validator lost stake.</summary>
    /// <param name="Validator">The validator.</param>
    /// <param name="Reporter">Who proved the fault.</param>
    /// <param name="Amount">Wei lost.</param>
    /// <param name="Reward">Part of it that the reporter got.</param>
    public sealed record ValidatorSlashed(Address Validator, Address Reporter, UInt256 Amount, UInt256 Reward) : RollupEvent;

    /// <summary>A validator signed two contradictory messages.</summary>
    /// <param name="Validator">The validator.</param>
    /// <param name="Kind">Number of the kind of message.</param>
    /// <param name="Slot">The slot.</param>
    /// <param name="First">What one says.</param>
    /// <param name="Second">What the other says.</param>
    public sealed record EquivocationProven(Address Validator, byte Kind, ulong Slot, Hash256 First, Hash256 Second) : RollupEvent;

    /// <summary>Somebody has shown the lock of a checkpoint that did not come in its window.</summary>
    /// <param name="PayloadHash">The checkpoint.</param>
    /// <param name="Slot">Its slot.</param>
    /// <param name="FirstSlot">The first slot whose proposer has to post it.</param>
    /// <param name="LastSlot">The last one.</param>
    public sealed record CheckpointCalled(Hash256 PayloadHash, ulong Slot, ulong FirstSlot, ulong LastSlot) : RollupEvent;

    /// <summary>A proposer did not post a checkpoint that was called for.</summary>
    /// <param name="Validator">The proposer.</param>
    /// <param name="PayloadHash">The checkpoint.</param>
    /// <param name="Slot">The proposer's slot.</param>
    public sealed record WithholdingProven(Address Validator, Hash256 PayloadHash, ulong Slot) : RollupEvent;

    /// <summary>All blobs of a checkpoint of which some were posted ahead.</summary>
    /// <param name="BlobsHash">The hash of the list.</param>
    /// <param name="VersionedHashes">The list.</param>
    public sealed record BlobsNamed(Hash256 BlobsHash, ImmutableArray<Hash256> VersionedHashes) : RollupEvent;

    /// <summary>Somebody has posted blobs that may hold the data of a checkpoint.</summary>
    /// <param name="Number">The checkpoint.</param>
    /// <param name="Own">Versioned hashes of the transaction's blobs.</param>
    /// <param name="Ahead">Those of the blobs that follow them, and were posted ahead.</param>
    public sealed record CheckpointMended(ulong Number, ImmutableArray<Hash256> Own, ImmutableArray<Hash256> Ahead)
        : RollupEvent;

    /// <summary>Another event of the contract; followers need not act on it.</summary>
    /// <param name="Topic">Hash of its signature; zero for none.</param>
    public sealed record Other(Hash256 Topic) : RollupEvent;

    /// <summary>A known event without the values that it must have: the endpoint lies, or the contract is another one.</summary>
    /// <param name="Topic">Hash of its signature.</param>
    public sealed record Malformed(Hash256 Topic) : RollupEvent;

    /// <summary>Reads an event.</summary>
    /// <param name="log">A log of the rollup contract.</param>
    /// <returns>The event.</returns>
    public static RollupEvent Read(L1Log log)
    {
        ArgumentNullException.ThrowIfNull(log);
        if (log.Topics.IsDefaultOrEmpty)
        {
            return new Other(default);
        }

        Hash256 topic = log.Topics[0];
        return Readers.TryGetValue(topic, out Func<ImmutableArray<Hash256>, Bytes, RollupEvent?>? read)
            ? read(log.Topics, log.Data) ?? new Malformed(topic)
            : new Other(topic);
    }

    private static ImmutableArray<Hash256> HashesIn(Bytes packed) =>
        [.. MemoryMarshal.Cast<byte, Hash256>(packed.Span)];
}
