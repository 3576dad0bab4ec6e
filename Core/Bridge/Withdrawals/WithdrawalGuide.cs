using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Bridge.Withdrawals;

/// <summary>Finds out where a withdrawal stands and proves it, from both chains' JSON-RPC alone.</summary>
public sealed class WithdrawalGuide
{
    private readonly PortalReader _portal;
    private readonly IJsonRpc _rpc;
    private readonly L1Client _l2;

    /// <summary>Makes a guide.</summary>
    /// <param name="l1">L1.</param>
    /// <param name="l2">The L2's JSON-RPC.</param>
    /// <param name="portal">The portal of the rollup.</param>
    public WithdrawalGuide(IL1Client l1, IJsonRpc l2, in Address portal)
    {
        ArgumentNullException.ThrowIfNull(l2);
        _portal = new PortalReader(l1, portal);
        _rpc = l2;
        _l2 = new L1Client(l2);
    }

    /// <summary>The portal of a rollup.</summary>
    /// <param name="l1">L1.</param>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Its address; null for a rollup that has none.</returns>
    public static async Task<Address?> FindPortalAsync(
        IL1Client l1, Address rollup, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(l1);
        return await l1.ViewAsync(rollup, RollupAbi.Portal, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The withdrawals of an L2 transaction.</summary>
    /// <param name="transaction">The transaction.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The withdrawals and their block; no block where the transaction is in none yet.</returns>
    public async Task<(ImmutableArray<Withdrawal> Withdrawals, ulong? Block)> FindAsync(
        Hash256 transaction, CancellationToken cancellationToken = default) =>
        await _l2.GetReceiptAsync(transaction, cancellationToken).ConfigureAwait(false) is { } receipt
            ? ([.. receipt.Logs.Select(Withdrawal.Read).OfType<Withdrawal>()], receipt.BlockNumber)
            : ([], null);

    /// <summary>Where a withdrawal stands, and what comes next.</summary>
    /// <param name="withdrawal">The withdrawal.</param>
    /// <param name="block">Its L2 block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Its way.</returns>
    public async Task<WithdrawalWay> FindWayAsync(
        Withdrawal withdrawal, ulong block, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(withdrawal);
        WithdrawalStage stage =
            await _portal.FindStageAsync(withdrawal.Hash, block, cancellationToken).ConfigureAwait(false);
        bool isWaiting = stage is WithdrawalStage.Waiting;
        return WithdrawalWay.Of(
            stage, isWaiting && await HasAsync("safe", block, cancellationToken).ConfigureAwait(false), isWaiting && await HasAsync("proven", block, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Proves a withdrawal.</summary>
    /// <param name="withdrawal">The withdrawal.</param>
    /// <param name="output">The place of an output that has it. The proof may be against a newer one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>Calldata for the portal.</returns>
    public Task<Bytes> ProveAsync(Withdrawal withdrawal, ulong output, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(withdrawal);
        return new WithdrawalProver(_portal, new RpcL2Reader(_rpc)).ProveAsync(withdrawal, output, cancellationToken);
    }

    /// <summary>Whether a tip of the L2 has reached a block; not where a node does not know the tip.</summary>
    private async Task<bool> HasAsync(string tip, ulong block, CancellationToken cancellationToken) =>
        await _rpc.CallAsync("eth_getBlockByNumber", new JsonArray(tip, false), cancellationToken).OrDefaultAsync()
            .ConfigureAwait(false) is { ValueKind: JsonValueKind.Object } header
        && UInt256.TryParse(header.GetProperty("number").GetString(), out UInt256 number) && number >= block;
}
