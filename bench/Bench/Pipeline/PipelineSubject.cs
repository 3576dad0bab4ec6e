using System.Collections.Immutable;
using System.Security.Cryptography;
using Cloud.Bench.Clients;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.L1.JsonRpc;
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
    private const int Committee = 48;

    // Above the accounts that a new chain has money for.
    private const int FirstAccount = 1_000;

    private static readonly ulong ChainId = new RollupPlan().ChainId;
    private static readonly UInt256 Ether = 1_000_000_000_000_000_000UL;

    private readonly TestAccount _rich = TestAccount.Of(0);

    /// <inheritdoc/>
    public string Name => "pipeline";

    /// <inheritdoc/>
    public string Summary => "transfers to random recipients from JSON-RPC into blocks, with a committee of 48, beside anvil alone";

    /// <inheritdoc/>
    public async Task RunAsync(BenchRun bench, CancellationToken cancellation)
    {
        if (AnvilProcess.Find() is null)
        {
            throw new InvalidOperationException("anvil is not installed: run npm ci in contracts/.");
        }

        ImmutableArray<TestAccount> senders = [.. Enumerable.Range(FirstAccount, Accounts).Select(TestAccount.Of)];
        Round funding = new([_rich], [.. senders.Select((sender, nonce) => RequestOf(_rich, nonce, sender.Address, Ether * 10UL))], Accounts);
        int unmeasured = bench.Size(WarmUpOfAccount, 1);
        Round warmUp = Sign(senders, 0, unmeasured);
        Round measured = Sign(senders, unmeasured, bench.Size(TransfersOfAccount, 1));
        double ours;
        double landed;
        await using (LocalChain program = await LocalChain.StartAsync(bench.Node, bench.Size(Committee, 4), cancellation))
        {
            await funding.SendAsync(program.RpcUrl, cancellation).ConfigureAwait(false);
            await warmUp.SendAsync(program.RpcUrl, cancellation).ConfigureAwait(false);
            await warmUp.WaitAsync(program.RpcUrl, BlockTag.Safe, cancellation).ConfigureAwait(false);
            ours = await measured.SendAsync(program.RpcUrl, cancellation).ConfigureAwait(false);

            // All of it is on L1 as well, or the rate is none.
            landed = await measured.WaitAsync(program.RpcUrl, BlockTag.Safe, cancellation).ConfigureAwait(false);
        }

        await using AnvilProcess anvil = await AnvilProcess.StartAsync(["--chain-id", $"{ChainId}", "--block-time", "2", "--gas-limit", "10000000000"], cancellation).ConfigureAwait(false);
        await anvil.AskAsync("anvil_setBalance", [_rich.Address.ToString(), (Ether * 10_000UL).ToQuantity()], cancellation).ConfigureAwait(false);
        await funding.SendAsync(anvil.Address, cancellation).ConfigureAwait(false);
        await warmUp.SendAsync(anvil.Address, cancellation).ConfigureAwait(false);
        double theirs = await measured.SendAsync(anvil.Address, cancellation).ConfigureAwait(false);
        int count = measured.Requests.Length;
        bench.AddHigherIsBetter($"{count:N0} transfers from JSON-RPC into blocks, {Round.Connections} connections", "a second", count / ours, count / theirs);
        bench.AddLowerIsBetter("the last of them on L1 after its block", "s", landed);
    }

    private static string RequestOf(TestAccount from, int nonce, Address to, UInt256 value)
    {
        Transaction transfer = from.Sign(new TransactionFields
        {
            ChainId = ChainId, Nonce = (ulong)nonce, MaxFeePerGas = 100_000_000_000, MaxPriorityFeePerGas = 1_000_000, GasLimit = 21_000, To = to, Value = value,
        });
        return Round.RequestOf(transfer);
    }

    /// <summary>Requests of all accounts in turns, so that those of one account go through one connection.</summary>
    private static Round Sign(ImmutableArray<TestAccount> senders, int firstNonce, int each)
    {
        string[] requests = new string[senders.Length * each];
        Parallel.For(0, requests.Length, i => requests[i] = RequestOf(senders[i % senders.Length], firstNonce + (i / senders.Length), RandomRecipient(), 1));
        return new Round(senders, [.. requests], (ulong)(firstNonce + each));
    }

    /// <summary>Each is new, so the trie grows with every transfer.</summary>
    private static Address RandomRecipient() => new(RandomNumberGenerator.GetBytes(Address.Length));
}
