using Cloud.Grains.Interfaces.Archives;
using Cloud.Grains.Interfaces.Chunks;
using Cloud.Grains.Interfaces.Committees;
using Cloud.Grains.Interfaces.Faults;
using Cloud.Grains.Interfaces.Publishing;
using Cloud.Grains.Interfaces.Slots;
using Cloud.Grains.Interfaces.Validators;

namespace Cloud.Grains.Interfaces;

/// <summary>The grains of one rollup; a cluster can host those of several.</summary>
/// <param name="factory">Where grains are.</param>
/// <param name="rollup">The rollup's contract.</param>
public sealed class RollupGrains(IGrainFactory factory, Address rollup)
{
    /// <summary>Where the grains of all rollups are.</summary>
    public IGrainFactory Factory => factory;

    /// <summary>The rollup's contract.</summary>
    public Address Rollup => rollup;

    /// <summary>The rollup's slasher.</summary>
    /// <returns>Its reference.</returns>
    public ISlasherGrain Slasher() => factory.GetGrain<ISlasherGrain>(GrainKeys.Of(rollup));

    /// <summary>The rollup's publisher.</summary>
    /// <returns>Its reference.</returns>
    public IPublisherGrain Publisher() => factory.GetGrain<IPublisherGrain>(GrainKeys.Of(rollup));

    /// <summary>The rollup's archive.</summary>
    /// <returns>Its reference.</returns>
    public IArchiveGrain Archive() => factory.GetGrain<IArchiveGrain>(GrainKeys.Of(rollup));

    /// <summary>The grain of a slot.</summary>
    /// <param name="slot">The slot.</param>
    /// <returns>Its reference.</returns>
    public ISlotGrain Slot(ulong slot) => factory.GetGrain<ISlotGrain>(GrainKeys.Of(rollup, slot));

    /// <summary>The grain of a chunk position.</summary>
    /// <param name="slot">The slot.</param>
    /// <param name="index">Index of the chunk.</param>
    /// <returns>Its reference.</returns>
    public IChunkGrain Chunk(ulong slot, uint index) => factory.GetGrain<IChunkGrain>(GrainKeys.Of(rollup, slot, index));

    /// <summary>The grain of a validator.</summary>
    /// <param name="validator">Its address.</param>
    /// <returns>Its reference.</returns>
    public IValidatorGrain Validator(in Address validator) => factory.GetGrain<IValidatorGrain>(GrainKeys.Of(rollup, validator));

    /// <summary>The grain of an epoch's committee.</summary>
    /// <param name="epoch">The epoch.</param>
    /// <returns>Its reference.</returns>
    public ICommitteeGrain Committee(ulong epoch) => factory.GetGrain<ICommitteeGrain>(GrainKeys.Of(rollup, epoch));
}
