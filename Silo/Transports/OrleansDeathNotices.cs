using Cloud.Consensus.Cluster;

namespace Cloud.Silo.Transports;

/// <summary>Deaths from Orleans' membership. A runtime without membership tells of none.</summary>
internal sealed class OrleansDeathNotices(ISiloStatusOracle? membership = null) : IDeathNotices, ISiloStatusListener
{
    private Action<string?>? _onDeath;

    public void Subscribe(Action<string?> onDeath)
    {
        _onDeath += onDeath;
        membership?.SubscribeToSiloStatusEvents(this);
    }

    public void SiloStatusChangeNotification(SiloAddress updatedSilo, SiloStatus status)
    {
        if (status.IsTerminating())
        {
            _onDeath!(membership!.TryGetSiloName(updatedSilo, out string? name) ? name : null);
        }
    }
}
