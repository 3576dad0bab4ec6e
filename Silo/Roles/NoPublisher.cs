using Cloud.Consensus.Ports;
using Cloud.Protocol.Messages;

namespace Cloud.Silo.Roles;

/// <summary>The publisher of a follower, which has no proposer and so no queue for L1.</summary>
internal sealed class NoPublisher : IPublisher
{
    public bool IsHere => false;

    public Task Wake() => Task.CompletedTask;

    public Task<Delivery> Queue(CheckpointCertificate certificate, byte[] publication) =>
        throw new InvalidOperationException("A follower proposes nothing.");
}
