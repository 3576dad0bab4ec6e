using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Status;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Publishing;
using Cloud.L1.Sending;
using Cloud.Settlement.Publishing;

namespace Cloud.Silo.Operating;

/// <summary>Asks the publisher's grain. The last answer stays while the grain moves to another silo.</summary>
internal sealed class GrainPublisherSource(RollupGrains grains) : IPublisherSource
{
    public ImmutableArray<PublisherKeyStatus> Keys { get; private set; } = [];

    public PublicationLedger Ledger { get; private set; } = PublicationLedger.Empty;

    internal async Task RefreshAsync(CancellationToken cancellationToken)
    {
        IPublisherGrain publisher;
        try
        {
            publisher = grains.Publisher();
        }
        catch (ArgumentException)
        {
            // This gateway has started before the first silo, which alone has the grain.
            return;
        }

        PublisherView view = await publisher.Read().WaitAsync(cancellationToken).ConfigureAwait(false);
        if (!view.Keys.IsEmpty)
        {
            Ledger = PublicationLedgerCodec.Decode(view.Ledger)
                ?? throw new InvalidDataException("The publisher's silo sent a state that cannot be decoded.");
            Keys =
            [
                .. from key in view.Keys
                select new PublisherKeyStatus(key.Address, UInt256.Parse(key.BalanceWei), key.InFlight, key.Runway),
            ];
        }
    }
}
