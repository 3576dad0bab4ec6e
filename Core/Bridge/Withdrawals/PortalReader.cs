using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Primitives;

namespace Cloud.Bridge.Withdrawals;

/// <summary>Asks the portal on L1 where a withdrawal stands.</summary>
public sealed class PortalReader
{
    private readonly IL1Client _l1;
    private readonly Address _portal;

    /// <summary>Makes a reader.</summary>
    /// <param name="l1">L1.</param>
    /// <param name="portal">The portal of the rollup.</param>
    public PortalReader(IL1Client l1, in Address portal)
    {
        ArgumentNullException.ThrowIfNull(l1);
        _l1 = l1;
        _portal = portal;
    }

    /// <summary>Where a withdrawal stands.</summary>
    /// <param name="withdrawal">Its hash.</param>
    /// <param name="block">Its L2 block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The stage.</returns>
    public async Task<WithdrawalStage> FindStageAsync(Hash256 withdrawal, ulong block, CancellationToken cancellationToken =
        default)
    {
        AbiTuple hash = new AbiTuple().Add(withdrawal);
        UInt256? isPaid = await AskAsync("finalizedWithdrawals", hash, 0, cancellationToken).ConfigureAwait(false);
        if (isPaid is { IsZero: false })
        {
            return new WithdrawalStage.Paid();
        }

        Waits waits = await FindWaitsAsync(hash, cancellationToken).ConfigureAwait(false);
        if (waits.DelayedUntil == 0 || waits.IsVetoed)
        {
            AbiTuple number = new AbiTuple().Add(block);
            return await AskAsync("getL2OutputIndexAfter", number, 0, cancellationToken)
                .ConfigureAwait(false) is { } index
                ? new WithdrawalStage.Provable((ulong)index)
                : new WithdrawalStage.Waiting { IsVetoed = waits.IsVetoed };
        }

        return waits.StageAt((await _l1.GetHeadAsync(cancellationToken).ConfigureAwait(false)).Timestamp);
    }

    /// <summary>An output as the portal keeps it.</summary>
    /// <param name="output">Its place.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Its root, and the last L2 block that it has; null where there is none.</returns>
    public async Task<(Hash256 Root, ulong Block)?> FindOutputAsync(ulong output, CancellationToken cancellationToken =
        default)
    {
        AbiTuple place = new AbiTuple().Add(output);
        UInt256? root = await AskAsync("getL2Output", place, 0, cancellationToken).ConfigureAwait(false);
        UInt256? block = await AskAsync("getL2Output", place, 2, cancellationToken).ConfigureAwait(false);
        return root is { } hash && block is { } number ? (ToHash(hash), (ulong)number) : null;
    }

    /// <summary>The newest output below every veto, as <see cref="FindOutputAsync"/> gives it; null for none.</summary>
    internal async Task<(Hash256 Root, ulong Block)?> FindNewestOutputAsync(CancellationToken token)
    {
        ulong count = await CountOutputsAsync(token).ConfigureAwait(false);
        return count == 0 ? null
            : await FindOutputAsync(count - 1, token).ConfigureAwait(false);
    }

    /// <summary>How many outputs the portal has.</summary>
    internal async Task<ulong> CountOutputsAsync(CancellationToken cancellationToken) =>
        (ulong)(await AskAsync("nextOutputIndex", null, 0, cancellationToken)
            .ConfigureAwait(false)).GetValueOrDefault();

    private static Hash256 ToHash(in UInt256 word)
    {
        Span<byte> bytes = stackalloc byte[Hash256.Length];
        word.WriteBigEndian(bytes);
        return new Hash256(bytes);
    }

    private async Task<Waits> FindWaitsAsync(AbiTuple hash, CancellationToken cancellationToken)
    {
        L1Call call = new(_portal, PortalCalls.Query("waitsOf", hash));
        CallOutcome outcome = await _l1.CallAsync(call, BlockTag.Latest, cancellationToken).ConfigureAwait(false);
        if (outcome is CallOutcome.Returned returned)
        {
            return Waits.Read(returned.Data) is { } waits
                ? waits
                : throw new L1Exception(new L1Failure.BadReply(_l1.Endpoint, "eth_call", $"{_portal} is no portal"));
        }

        // A portal without vetoes lacks the function, and has only the delay.
        UInt256? provenAt = await AskAsync("provenWithdrawals", hash, 1, cancellationToken).ConfigureAwait(false);
        if (provenAt is not { IsZero: false } time)
        {
            return new Waits(0);
        }

        UInt256? delay =
            await AskAsync("FINALIZATION_PERIOD_SECONDS", null, 0, cancellationToken).ConfigureAwait(false);
        return new Waits((ulong)(time + delay.GetValueOrDefault()));
    }

    /// <summary>A word of what the portal answers; null where it refuses.</summary>
    private async Task<UInt256?> AskAsync(string function, AbiTuple? arguments, int word, CancellationToken cancellationToken)
    {
        CallOutcome result = await _l1.CallAsync(new L1Call(_portal, PortalCalls.Query(function, arguments)), BlockTag.Latest, cancellationToken).ConfigureAwait(false);
        return result is not CallOutcome.Returned returned ? null
            : returned.Data.Length >= (word + 1) * Hash256.Length ? UInt256.FromBigEndian(returned.Data.Span.Slice(word * Hash256.Length, Hash256.Length))
            : throw new L1Exception(new L1Failure.BadReply(_l1.Endpoint, "eth_call", $"{_portal} is no portal"));
    }

    /// <summary>The portal's struct of this name. Times are Unix seconds, and the first is 0 before a proof.</summary>
    private sealed record Waits(
        ulong DelayedUntil, ulong ChallengedUntil = 0, ulong PausedUntil = 0, bool IsVetoed = false)
    {
        public static Waits? Read(Bytes answer)
        {
            AbiReader reader = new(answer.Span);
            (ulong delayed, ulong challenged, ulong paused) = (reader.UInt64(), reader.UInt64(), reader.UInt64());

            // From when it can be redirected.
            _ = reader.UInt256();
            Waits waits = new(delayed, challenged, paused, reader.Boolean());
            return reader.Failed ? null : waits;
        }

        public WithdrawalStage StageAt(ulong now)
        {
            ulong end = Math.Max(DelayedUntil, Math.Max(ChallengedUntil, PausedUntil));
            WithdrawalHold hold = end == DelayedUntil ? WithdrawalHold.Delay
                : end == ChallengedUntil ? WithdrawalHold.Challenge
                : WithdrawalHold.Pause;
            return now >= end
                ? new WithdrawalStage.Payable()
                : new WithdrawalStage.Delayed(DateTimeOffset.FromUnixTimeSeconds((long)end)) { Hold = hold };
        }
    }
}
