using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using Cloud.Protocol.Proofs;
using Nethereum.RPC.Eth.DTOs;
using Nethereum.Web3;

namespace Cloud.Client;

/// <summary>Statuses, proofs and verified reads of one rollup. Thread-safe.</summary>
/// <remarks>A wait or a watch reads the present state again and again, so a lost connection only delays it.</remarks>
public sealed partial class PreconfClient
{
    private readonly IWeb3 _web3;
    private readonly PreconfOptions _options;
    private readonly StatusApi _api;

    internal PreconfClient(IWeb3 web3, PreconfOptions options) =>
        (_web3, _options, _api) = (web3, options, new StatusApi(options));

    /// <summary>The status as the gateway says it; null for a transaction that it does not know.</summary>
    public Task<TransactionProgress?> GetStatusAsync(string hash, CancellationToken cancellationToken = default) =>
        _api.FindAsync(
            $"transactions/{Hash256.Parse(hash)}", json => TransactionProgress.Read(hash, json), cancellationToken);

    /// <summary>Waits until the gateway says that a status, or a higher one, holds.</summary>
    public Task<TransactionProgress> WaitForStatusAsync(
        string hash, PreconfStatus status, WaitOptions? options = null,
        CancellationToken cancellationToken = default) =>
        UntilAsync(hash, status, options, (now, _) =>
        {
            RequireGood(hash, now.Status, now.Succeeded, now.IsUnderVeto, options);
            return Task.FromResult<TransactionProgress?>(now);
        }, cancellationToken);

    /// <summary>Waits for a status, and checks its proof against the committee and checkpoints on L1.</summary>
    /// <remarks>A receipt is signed with its block, so it waits at least for proposed.</remarks>
    public Task<VerifiedReceipt> GetVerifiedReceiptAsync(
        string hash, PreconfStatus status = PreconfStatus.Locked, WaitOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        _ = AnchorOf(cancellationToken);
        status = status < PreconfStatus.Proposed ? PreconfStatus.Proposed : status;
        return UntilAsync(hash, status, options, async (now, token) =>
        {
            Anchor anchor = AnchorOf(token);

            // The gateway lacks the proof of a status that its node has skipped.
            for (PreconfStatus rung = status; rung <= now.Status; rung++)
            {
                if (await VerifyAsync(anchor, hash, rung, status, token) is { } receipt)
                {
                    bool isVetoed = options?.AllowVeto != true && rung != PreconfStatus.Finalized
                        && (now.IsUnderVeto || await anchor.Contract.IsVetoedAsync());
                    RequireGood(hash, receipt.Status, receipt.Succeeded, isVetoed, options);
                    return receipt;
                }
            }

            return null;
        }, cancellationToken);
    }

    /// <summary>Gives each change that it sees, until the transaction is finalized.</summary>
    /// <param name="hash">The transaction.</param>
    /// <param name="onError">Told of each read that fails. The watch goes on.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    public async IAsyncEnumerable<TransactionProgress> WatchTransactionAsync(
        string hash, Action<GatewayException>? onError = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        TransactionProgress? told = null;
        for (int round = 0; told?.Status != PreconfStatus.Finalized; await PauseAsync(round++, cancellationToken))
        {
            if (await TryAsync(ReadAsync, onError) is { } now
                && (now.Status, now.BlockNumber, now.Broken.Length, now.IsUnderVeto)
                != (told?.Status, told?.BlockNumber, told?.Broken.Length, told?.IsUnderVeto))
            {
                round = 0;
                yield return told = now;
            }
        }

