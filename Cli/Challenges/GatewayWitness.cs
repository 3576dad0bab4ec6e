using System.Text.Json;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Promises;

namespace Cloud.Cli.Challenges;

/// <summary>Asks a gateway or a follower about a promise. Its answers are not trusted, and it may give none.</summary>
internal sealed class GatewayWitness(Terminal terminal, GatewayClient gateway, SignedPromise promise)
{
    /// <summary>Pages of 200 that are read of the evidence, newest first.</summary>
    private const int MaxPages = 20;

    private bool _isDown;

    /// <summary>The node.</summary>
    public GatewayClient Gateway => gateway;

    /// <summary>The signatures that it has for the promise's chunk.</summary>
    public async Task<List<SignedStatement>> ReadSignaturesAsync(CancellationToken cancellationToken)
    {
        JsonElement answer = await GetAsync(
            FormattableString.Invariant($"slots/{promise.Slot}/chunks/{promise.Chunk}/signatures"), cancellationToken)
            .ConfigureAwait(false);
        List<SignedStatement> found = [];
        foreach (JsonElement item in Items(answer, "items"))
        {
            if (DutyOf(item) is not { } duty || !Hash256.TryParse(item.Text("payloadHash"), null, out Hash256 payload))
            {
                continue;
            }

            foreach (JsonElement text in Items(item, "signatures"))
            {
                if (text.ValueKind == JsonValueKind.String && Hex.TryDecode(text.GetString(), out byte[] bytes)
                    && Signature.Decode(bytes, out Signature signature) == SignatureFault.None)
                {
                    found.Add(new SignedStatement(new Statement(duty, payload), signature));
                }
            }
        }

        return found;
    }

    /// <summary>The evidence that it lists, of any slot.</summary>
    public async Task<List<Evidence>> ReadEvidenceAsync(CancellationToken cancellationToken)
    {
        List<Evidence> found = [];
        string? cursor = "";
        for (int pages = 0; pages < MaxPages && cursor is not null; pages++)
        {
            JsonElement page = await GetAsync(
                $"evidence?limit=200&before={Uri.EscapeDataString(cursor)}", cancellationToken).ConfigureAwait(false);
            found.AddRange(Items(page, "items").Select(static item => Evidence.Decode(item.Data("encoded").Span))
                .OfType<Decoded<Evidence>.Ok>().Select(static decoded => decoded.Value));
            cursor = page.Text("next");
        }

        return found;
    }

    /// <summary>The locked checkpoint that L1 needs next, if the node has it and it leads to the promise's.</summary>
    public async Task<LatePublication?> FindMissingAsync(CancellationToken cancellationToken) =>
        LatePublication.Decode(
            (await GetAsync("late-publication", cancellationToken).ConfigureAwait(false)).Data("publication").Span)
            is { Checkpoint: var next } publication
        && next.Lock.Context == promise.Proof.Context && next.Header.Slot <= promise.Slot
        && (next.Header.Slot < promise.Slot || next.Header == promise.Lock?.Checkpoint)
            ? publication
            : null;

    private static JsonElement[] Items(JsonElement json, string name) =>
        json.Field(name) is { ValueKind: JsonValueKind.Array } items ? [.. items.EnumerateArray()] : [];

    private static uint Number(JsonElement json, string name) =>
        json.Field(name) is { ValueKind: JsonValueKind.Number } field && field.TryGetUInt32(out uint value) ? value : 0;

    private Duty? DutyOf(JsonElement item) => item.Text("message") switch
    {
        "flashblock" => Duty.Flashblock(promise.Slot, promise.Chunk, Number(item, "flashblock")),
        "chunk-proposal" => Duty.ChunkProposal(promise.Slot, promise.Chunk),
        "chunk-attestation" when Address.TryParse(item.Text("producer"), null, out Address producer) =>
            Duty.ChunkAttestation(promise.Slot, producer, promise.Chunk, (AttestationKind)(byte)Number(item, "kind")),
        "checkpoint-attestation" =>
            Duty.CheckpointAttestation(promise.Slot, (AttestationKind)(byte)Number(item, "kind")),
        _ => null,
    };

    /// <returns>Undefined where the node gives no document, which is said as a warning.</returns>
    private async Task<JsonElement> GetAsync(string path, CancellationToken cancellationToken)
    {
        if (_isDown)
        {
            return default;
        }

        string? refusal;
        try
        {
            (JsonElement? document, refusal) = await gateway.GetAsync(path, cancellationToken).ConfigureAwait(false);
            if (document is { } answer)
            {
                return answer;
            }

            _isDown = !gateway.HasAnswered;
        }
        catch (JsonException)
        {
            (_isDown, refusal) = (true, "a server that --url names is no gateway");
        }

        terminal.Warn($"{refusal!.TrimEnd('.')}; going on without its answer");
        return default;
    }
}
