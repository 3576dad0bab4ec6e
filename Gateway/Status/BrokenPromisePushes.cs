using Cloud.Gateway.Events;
using Cloud.Gateway.Subscriptions;
using Cloud.Replica.Events;

namespace Cloud.Gateway.Status;

/// <summary>Tells JSON-RPC subscribers of each broken promise, with the reason that the status API gives.</summary>
internal sealed class BrokenPromisePushes(SubscriptionHub hub) : INodeEventSink
{
    public void Handle(ReplicaEvent nodeEvent)
    {
        if (nodeEvent is ReplicaEvent.StatusChanged { Change: { Broken: { } reason } change, IsReplayed: false })
        {
            hub.Push(SubscriptionKind.BrokenPromises, nodeEvent, json => json.WriteRawValue(
                StatusJson.Write(new { change.Transaction, Reason = StatusDocuments.Of(reason) })));
        }
    }

    /// <summary>The hub closes every subscription then.</summary>
    public void HandleGap()
    {
    }
}
