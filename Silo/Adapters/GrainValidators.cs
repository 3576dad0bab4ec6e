using Cloud.Consensus.Ports;
using Cloud.Grains.Interfaces;
using Cloud.Protocol.Primitives;

namespace Cloud.Silo.Adapters;

/// <summary>The validators' grains.</summary>
internal sealed class GrainValidators(RollupGrains grains) : IValidators
{
    public IValidator Find(Address validator) => new GrainValidator(validator, grains.Validator(validator));
}
