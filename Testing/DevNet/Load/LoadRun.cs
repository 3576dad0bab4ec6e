using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Statuses;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Traffic;

namespace Cloud.Testing.Load;

/// <summary>Transfers, token transfers and Uniswap V2 swaps at a fixed rate, through the chain's JSON-RPC as any client's would go, watched until they are on L1.</summary>
public sealed class LoadRun : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan SetupLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan SetupPause = TimeSpan.FromMilliseconds(500);
    private static readonly UInt256 MaxFee = 20_000_000_000UL;
    private static readonly UInt256 Tip = 1_000_000UL;

    private readonly RollupHost _rollup;
    private readonly LoadOptions _options;
    private readonly TestAccount _owner = TestAccount.Of(LoadOptions.FirstAccount);
    private readonly TestAccount[] _senders;
    private readonly HttpJsonRpc _rpc;
    private readonly LoadMeter _meter;
    private DemoContracts? _contracts;

    /// <summary>Prepares a run.</summary>
    /// <param name="rollup">The chain, with <see cref="LoadOptions.FundedAccounts"/> accounts or more.</param>
    /// <param name="options">How much is sent.</param>
    public LoadRun(RollupHost rollup, LoadOptions options)
    {
        ArgumentNullException.ThrowIfNull(rollup);
        ArgumentNullException.ThrowIfNull(options);
        _rollup = rollup;
        _options = options;
        _senders = [.. Enumerable.Range(LoadOptions.FirstAccount + 1, options.Senders).Select(TestAccount.Of)];
        _rpc = new HttpJsonRpc(rollup.RpcUrl, Patience, 1 << 20, TimeProvider.System);
        _meter = new LoadMeter(rollup);
    }

    /// <summary>Ends the wait for L1 too, once the sending is cancelled. The report is then of no use.</summary>
    public CancellationToken ChainStopped { get; init; }

    /// <summary>Sends, waits until everything is on L1, and reports. The end of the duration or of the token ends the sending.</summary>
    /// <param name="progress">Told of each step; null for nobody.</param>
    /// <param name="cancellationToken">Ends the sending, not the report.</param>
    /// <returns>What came of it.</returns>
    public async Task<LoadReport> RunAsync(Action<string>? progress = null, CancellationToken cancellationToken = default)
    {
        using CancellationTokenSource metered = new();
        MemoryMeter memory = new();
        RpcTarget target = new(_rpc, waits: false);
        LoadSender sender = new(target, _rollup.ChainId, [.. _senders.Select(static account => new LoadAccount(Hex.Decode(account.PrivateKey)))], _meter, TimeProvider.System);
        Task meter = Task.Run(() => _meter.RunAsync(metered.Token), CancellationToken.None);
        try
        {
            progress?.Invoke("load: deploying token and Uniswap V2");
            await PrepareAsync(target, cancellationToken).ConfigureAwait(false);
            progress?.Invoke($"load: {_options.Rate} tx/s from {_senders.Length} accounts");
            _meter.Start();
            Task sending = sender.RunAsync(_options.Rate, _options.Duration, Next, cancellationToken);
            await memory.WatchAsync(sending, CancellationToken.None).ConfigureAwait(false);
            await sending.ConfigureAwait(false);
            progress?.Invoke("load: waiting until everything is on L1");
            await _meter.SettleAsync(_options.SettleLimit, ChainStopped).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // What was sent is in the report.
        }
        finally
        {
            await metered.CancelAsync().ConfigureAwait(false);
            await meter.ConfigureAwait(false);
        }

        return await _meter.ReportAsync(sender.Refusals, memory, _options.Duration >= MemoryMeter.ShortestJudged).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Dispose() => _rpc.Dispose();

    private async Task PrepareAsync(RpcTarget target, CancellationToken cancellationToken)
    {
        _contracts = DemoContracts.TryLoad(_owner, _senders);
        if (_contracts is not { } contracts || _rollup.Replica.Pool.NextNonce(_owner.Address) >= (ulong)contracts.Setup.Count(step => step.From == _owner))
        {
            return;
        }

        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(SetupLimit);
        Submission? answer = null;
        try
        {
            Hash256 last = default;
            foreach (DemoCall step in contracts.Setup)
            {
                ulong nonce = _rollup.Replica.Pool.NextNonce(step.From.Address);
                Transaction call = step.From.Sign(FieldsOf(step) with { ChainId = _rollup.ChainId, Nonce = nonce });
                last = call.Hash;

                // A node that is behind L1 rejects transactions for a while. The nonce also tells of a lost answer.
                answer = await target.SubmitAsync(call).ConfigureAwait(false);
                while (answer is not Submission.Accepted && _rollup.Replica.Pool.NextNonce(step.From.Address) == nonce)
                {
                    await Task.Delay(SetupPause, TimeProvider.System, limit.Token).ConfigureAwait(false);
                    answer = await target.SubmitAsync(call).ConfigureAwait(false);
                }

                limit.Token.ThrowIfCancellationRequested();
            }

            await _rollup.Replica.WaitForAsync<TransactionStatus.Proposed>(last, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            string cause = answer switch
            {
                Submission.Refused refused => refused.Why,
                Submission.Unanswered unanswered => unanswered.Why,
                _ => "the node has not put their transactions into a block",
            };
            throw new RollupStartException(
                $"the load's contracts were not deployed within {SetupLimit.TotalMinutes} minutes: {cause}",
                "look at the node's alarms; a slow machine needs longer slots (--slot)");
        }
    }

    /// <summary>Of twenty transactions eleven are transfers, five transfers of a token, and four swaps; transfers alone where Uniswap is not installed.</summary>
    private TransactionFields Next(LoadAccount from, long number)
    {
        // In place of five of the transfers.
        if (_options.ProgramSeed is { } seed && number % 20 is < 10 and var turn && turn % 2 == 0)
        {
            return FieldsOf(null, RandomProgram.Create(seed, number), RandomProgram.Gas);
        }

        Address to = _senders[Random.Shared.Next(_senders.Length)].Address;
        ulong some = (ulong)Random.Shared.Next(1_000_000);
        return (number % 20, _contracts) switch
        {
            ( >= 16, { } contracts) => FieldsOf(contracts.Router, contracts.SwapData(some % 2 == 0, 1_000_000_000UL + some, from.Address), 250_000),
            ( >= 11, { } contracts) => FieldsOf(contracts.First, DemoContracts.TransferData(to, 1_000UL + some), 100_000),
            _ => FieldsOf(to, [], 21_000) with { Value = 1_000_000_000UL + some },
        };
    }

    private static TransactionFields FieldsOf(DemoCall call) => FieldsOf(call.To, call.Data, call.Gas);

    private static TransactionFields FieldsOf(Address? to, byte[] data, ulong gas) => new() { GasLimit = gas, MaxFeePerGas = MaxFee, MaxPriorityFeePerGas = Tip, To = to, Data = data };
}
