using System.Collections.Immutable;
using Cloud.Duties.Alarms;
using Cloud.Replica.Node;
using Cloud.Settlement.Publishing;
using Cloud.Silo.Keys;

namespace Cloud.Silo.Health;

/// <summary>The parts of a node that <see cref="NodeWatch"/> reads.</summary>
/// <param name="Replica">The chain.</param>
/// <param name="Alarms">Where faults are reported.</param>
/// <param name="Keys">The validators' keys.</param>
/// <param name="Wait">How long checkpoints wait to save money.</param>
/// <param name="FindWait">Gives what the committee waits for; null for nothing.</param>
internal sealed record WatchedNode(
    ReplicaNode Replica, AlarmRegistry Alarms, SiloValidatorKeys Keys, WaitRule Wait, Func<string?> FindWait)
{
    /// <inheritdoc cref="SiloValidatorKeys.Known"/>
    public ImmutableArray<Address> Validators => Keys.Known;
}
