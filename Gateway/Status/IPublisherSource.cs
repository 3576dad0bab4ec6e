using System.Collections.Immutable;
using Cloud.L1.Sending;
using Cloud.Settlement.Publishing;

namespace Cloud.Gateway.Status;

/// <summary>The publisher of a cluster, which may run in another process, as it was last seen.</summary>
public interface IPublisherSource
{
    /// <summary>Its keys; none before its first answer.</summary>
    ImmutableArray<PublisherKeyStatus> Keys { get; }

    /// <summary>Its transactions in flight, and the newest that have ended.</summary>
    PublicationLedger Ledger { get; }
}
