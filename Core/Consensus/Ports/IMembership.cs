namespace Cloud.Consensus.Ports;

/// <summary>The silos of this installation, and where its validators run. Thread-safe.</summary>
internal interface IMembership
{
    /// <summary>Whether a process is there now that can host this one's validators.</summary>
    bool HasPeers { get; }

    /// <summary>The heartbeat has entered the running slots once more.</summary>
    void OnBeat();

    /// <summary>The replica has all that the running slots' tallies know.</summary>
    void OnCaughtUp();

    /// <summary>A validator has answered from a process.</summary>
    /// <returns>Whether that is another one, whose death <see cref="ITransportInbox.OnPeerLost"/> will tell.</returns>
    bool NoteHost(Address validator, string host);

    /// <summary>Another silo has said whether it can take its gossip in batches.</summary>
    void NoteStandby(string silo, bool isOnStandby)
    {
    }
}
