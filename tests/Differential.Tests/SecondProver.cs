using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Building;
using Cloud.Harness;

namespace Cloud.Differential.Tests;

/// <summary>The execution of preconf-prover in a process of Node.js. It keeps a state of its own.</summary>
internal sealed class SecondProver : IDisposable
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(5);

    private readonly Process _process = Process.Start(
        new ProcessStartInfo("node", ["--import", "tsx", "tests/third-evm.ts"])
        {
            WorkingDirectory = Checkout.PathOf("clients/prover"),
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;

    /// <summary>Forgets the chain before, and begins one with these accounts.</summary>
    public Task StartChainAsync(Fork fork, JsonObject alloc) =>
        AskAsync(new { chainId = TransactionGenerator.ChainId, isOsaka = fork >= Fork.Osaka, alloc });

    /// <summary>Executes a block, and compares gas, receipts, bloom and state root with the node's.</summary>
    /// <returns>The first difference in words, or null.</returns>
    public Task<string?> CompareAsync(ChunkPrefix block, Address? vault, bool isKept) =>
        AskAsync(block.Header, block.Transactions, block.Receipts, vault, isKept);

    /// <summary>Whether the prover refuses to begin a block with this transaction.</summary>
    public async Task<bool> RefusesAsync(BlockHeader header, Transaction transaction) =>
        await AskAsync(header, [transaction], [], vault: null, isKept: false) is { } difference
        && difference.Contains("validity is valid", StringComparison.Ordinal);

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.Dispose();
    }

    private Task<string?> AskAsync(
        BlockHeader header, IEnumerable<Transaction> transactions, IEnumerable<Receipt> receipts, Address? vault,
        bool isKept) =>
        AskAsync(new
        {
            header = Hex.Encode(header.Encode()),
            transactions = transactions.Select(transaction => Hex.Encode(transaction.Raw.Span)),
            receipts = receipts.Select(receipt => Hex.Encode(receipt.Encode())),
            vault = vault?.ToString(),
            isKept,
        });

    private async Task<string?> AskAsync(object request)
    {
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(LongestWait);
        await _process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(request).AsMemory(), limit.Token);
        return JsonSerializer.Deserialize<string>(await _process.StandardOutput.ReadLineAsync(limit.Token)
            ?? throw new DifferenceException("The second prover has crashed. Its error is on the standard error."));
    }
}
