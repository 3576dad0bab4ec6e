using System.Collections.Concurrent;
using Cloud.Grains.Interfaces;
using Cloud.Grains.Interfaces.Serialization;
using Cloud.L1.Sending;
using Cloud.Settlement.Publishing;
using Orleans.Storage;

namespace Cloud.Simulation.Doubles;

/// <summary>A publisher's memory in a silo's grain storage, with its faults: what the silos of a cluster share.</summary>
internal sealed class SimulatedPublicationStore(IGrainStorage storage, Address rollup) : IPublicationStore
{
    internal const string State = "publisher";

    // As this silo read or wrote them last. A write of the ledger over another one fails, and payloads never change.
    private readonly ConcurrentDictionary<Hash256, GrainState<Encoded>> _payloads = new();
    private (ulong Version, GrainState<Encoded> Found)? _ledger;

    private GrainId LedgerId { get; } = GrainId.Create("publications", GrainKeys.Of(rollup));

    public async ValueTask<PublicationLedger> ReadAsync(CancellationToken cancellationToken = default)
    {
        GrainState<Encoded> found = await Find(LedgerId);
        PublicationLedger ledger = found.State.Bytes is { } encoded ? PublicationLedgerCodec.Decode(encoded)! : PublicationLedger.Empty;
        _ledger = (ledger.Version, found);
        return ledger;
    }

    public async ValueTask<bool> TryWriteAsync(PublicationLedger ledger, CancellationToken cancellationToken = default)
    {
        if (_ledger is not { } last || last.Version + 1 != ledger.Version)
        {
            return false;
        }

        _ledger = null;
        if (!await TryWrite(LedgerId, last.Found, PublicationLedgerCodec.Encode(ledger)))
        {
            return false;
        }

        _ledger = (ledger.Version, last.Found);
        return true;
    }

    public async ValueTask PutAsync(PublicationPayload payload, CancellationToken cancellationToken = default)
    {
        GrainState<Encoded> written = new();
        if (await TryWrite(IdOf(payload.Header.Hash), written, payload.Encode()))
        {
            _payloads[payload.Header.Hash] = written;
        }
    }

    public async ValueTask<PublicationPayload?> GetAsync(Hash256 checkpoint, CancellationToken cancellationToken = default) =>
        (await FindPayload(checkpoint)).State.Bytes is { } encoded ? PublicationPayload.Decode(encoded) : null;

    public async ValueTask RemoveAsync(Hash256 checkpoint, CancellationToken cancellationToken = default)
    {
        GrainState<Encoded> found = await FindPayload(checkpoint);
        _payloads.TryRemove(checkpoint, out _);
        if (found.RecordExists)
        {
            await storage.ClearStateAsync(State, IdOf(checkpoint), found);
        }
    }

    private async ValueTask<GrainState<Encoded>> FindPayload(Hash256 checkpoint)
    {
        if (_payloads.TryGetValue(checkpoint, out GrainState<Encoded>? known))
        {
            return known;
        }

        // One that is not there yet may be put by another silo.
        GrainState<Encoded> found = await Find(IdOf(checkpoint));
        return found.RecordExists ? _payloads[checkpoint] = found : found;
    }

    private static GrainId IdOf(Hash256 checkpoint) => GrainId.Create("publication", checkpoint.ToString());

    private async Task<GrainState<Encoded>> Find(GrainId id)
    {
        GrainState<Encoded> found = new();
        await storage.ReadStateAsync(State, id, found);
        return found;
    }

    private async Task<bool> TryWrite(GrainId id, GrainState<Encoded> found, byte[] encoded)
    {
        found.State = new Encoded { Bytes = encoded };
        try
        {
            await storage.WriteStateAsync(State, id, found);
            return true;
        }
        catch (InconsistentStateException)
        {
            return false;
        }
    }
}