        async Task<TransactionProgress?> ReadAsync() =>
            await GetStatusAsync(hash, cancellationToken) ?? told?.Forgotten();
    }

    /// <summary>Gives a filter's logs once they have a status, and again with <c>Removed</c> if they lose it.</summary>
    /// <param name="filter">Addresses and topics. Without a number in <c>FromBlock</c> only new logs count.</param>
    /// <param name="status">From preconfirmed on. The gateway's word counts for it.</param>
    /// <param name="onError">Told of each read that fails. The watch goes on, and misses nothing.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    public async IAsyncEnumerable<FilterLog> WatchEventsAsync(
        NewFilterInput filter, PreconfStatus status = PreconfStatus.Preconfirmed,
        Action<GatewayException>? onError = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        EventWatch watch = new(_web3, _api, filter, status >= PreconfStatus.Preconfirmed ? status
            : throw new ArgumentOutOfRangeException(nameof(status), "Such a transaction has no events yet."));
        while (true)
        {
            foreach (FilterLog log in await TryAsync(() => watch.AdvanceAsync(cancellationToken), onError) ?? [])
            {
                yield return log;
            }

            await Task.Delay(EventWatch.Pause, TimeProvider.System, cancellationToken);
        }
    }

    /// <summary>The early statuses come within milliseconds, and the late ones take hours.</summary>
    private static Task PauseAsync(int round, CancellationToken token) =>
        Task.Delay(TimeSpan.FromMilliseconds(10 * Math.Min(round + 1, 100)), TimeProvider.System, token);

    private static async Task<T?> TryAsync<T>(Func<Task<T>> read, Action<GatewayException>? onError)
    {
        try
        {
            return await read();
        }
        catch (GatewayException failure)
        {
            onError?.Invoke(failure);
            return default;
        }
    }

    /// <summary>Callers take a wait that returns for a payment, so it must not return for less.</summary>
    private static void RequireGood(
        string hash, PreconfStatus status, bool? succeeded, bool isVetoed, WaitOptions? wait)
    {
        string has = $"The transaction {hash} is {TransactionProgress.NameOf(status)}";
        if (succeeded == false && wait?.AllowRevert != true)
        {
            throw new RevertedException($"{has}, but it has reverted.");
        }

        if (isVetoed && wait?.AllowVeto != true)
        {
            throw new VetoException($"{has}, but a prover has vetoed or disputes it. Wait for finalized.");
        }
    }

    private static TransactionProof ReadProof(JsonElement json) =>
        TransactionProofJson.Read(JsonMarshal.GetRawUtf8Value(json).ToArray()) switch
        {
            // The certificates of batches show no receipt, and their check needs a native library.
            ProofReading.Ok { Proof: var proof }
                when !proof.Rungs.Any(static rung => rung is ProofRung.Stored or ProofRung.Ordered) => proof,
            var other => throw new VerificationException(
                $"The gateway's answer is no proof of a receipt. {(other as ProofReading.Refused)?.Reason}"),
        };

    private Anchor AnchorOf(CancellationToken token) => _options is { L1: { } l1, Rollup: { } rollup }
        ? new(l1, Address.Parse(rollup), token)
        : throw new InvalidOperationException("To verify, give the options L1 and Rollup.");

    private async Task<T> UntilAsync<T>(
        string hash, PreconfStatus status, WaitOptions? options,
        Func<TransactionProgress, CancellationToken, Task<T?>> finish, CancellationToken token)
        where T : class
    {
        if (status is <= PreconfStatus.Dropped or > PreconfStatus.Finalized)
        {
            throw new ArgumentOutOfRangeException(nameof(status));
        }

        TimeSpan limit = options?.Timeout ?? status switch
        {
            < PreconfStatus.Checkpointed => TimeSpan.FromMinutes(10),
            PreconfStatus.Checkpointed => TimeSpan.FromHours(2),
            _ => TimeSpan.FromDays(7),
        };
        using CancellationTokenSource timeout = new(limit, TimeProvider.System);
        using CancellationTokenSource ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, token);
        (TransactionProgress? last, GatewayException? failure) = (null, null);
        try
        {
            for (int round = 0; ; await PauseAsync(round++, ended.Token))
            {
                if (await TryAsync(StepAsync, error => failure = error) is { } result)
                {
                    return result;
                }
            }
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            string why = failure?.Message ?? last?.Broken.LastOrDefault(static one => !one.HasRecovered)?.Message ?? "";
            string reached = last is null ? "unknown" : TransactionProgress.NameOf(last.Status);
            throw new StatusTimeoutException($"The wait for {hash} has timed out, and it is {reached}. {why}", failure);
        }

        async Task<T?> StepAsync()
        {
            (last, failure) = (await GetStatusAsync(hash, ended.Token), null);
            if (last?.Status == PreconfStatus.Dropped)
            {
                throw new DroppedException($"The transaction {hash} was dropped: {last.Dropped}. Reuse its nonce.");
            }

            // A quorum can attest a transaction before its block is sealed.
            bool holds = last?.Status >= status && (status != PreconfStatus.Proposed || last.BlockNumber is not null);
            return holds ? await finish(last!, ended.Token) : null;
        }
    }

    /// <summary>Null where the gateway has no proof of the status that covers the sealed block.</summary>
    private async Task<VerifiedReceipt?> VerifyAsync(
        Anchor anchor, string hash, PreconfStatus status, PreconfStatus wanted, CancellationToken token)
    {
        string name = TransactionProgress.NameOf(status);
        TransactionProof? proof =
            await _api.FindAsync($"transactions/{Hash256.Parse(hash)}/proof?rung={name}", ReadProof, token);
        if (proof is null || proof.Rungs.Any(rung => rung is ProofRung.AttestedFlashblock && rung.Status == name))
        {
            return null;
        }

        // L1 takes a checkpoint on its proposer's word until it is refuted.
        if (status == PreconfStatus.Checkpointed && (wanted is PreconfStatus.Committed or PreconfStatus.Locked
            || !proof.Rungs.Any(static rung => rung is ProofRung.Attested)))
        {
            return null;
        }

        ProofVerdict verdict =
            (await anchor.VerifierAsync(proof.Context.ChainId, proof.Committee, proof.Rungs)).Verify(proof);

        // This L1 endpoint can be behind the gateway's.
        if (verdict.Rungs.FirstOrDefault(static rung => !rung.IsSound)?.Fault == ProofFault.NotOnL1)
        {
            return null;
        }

        if (verdict is not { IsValid: true, Receipt: { } receipt } || proof.Transaction != Hash256.Parse(hash)
            || !verdict.Rungs.Any(rung => rung.IsValid && rung.Status == name))
        {
            string fault = verdict.Rungs.FirstOrDefault(static rung => !rung.IsSound)?.Detail
                ?? $"it shows {(verdict.Receipt is null ? "no receipt" : verdict.Proven)} for {proof.Transaction}";
            throw new VerificationException($"The gateway's proof that {hash} is {name} does not hold: {fault}.");
        }

        return new(hash, status, verdict.Succeeded == true, verdict.Sender?.ToString(),
        [
            .. receipt.Logs.Select(log => new FilterLog
            {
                Address = $"{log.Address}",
                Topics = [.. log.Topics.Select(static topic => $"{topic}")],
                Data = $"{log.Data}",
                TransactionHash = hash,
            }),
        ])
        {
            To = verdict.Transaction?.To?.ToString(),
            Value = verdict.Transaction is { } shown ? (BigInteger)shown.Value : null,
            Input = verdict.Transaction?.Data.ToString(),
        };
    }
}
