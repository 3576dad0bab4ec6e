using System.Collections.Immutable;
using Cloud.Gateway.Operators;
using Cloud.Grains.Interfaces;
using Cloud.Silo.Keys;

namespace Cloud.Silo.Operating;

/// <summary>The validators of this process, through their grains.</summary>
/// <param name="grains">The grains.</param>
/// <param name="keys">The process's keys.</param>
/// <param name="shared">The hosted validators of the cluster; null where the process is alone.</param>
internal sealed class GrainValidatorControl(RollupGrains grains, SiloValidatorKeys keys, SharedValidatorStore? shared)
    : IValidatorControl
{
    /// <inheritdoc/>
    public ImmutableArray<Address> Validators => [.. keys.Known.Union(shared?.Validators ?? [])];

    /// <inheritdoc/>
    public Task<byte[]> ExportAsync(Address validator, CancellationToken cancellationToken = default) => grains.Validator(validator).ExportHistory().WaitAsync(cancellationToken);

    /// <inheritdoc/>
    public Task<string> ImportAsync(Address validator, byte[] interchange, CancellationToken cancellationToken = default) =>
        grains.Validator(validator).ImportHistory(interchange).WaitAsync(cancellationToken);
}
