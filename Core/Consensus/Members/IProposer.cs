using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Members;

/// <summary>A slot that a local validator proposes. Its methods may be called from any thread.</summary>
internal interface IProposer : IDisposable
{
    ulong Slot { get; }

    void OnCertified(ChunkCertificate certificate);

    void OnCertified(FlashblockCertificate certificate);

    void OnCertified(CheckpointCertificate certificate);

    /// <summary>The number of pending transactions may have changed.</summary>
    void OnAvailable();
}
