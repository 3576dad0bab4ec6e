using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Transactions;
using Cloud.Silo.Rollups;
using Cloud.Traffic;

namespace Cloud.Cli.Load;

/// <summary>Sends transfers to a gateway at a fixed rate, from accounts whose keys follow from the payer's, so that what is left on them is the payer's.</summary>
internal sealed class GatewayLoad : ILoadWatch
{
    private const ulong TransferGas = 21_000;
    private const int FundingWave = 16;
    private const int ReceiptsAtOnce = 32;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    // For what does not wait for L1: the committee's tips, and the gateway's answers.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    // What the pool has taken waits there while nobody builds, as for some slots after a restore.
    private static readonly TimeSpan InclusionLimit = TimeSpan.FromMinutes(2);

    private readonly IJsonRpc _rpc;
    private readonly L1Client _client;
    private readonly GatewayClient _gateway;
    private readonly IL1Signer _payer;
    private readonly LoadSettings _settings;
    private readonly TimeProvider _time;
    private readonly ConcurrentBag<Hash256> _accepted = [];
    private ulong _chainId;
    private UInt256 _maxFee;
    private UInt256 _tip;

    /// <summary>Makes a sender.</summary>
    /// <param name="rpc">The gateway's JSON-RPC.</param>
    /// <param name="gateway">Its status API.</param>
    /// <param name="payer">Who pays for the accounts that send.</param>
    /// <param name="settings">How much is sent.</param>
    /// <param name="time">The clock.</param>
    public GatewayLoad(IJsonRpc rpc, GatewayClient gateway, IL1Signer payer, LoadSettings settings, TimeProvider time)
    {
        _rpc = rpc;
        _client = new L1Client(rpc);
        _gateway = gateway;
        _payer = payer;
        _settings = settings;
        _time = time;
    }

    /// <summary>Funds the accounts, sends, and waits.</summary>
    /// <param name="progress">Told of each step.</param>
    /// <param name="cancellationToken">Ends the sending and the wait for a tip; what was sent is still reported.</param>
    /// <returns>What came of it, or why nothing was sent and what to do.</returns>
    public async Task<(LoadResult? Result, string? Refusal, string? Remedy)> RunAsync(Action<string> progress, CancellationToken cancellationToken)
    {
        if ((await _gateway.GetAsync("tips", cancellationToken).ConfigureAwait(false)).Refusal is { } refusal && !_gateway.HasAnswered)
        {
            return (null, refusal, GatewayClient.UnreachableRemedy);
        }

        LoadAccount[] senders = new LoadAccount[_settings.Senders];
        try
        {
            _chainId = await _client.GetChainIdAsync(cancellationToken).ConfigureAwait(false);
            _tip = await _client.GetPriorityFeeAsync(cancellationToken).ConfigureAwait(false);
            L1Block head = await _client.GetHeadAsync(cancellationToken).ConfigureAwait(false);
            _maxFee = _tip + (head.BaseFeePerGas * 10UL);
            for (int i = 0; i < senders.Length; i++)
            {
                senders[i] = await DeriveAsync(i, cancellationToken).ConfigureAwait(false);
            }

            progress($"funding {senders.Length} accounts from {_payer.Address}");
            if (await FundAsync(senders, cancellationToken).ConfigureAwait(false) is { } unfunded)
            {
                return (null, unfunded.Refusal, unfunded.Remedy);
            }
        }
        catch (L1Exception exception)
        {
            return (null, Chain.AboutL2(exception.Message), GatewayClient.UnreachableRemedy);
        }

        progress(string.Create(CultureInfo.InvariantCulture, $"sending {_settings.Rate} tx/s for {_settings.Duration.TotalSeconds:0.#} s"));
        long start = _time.GetTimestamp();
        LoadSender sender = new(new RpcTarget(_rpc, waits: true), _chainId, senders, this, _time);
        await sender.RunAsync(_settings.Rate, _settings.Duration, (_, number) => Transfer(senders[(int)((number + 1) % senders.Length)].Address), cancellationToken).ConfigureAwait(false);
        double seconds = _time.GetElapsedTime(start).TotalSeconds;
        progress($"waiting until all of it is {_settings.Until}");
        (bool reached, int lost) = await WatchAsync(cancellationToken).ConfigureAwait(false);
        return (
            new LoadResult(
                sender.Accepted,
                sender.Refusals.Values.Sum(),
                sender.Refusals,
                lost,
                sender.Shown.ToPercentiles(),
                _settings.Until,
                reached,
                Math.Round(seconds, 1),
                Math.Round(sender.Accepted / Math.Max(seconds, 0.001), 1)),
            null,
            null);
    }

