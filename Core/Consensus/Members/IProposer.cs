using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Members;

/// <summary>A slot that a local validator proposes. Its methods may be called from any thread.</summary>
internal interface IProposer : IDisposable
{
    ulong Slot { get; }

    /// <summary>Whether it has built its chunks, and lacks the sign-off of its slot.</summary>
    bool AwaitsCheckpoint { get; }

    void OnCertified(CheckpointHeader header, CheckpointCertificate certificate);

    /// <summary>The number of pending transactions may have changed.</summary>
    void OnAvailable();
}
