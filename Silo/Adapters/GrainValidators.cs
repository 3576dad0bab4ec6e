using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Grains.Interfaces;

namespace Cloud.Silo.Adapters;

/// <summary>The validators' grains.</summary>
internal sealed class GrainValidators(RollupGrains grains, RollupSettings rollup) : IValidators
{
    public IValidator Find(Address validator) =>
        new GrainValidator(validator, rollup.Context, grains.Validator(validator));
}