    /// <inheritdoc/>
    public void Sending(in Hash256 transaction)
    {
        // What counts is what was accepted.
    }

    /// <inheritdoc/>
    public void Answered(in Hash256 transaction, Submission submission)
    {
        if (submission is Submission.Accepted)
        {
            _accepted.Add(transaction);
        }
    }

    private TransactionFields Transfer(Address to) => new() { MaxPriorityFeePerGas = _tip, MaxFeePerGas = _maxFee, GasLimit = TransferGas, To = to, Value = 1UL };

    private async Task<LoadAccount> DeriveAsync(int number, CancellationToken cancellationToken)
    {
        byte[] label = System.Text.Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"preconf cloud load account {number}"));
        return await _payer.SignAsync(label, cancellationToken).ConfigureAwait(false) is SigningOutcome.Signed { Signature: var signature }
            ? new LoadAccount(Keccak256.Hash(signature.ToArray()).ToArray())
                : throw new InvalidOperationException("A key in memory did not sign.");
    }

    /// <summary>Gives each account what its transactions can cost, where it has less.</summary>
    private async Task<(string Refusal, string Remedy)?> FundAsync(
        LoadAccount[] senders, CancellationToken cancellationToken)
    {
        string ifPoor = $"send ETH on the L2 to {_payer.Address}, or name another account with --keystore";
        ulong each = (ulong)Math.Ceiling(_settings.Rate * _settings.Duration.TotalSeconds / senders.Length) + 1;
        UInt256 needed = _maxFee * (TransferGas * each);
        ulong nonce =
            await _client.GetNonceAsync(_payer.Address, BlockTag.Pending, cancellationToken).ConfigureAwait(false);
        List<LoadAccount> unfunded = [];
        foreach (LoadAccount sender in senders)
        {
            UInt256 balance = await _client.GetBalanceAsync(sender.Address, BlockTag.Pending, cancellationToken)
                .ConfigureAwait(false);
            if (balance < needed)
            {
                unfunded.Add(sender);
            }
        }

        UInt256 funds =
            await _client.GetBalanceAsync(_payer.Address, BlockTag.Pending, cancellationToken).ConfigureAwait(false);

        // A payer that can fund only some of the accounts funds none.
        UInt256 total = (needed + (_maxFee * TransferGas)) * (ulong)unfunded.Count;
        if (funds < total)
        {
            return (
                $"{_payer.Address} has not enough on chain {_chainId}, the L2: {EtherAmount.Text(funds)}, "
                    + $"and funding {unfunded.Count} accounts needs {EtherAmount.Text(total)}",
                ifPoor);
        }

        foreach (LoadAccount[] wave in unfunded.Chunk(FundingWave))
        {
            Hash256? last = null;
            foreach (LoadAccount sender in wave)
            {
                SignedL1Transaction transaction = await FundingAsync(nonce, sender.Address, needed, cancellationToken).ConfigureAwait(false);
                SendOutcome sent =
                    await _client.SendAsync(transaction.Raw.Memory, cancellationToken).ConfigureAwait(false);
                if (sent is not SendOutcome.Accepted and not SendOutcome.AlreadyKnown)
                {
                    return sent is SendOutcome.InsufficientFunds
                        ? ($"{_payer.Address} has not enough on chain {_chainId} to give {senders.Length} accounts "
                            + $"{EtherAmount.Text(needed)} each", ifPoor)
                        : ($"the funding of {sender.Address} was rejected: {ReasonOf(sent)}",
                            "try again, or name another account with --keystore");
                }

                nonce++;
                last = transaction.Hash;
            }

            if (last is { } hash && !await IsInBlockAsync(hash, cancellationToken).ConfigureAwait(false))
            {
                return (
                    $"the funding {hash} was in no flashblock within {(int)InclusionLimit.TotalSeconds} s",
                    $"see with {Launcher.Cli} status whether the chain produces blocks");
            }
        }

        return null;
    }

    private static string ReasonOf(SendOutcome? outcome) => outcome switch
    {
        SendOutcome.Refused refused => refused.Reason,
        SendOutcome.NonceTooLow or SendOutcome.NonceGap or SendOutcome.ReplacementUnderpriced => "the account sends something else at the same time",
        SendOutcome.Underpriced => "its fee is below the gateway's minimum",
        _ => "the gateway has no room for it",
    };

    private async Task<bool> IsInBlockAsync(Hash256 hash, CancellationToken cancellationToken)
    {
        long start = _time.GetTimestamp();
        while (_time.GetElapsedTime(start) < InclusionLimit)
        {
            if (await _client.GetReceiptAsync(hash, cancellationToken).OrDefaultAsync()
                .ConfigureAwait(false) is not null)
            {
                return true;
            }

            await Task.Delay(Poll, _time, cancellationToken).ConfigureAwait(false);
        }

        return false;
    }

    private async Task<SignedL1Transaction> FundingAsync(ulong nonce, Address to, UInt256 value, CancellationToken cancellationToken)
    {
        L1Transaction transaction = new()
        {
            ChainId = _chainId,
            Nonce = nonce,
            MaxPriorityFeePerGas = _tip,
            MaxFeePerGas = _maxFee,
            GasLimit = TransferGas,
            To = to,
            Value = value,
        };
        return await _payer.SignAsync(transaction.SigningMessage(), cancellationToken).ConfigureAwait(false) is SigningOutcome.Signed signed
            ? transaction.With(signed.Signature)
            : throw new InvalidOperationException("A key in memory did not sign.");
    }

    /// <summary>Waits until the tip has passed the highest block of the load; then what has no receipt is lost.</summary>
    private async Task<(bool Reached, int Lost)> WatchAsync(CancellationToken cancellationToken)
    {
        ulong highest = 0;
        int lost = await CountLostAsync(number => highest = Math.Max(highest, number)).ConfigureAwait(false);
        long sent = _time.GetTimestamp();
        while (lost > 0 && _time.GetElapsedTime(sent) < InclusionLimit)
        {
            await Task.Delay(Poll, _time, CancellationToken.None).ConfigureAwait(false);
            lost = await CountLostAsync(number => highest = Math.Max(highest, number)).ConfigureAwait(false);
        }

        if (_settings.Until == LoadSettings.Preconfirmed)
        {
            return (lost == 0, lost);
        }

        if (!await ReachesAsync(highest, cancellationToken).ConfigureAwait(false))
        {
            return (false, lost);
        }

        // The chain may have taken something back in between.
        lost = await CountLostAsync(static _ => { }).ConfigureAwait(false);
        return (lost == 0, lost);
    }

    /// <summary>Waits for the tip to reach a block, as long as it moves.</summary>
    private async Task<bool> ReachesAsync(ulong block, CancellationToken cancellationToken)
    {
        Standstill silence = new(_time, Patience);
        Standstill? standstill = _settings.Until is "proposed" or "attested" ? new(_time, Patience) : null;
        for (long answers = 0; ; await Task.Delay(Poll, _time, CancellationToken.None).ConfigureAwait(false))
        {
            standstill ??= await ReadStandstillAsync().ConfigureAwait(false);
            if ((await _gateway.GetAsync("tips", CancellationToken.None).ConfigureAwait(false)).Document is { } tips)
            {
                ulong tip = tips.GetProperty(_settings.Until).GetProperty("number").GetUInt64();
                if (tip >= block || standstill?.IsOver(tip) == true)
                {
                    return tip >= block;
                }

                answers += standstill is null ? 0 : 1;
            }

            if (silence.IsOver(answers) || cancellationToken.IsCancellationRequested)
            {
                return false;
            }
        }
    }

    /// <summary>A gateway does not tell its proof window, so that of a new rollup with its timing stands in.</summary>
    private async Task<Standstill?> ReadStandstillAsync()
    {
        if ((await _gateway.GetAsync("network", CancellationToken.None).ConfigureAwait(false)).Document
            is not { } network)
        {
            return null;
        }

        JsonElement timing = network.GetProperty("timing");
        RollupPlan plan = new RollupPlan
        {
            Slot = TimeSpan.FromMilliseconds(timing.GetProperty("slotMs").GetInt64()),
            EpochSlots = timing.GetProperty("slotsPerEpoch").GetUInt32(),
        }.For(network.GetProperty("l1ChainId").GetUInt64());
        return Standstill.OfChain(
            _time, new RollupClock(0, (uint)plan.Slot.TotalSeconds, plan.EpochSlots, 0, 0, plan.ProofWindow));
    }

    private async Task<int> CountLostAsync(Action<ulong> found)
    {
        int lost = 0;
        foreach (Hash256[] some in _accepted.Chunk(ReceiptsAtOnce))
        {
            L1Receipt?[] receipts = await Task.WhenAll(some.Select(hash => _client.GetReceiptAsync(hash)
                .OrDefaultAsync())).ConfigureAwait(false);
            foreach (L1Receipt? receipt in receipts)
            {
                if (receipt is not null)
                {
                    found(receipt.BlockNumber);
                }
                else
                {
                    lost++;
                }
            }
        }

        return lost;
    }
}
