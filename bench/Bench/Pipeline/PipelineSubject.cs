using System.Collections.Immutable;
using System.Diagnostics;
using Cloud.Bench.Clients;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Transactions;
using Cloud.Settlement.JsonRpc;
using Cloud.Settlement.L1;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Bench.Pipeline;

/// <summary>How many transfers a second a chain takes through JSON-RPC, executes and puts into blocks: the program with its committee, its proofs and an L1 of its own, and anvil alone.</summary>
/// <remarks>Both get the same requests from a third process: some that are not measured, then enough for several slots.</remarks>
public sealed class PipelineSubject : ISubject
{
    private const int Accounts = 256;
    private const int WarmUpOfAccount = 160;
    private const int TransfersOfAccount = 800;
    private const int Connections = 64;
    private const int Committee = 48;

    // Above the accounts that a new chain has money for.
    private const int FirstAccount = 1_000;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);
    private static readonly Address Sink = Address.Parse(new string('d', 40));
    private static readonly ulong ChainId = new RollupPlan().ChainId;
    private static readonly UInt256 Ether = 1_000_000_000_000_000_000UL;

    private readonly TestAccount _rich = TestAccount.Of(0);

    /// <inheritdoc/>
    public string Name => "pipeline";

    /// <inheritdoc/>
    public string Summary => "transfers from JSON-RPC into blocks, with a committee of 48, beside anvil alone";

    /// <inheritdoc/>
    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        if (AnvilProcess.Find() is null)
        {
            throw new InvalidOperationException("anvil is not installed: run npm ci in contracts/.");
        }

        ImmutableArray<TestAccount> senders = [.. Enumerable.Range(FirstAccount, Accounts).Select(TestAccount.Of)];
        Round funding = new([_rich], [.. senders.Select((sender, nonce) => RequestOf(_rich, nonce, sender.Address, Ether * 10UL))], Accounts);
        Round warmUp = Sign(senders, 0, WarmUpOfAccount);
        Round measured = Sign(senders, WarmUpOfAccount, TransfersOfAccount);
        double ours;
        double landed;
        await using (LocalChain program = await LocalChain.StartAsync(Committee, cancellation).ConfigureAwait(false))
        {
            await SendAsync(program.RpcUrl, funding, cancellation).ConfigureAwait(false);
            await SendAsync(program.RpcUrl, warmUp, cancellation).ConfigureAwait(false);
            await WaitAsync(program.RpcUrl, warmUp, BlockTag.Safe, cancellation).ConfigureAwait(false);
            ours = await SendAsync(program.RpcUrl, measured, cancellation).ConfigureAwait(false);

            // All of it is on L1 as well, or the rate is none.
            landed = await WaitAsync(program.RpcUrl, measured, BlockTag.Safe, cancellation).ConfigureAwait(false);
        }

        await using AnvilProcess anvil = await AnvilProcess.StartAsync(["--chain-id", $"{ChainId}", "--block-time", "2", "--gas-limit", "10000000000"], cancellation).ConfigureAwait(false);
        await anvil.AskAsync("anvil_setBalance", [_rich.Address.ToString(), (Ether * 10_000UL).ToQuantity()], cancellation).ConfigureAwait(false);
        await SendAsync(anvil.Address, funding, cancellation).ConfigureAwait(false);
        await SendAsync(anvil.Address, warmUp, cancellation).ConfigureAwait(false);
        double theirs = await SendAsync(anvil.Address, measured, cancellation).ConfigureAwait(false);
        int count = measured.Requests.Length;
        bench.AddHigherIsBetter($"{count:N0} transfers from JSON-RPC into blocks, {Connections} connections", "a second", count / ours, count / theirs);
        bench.AddLowerIsBetter("the last of them on L1 after its block", "s", landed);
    }

    private static string RequestOf(TestAccount from, int nonce, Address to, UInt256 value)
    {
        Transaction transfer = from.Sign(new TransactionFields
        {
            ChainId = ChainId, Nonce = (ulong)nonce, MaxFeePerGas = 100_000_000_000, MaxPriorityFeePerGas = 1_000_000, GasLimit = 21_000, To = to, Value = value,
        });
        return $$"""{"jsonrpc":"2.0","id":1,"method":"eth_sendRawTransaction","params":["{{transfer.Raw}}"]}""";
    }

    /// <summary>Requests of all accounts in turns, so that those of one account go through one connection.</summary>
    private static Round Sign(ImmutableArray<TestAccount> senders, int firstNonce, int each)
    {
        string[] requests = new string[senders.Length * each];
        Parallel.For(0, requests.Length, i => requests[i] = RequestOf(senders[i % senders.Length], firstNonce + (i / senders.Length), Sink, 1));
        return new Round(senders, [.. requests], (ulong)(firstNonce + each));
    }

    /// <summary>Seconds from the first request until every account's last transfer is in a block.</summary>
    private static async Task<double> SendAsync(Uri server, Round round, CancellationToken cancellation)
    {
        RpcLoad load = await RpcClients.RunAsync(server, round.Requests, Math.Min(Connections, round.Senders.Length), null, cancellation).ConfigureAwait(false);
        return load.Refused > 0
            ? throw new InvalidOperationException($"{load.Refused} transfers were refused: {load.Refusal}")
            : load.Seconds + await WaitAsync(server, round, BlockTag.Latest, cancellation).ConfigureAwait(false);
    }

    /// <summary>Seconds until a block has all of a round.</summary>
    private static async Task<double> WaitAsync(Uri server, Round round, BlockTag tag, CancellationToken cancellation)
    {
        long begin = Stopwatch.GetTimestamp();
        using HttpJsonRpc rpc = new(server, TimeSpan.FromMinutes(1), 1 << 20, TimeProvider.System);
        L1Client client = new(rpc);
        foreach (TestAccount sender in round.Senders)
        {
            while ((await client.GetNonceAsync(sender.Address, tag, cancellation).ConfigureAwait(false)).Require() < round.NextNonce)
            {
                await Task.Delay(Poll, cancellation).ConfigureAwait(false);
            }
        }

        return Stopwatch.GetElapsedTime(begin).TotalSeconds;
    }

    /// <summary>Requests, after which all their senders have the same nonce.</summary>
    private sealed record Round(ImmutableArray<TestAccount> Senders, ImmutableArray<string> Requests, ulong NextNonce);
}
