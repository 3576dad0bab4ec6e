using Cloud.Consensus.Cluster;

namespace Cloud.Simulation.Runtime;

/// <summary>The cluster's membership table, as one silo's failure detector reads and writes it.</summary>
internal sealed class SiloMembership(SiloRuntime self, SiloFailures failures) : IDepartures, IDeathNotices
{
    private static readonly TimeSpan TableAccess = TimeSpan.FromMilliseconds(10);

    public void Subscribe(Action<string?> onDeath) => self.OnDeath += onDeath;

    public async Task ExamineAsync(string silo, bool isReplaced, CancellationToken cancellationToken = default)
    {
        SiloRuntime? suspect = Array.Find(self.Cluster.ActiveSilos, other => other.Name == silo);
        await Task.Delay(TableAccess, self.Time, cancellationToken);

        // The table takes no vote of a dead silo. Only a crashed process refuses connections.
        if (suspect is not null && !self.IsDeclaredDead && (isReplaced || suspect.HasCrashed))
        {
            failures.DeclareDead(suspect);
        }
    }

    public async Task<bool> IsMemberAsync()
    {
        await Task.Delay(TableAccess, self.Time);
        return !self.IsDeclaredDead;
    }
}
