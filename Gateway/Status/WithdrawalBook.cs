using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Gateway.Status.Documents;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Status;

/// <summary>How far withdrawals have come, by what this node and the portal on L1 say.</summary>
internal sealed class WithdrawalBook(ReplicaNode node, IServiceProvider services)
{
    // Each costs some questions to L1.
    private const int MaxWithdrawals = 16;

    private readonly IL1Client? _l1 = services.GetService<IL1Client>();
    private PortalReader? _portal;
    private BridgePayments? _payments;

    /// <summary>The withdrawals of a transaction.</summary>
    /// <param name="transaction">On the L2.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The document, or why there is none.</returns>
    public async Task<object> FindAsync(Hash256 transaction, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(transaction, cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception)
        {
            return Problems.NotReady($"L1 does not answer: {exception.Message}");
        }
    }

    private async Task<object> ReadAsync(Hash256 transaction, CancellationToken cancellationToken)
    {
        ReplicaView view = node.View;
        if (view.FindTransaction(in transaction) is not { } found)
        {
            return node.Pool.TryGet(in transaction, out _)
                ? new WithdrawalsDocument(transaction, null, [])
                : Problems.NoTransaction(view, in transaction);
        }

        ulong block = found.Block.Number;
        Withdrawal[] withdrawals =
        [
            .. found.Receipt.Logs.Select(log => Withdrawal.Read(new L1Log(log.Address, log.Topics, log.Data, block, found.Block.Hash, transaction, 0))).OfType<Withdrawal>().Take(MaxWithdrawals),
        ];
        if (withdrawals.Length > 0 && await FindPortalAsync(cancellationToken).ConfigureAwait(false) is var (portal, refusal) && portal is null)
        {
            return refusal!;
        }

        ImmutableArray<WithdrawalDocument>.Builder documents = ImmutableArray.CreateBuilder<WithdrawalDocument>(withdrawals.Length);
        foreach (Withdrawal withdrawal in withdrawals)
        {
            WithdrawalStage stage =
                await _portal!.FindStageAsync(withdrawal.Hash, block, cancellationToken).ConfigureAwait(false);
            WithdrawalWay way = WithdrawalWay.Of(stage, view.NumberOf(Replica.Views.BlockTag.Safe) >= block, view.NumberOf(Replica.Views.BlockTag.Proven) >= block);
            WithdrawalDocument document = new(
                withdrawal.Hash, withdrawal.Sender, withdrawal.Target, withdrawal.Value, withdrawal.GasLimit,
                way.Reached, way.PayableAt, way.Next, way.Hold);
            documents.Add(await _payments!.AddAsync(document, withdrawal, cancellationToken).ConfigureAwait(false));
        }

        return new WithdrawalsDocument(transaction, block, documents.MoveToImmutable());
    }

    private async Task<(PortalReader? Portal, ProblemDocument? Refusal)> FindPortalAsync(CancellationToken cancellationToken)
    {
        if (_portal is not null)
        {
            return (_portal, null);
        }

        if (_l1 is null)
        {
            return (null, Problems.NotReady("This gateway has no L1 to ask."));
        }

        Address? address =
            await WithdrawalGuide.FindPortalAsync(_l1, node.Genesis.Rollup, cancellationToken).ConfigureAwait(false);
        _payments = new BridgePayments(_l1, node.Genesis.Rollup, address.GetValueOrDefault());
        _portal = address is { } portal ? new PortalReader(_l1, portal) : null;
        return (_portal, _portal is null ? Problems.NotFound("The rollup is of a version without withdrawals.") : null);
    }
}
