using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>The queue of checkpoints for L1.</summary>
internal interface IPublisher
{
    /// <summary>Whether it is active in this silo.</summary>
    bool IsHere { get; }

    /// <summary>Activates it.</summary>
    Task Wake();

    /// <summary>Queues a packed and signed checkpoint durably.</summary>
    Task<Delivery> Queue(CheckpointCertificate certificate, byte[] publication);
}
