using System.Collections.Immutable;
using Cloud.Consensus.Duties;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Execution.Pool;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Replica.Node;
using Cloud.Replica.Work;
using Microsoft.Extensions.Logging;

namespace Cloud.Batches;

/// <summary>Certificates of batches and lists that reach a silo: each is checked once, gets its content, and is told to the others while they need it. For the silo's turns.</summary>
internal sealed partial class CertifiedBatches(
    BatchValidator validator,
    IGossip gossip,
    IWorkRunner work,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IImportingReplica> replica,
    ICommittees committees,
    IBatchMembers members,
    Requests requests,
    DutyScope scope)
{
    /// <summary>Signers that are asked at a time: one that is silent or lies costs no wait.</summary>
    private const int AskedAtOnce = 2;

    /// <summary>Certificates that are told again at a time, the oldest ones: where the chain is behind, all of them wait.</summary>
    private const int RepeatedAtOnce = 8;

    private readonly Dictionary<BatchCertificate, Task<Batch?>> _coming = [];
    private readonly List<(BatchCertificate Certificate, Batch Batch, DateTimeOffset At)> _waiting = [];

    /// <summary>A member here has its certificate. The others hear of it first: what a user is told is stored must not die with this silo.</summary>
    internal Task<Batch?> AnnounceAsync(BatchCertificate certificate, Batch batch)
    {
        gossip.Announce(certificate, batch, isRepeated: false);
        return KeepAsync(certificate, batch);
    }

    /// <summary>Takes a certificate from another silo.</summary>
    /// <param name="certificate">Not checked yet.</param>
    /// <param name="sent">What came with it as its batch; null for nothing.</param>
    /// <returns>Its batch; null where the certificate is bad, or no signer served the batch.</returns>
    internal Task<Batch?> TakeAsync(BatchCertificate certificate, Batch? sent = null) =>
        TakeAsync(certificate, sent, isListed: false);

    private async Task<Batch?> TakeAsync(BatchCertificate certificate, Batch? sent, bool isListed)
    {
        (Batch? known, BatchCertificate? held) = replica.Node.Batches!.Find(certificate.Header.Hash);
        if (held is not null)
        {
            return known;
        }

        if (_coming.TryGetValue(certificate, out Task<Batch?>? coming))
        {
            return await coming;
        }

        try
        {
            return await (_coming[certificate] =
                CheckAsync(certificate, known ?? (sent?.Header == certificate.Header ? sent : null), isListed));
        }
        finally
        {
            _coming.Remove(certificate);
        }
    }

    /// <summary>Tells again what waits: the proposer's silo may have missed it, and the producer's may be gone.</summary>
    internal void Repeat()
    {
        DateTimeOffset now = scope.Now;
        FetchMissing();
        _waiting.RemoveAll(
            waiting => replica.Node.Lists!.HasExpired(waiting.Batch.Header, now) || !IsNeeded(waiting.Batch));
        int repeated = 0;
        for (int i = 0; i < _waiting.Count && repeated < RepeatedAtOnce; i++)
        {
            (BatchCertificate certificate, Batch batch, DateTimeOffset at) = _waiting[i];
            if (now - at >= options.LongestResend)
            {
                // Bodies fill the links that may be why it waits, so they go only with the first, and only after a slot.
                bool isOld = repeated == 0 && batch.Header.Listing is null
                    && rollup.Timetable.Consensus.BuildingSlotAt(now) > batch.Header.Round.Slot + 1;
                gossip.Announce(certificate, batch, isRepeated: isOld);
                _waiting[i] = (certificate, batch, now);
                repeated++;
            }
        }
    }

    /// <summary>A slot's newest list leads a silo to all that it has missed. A batch matters until it is listed.</summary>
    private bool IsNeeded(Batch batch) => batch.Header.Listing is not null
        ? replica.Node.Lists!.NewestOf(batch.Header.Round.Slot)?.Header == batch.Header
        : replica.Node.Lists!.Newest?.Header.Listing!.HasPassed(batch.Header) != true
            && batch.Hashes.Any(hash => replica.Node.Pool.Status(in hash) is PoolStatus.Pending);

    /// <summary>Bodies are fetched after acceptance, from the signers of each certificate.</summary>
    private void FetchMissing()
    {
        foreach (BatchCertificate missing in replica.Node.Lists!.FindMissing())
        {
            if (!_coming.ContainsKey(missing))
            {
                scope.Runner.Start(
                    DutyKind.Batch, missing.Header.Round.Slot, () => TakeAsync(missing, null, isListed: true));
            }
        }
    }

    private async Task<Batch?> CheckAsync(BatchCertificate certificate, Batch? batch, bool isListed)
    {
        Committee? committee = await committees.OfNearSlot(rollup, scope.Time, certificate.Header.Round.Slot);
        DateTimeOffset at = replica.Node.Lists!.JudgedAt(certificate.Header, scope.Now);

        // The voters of a list have checked its certificates, at the list's time and not by this clock.
        if ((!isListed || committee is null)
            && await work.Run(() => validator.Validate(certificate, committee, at)) is { } refusal)
        {
            LogRefused(scope.Logger, refusal.Fault, refusal.Detail);
            return null;
        }

        batch ??= await FetchAsync(certificate, committee!);
        return batch is null ? null : await KeepAsync(certificate, batch);
    }

    private async Task<Batch?> KeepAsync(BatchCertificate certificate, Batch batch)
    {
        await await work.Run(() => replica.Node.BatchCertifiedAsync(batch, certificate));
        _waiting.Add((certificate, batch, scope.Now));
        if (batch.Header.Listing is not null)
        {
            FetchMissing();
        }

        return batch;
    }

    /// <summary>Asks each signer once, from a place that the hash decides, so that the first members do not serve everything.</summary>
    private Task<Batch?> FetchAsync(BatchCertificate certificate, Committee committee)
    {
        BatchHeader header = certificate.Header;
        ImmutableArray<int> signers = certificate.Signers();
        int first = Hash256.AsSpan(header.Hash)[0];
        TaskCompletionSource<Batch?> found = new();
        int asked = 0;
        int asking = AskedAtOnce;
        for (int i = 0; i < AskedAtOnce; i++)
        {
            scope.Runner.Start(DutyKind.Batch, header.Round.Slot, AskAsync);
        }

        return found.Task;

        async Task AskAsync()
        {
            while (asked < signers.Length && !found.Task.IsCompleted)
            {
                Address signer = committee.Members[signers[(first + asked++) % signers.Length]];
                Batch? served = replica.Node.Batches!.Find(header.Hash).Batch
                    ?? await requests.Ask(members.RequestBatch(signer, header.Hash, header.Expiry));
                if (served?.Header == header)
                {
                    found.TrySetResult(served);
                }
            }

            if (--asking == 0)
            {
                found.TrySetResult(null);
            }
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Rejected the certificate of a batch: {Fault}, {Detail}")]
    private static partial void LogRefused(ILogger logger, BatchFault fault, string detail);
}
