using Cloud.Consensus.Signing;
using Cloud.Ethereum.Primitives;
using Cloud.Network.Links;
using Cloud.Network.Ports;
using Cloud.Settlement.Rollups;
using Cloud.Silo.Pipeline;
using Cloud.Silo.Transports;
using Cloud.Simulation.Doubles;
using Cloud.Simulation.Peering;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Simulation.Pipeline;

/// <content>Installations, and the links between them.</content>
public sealed partial class SimulatedPipeline
{
    private readonly Dictionary<int, Dictionary<Hash256, Bytes>> _blobs = [];
    private SimulatedLinks? _links;

    /// <summary>The network between the installations.</summary>
    internal SimulatedLinks Links => _links ?? throw new InvalidOperationException("The setup has no peers.");

    /// <summary>The installation that has a key.</summary>
    internal int HomeOf(Address key) => Setup.Peers?.HomeOf(Keys.Validators.IndexOf(key)) ?? 0;

    /// <summary>The blob store on a silo's disk.</summary>
    internal Dictionary<Hash256, Bytes> BlobsOf(int silo) =>
        _blobs.TryGetValue(silo, out Dictionary<Hash256, Bytes>? blobs) ? blobs : _blobs[silo] = [];

    /// <summary>Adds the pipeline with the keys of the silo's installation, and a blob store of its own.</summary>
    private void AddInstallation(int number, ISiloBuilder silo, TransportChoice transport)
    {
        int installation = Setup.Peers?.Installations[number] ?? 0;
        IValidatorKeys keys = new LocalValidatorKeys(
            Keys.Validators.Where(key => HomeOf(key) == installation).Select(key => Keys.Find(key)!));
        PeerOptions options = (Setup.Peers?.Options ?? new()) with
        {
            Dials = Setup.Peers?.AllLinks.Any(link => link.Dialer == number) == true,
            IsRegistered = (key, _) => new(Keys.Validators.Contains(key)),

            // Some cuts and pauses are shorter, and some longer.
            Timeout = Setup.Slot,
        };
        silo.Services.AddSingleton(services =>
            new SimulatedBlobs(OpenL1(services), BlobsOf(number), Setup.CompressesAlike ? 0 : installation));
        silo.Services.AddSingleton<IBlobShelf>(static services => services.GetRequiredService<SimulatedBlobs>());
        silo.AddPipeline(
            Settings,
            Registry,
            keys,
            (services, _) => OpenReplica(number, services),
            static IL1 (services) => services.GetRequiredService<SimulatedBlobs>(),
            Setup.AcceptsPeers ? transport.WithPeers(options) : transport);
    }

    private void StartLinks()
    {
        if (Setup.Peers is { } layout)
        {
            _links = new SimulatedLinks(Context, layout, Setup.Slot * 2);
            _ = Context.Start("links", _links.RunAsync);
        }
    }

    private void StartTraitor(Address key)
    {
        PeerTraitor? peer = Setup.Peers is null ? null : new(this, key);
        Traitor traitor = new(this, key, peer is null ? null : peer.Spread);
        _ = Context.Start($"traitor {key}", HomeOf(key), () => traitor.RunAsync(() => _isSettling));
        if (peer is not null)
        {
            _ = Context.Start($"links of the traitor {key}", () => peer.RunAsync(() => _isSettling));
        }
    }
}
