using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Publishing;
using Cloud.Protocol.Messages;

namespace Cloud.Silo.Adapters;

/// <summary>The publisher's grain.</summary>
internal sealed class GrainPublisher(RollupGrains grains, PublisherPresence presence) : IPublisher
{
    public bool IsHere => presence.IsHere;

    public Task Wake() => grains.Publisher().Wake();

    public Task<Delivery> Queue(CheckpointCertificate certificate, byte[] publication) =>
        grains.Publisher().Queue(certificate, publication).Map(GrainCalls.ToDelivery);
}
