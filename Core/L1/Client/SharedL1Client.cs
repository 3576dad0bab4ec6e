using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Client;

/// <summary>One L1 for many followers in a process: what all of them ask for again and again (blocks, fees) is asked once and told to each. Everything else goes through. Safe for several threads.</summary>
/// <param name="client">L1.</param>
/// <param name="freshness">For how long a block or a fee counts for others too; far below an L1 slot.</param>
/// <param name="time">The clock.</param>
public sealed class SharedL1Client(L1Client client, TimeSpan freshness, TimeProvider time) : IL1Client
{
    private readonly SharedAnswers<L1Block?> _blocks = new(freshness, time);
    private readonly SharedAnswers<UInt256> _fees = new(freshness, time);

    /// <inheritdoc/>
    public string Endpoint => client.Endpoint;

    /// <inheritdoc/>
    public void Distrust()
    {
        client.Distrust();
        _blocks.Clear();
        _fees.Clear();
    }

    /// <inheritdoc/>
    public Task<L1Block?> GetBlockAsync(BlockTag block, CancellationToken cancellationToken = default) =>
        _blocks.AskAsync(block.Text, () => client.GetBlockAsync(block, CancellationToken.None), cancellationToken);

    /// <inheritdoc/>
    public Task<L1Block?> GetBlockAsync(Hash256 hash, CancellationToken cancellationToken = default) =>
        _blocks.AskAsync(hash.ToString(), () => client.GetBlockAsync(hash, CancellationToken.None), cancellationToken);

    /// <inheritdoc/>
    public Task<L1Block?> GetKeptBlockAsync(ulong number, CancellationToken cancellationToken = default) =>
        client.GetKeptBlockAsync(number, cancellationToken);

    /// <inheritdoc/>
    IReadOnlyList<EndpointStatus> IL1Client.Report(DateTimeOffset chainTime) =>
        ((IL1Client)client).Report(chainTime);

    /// <inheritdoc/>
    public Task<ulong> GetChainIdAsync(
        CancellationToken cancellationToken = default) =>
        client.GetChainIdAsync(cancellationToken);

    /// <inheritdoc/>
    public Task<ulong> GetNonceAsync(
        Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        client.GetNonceAsync(account, block, cancellationToken);

    /// <inheritdoc/>
    public Task<UInt256> GetBalanceAsync(
        Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        client.GetBalanceAsync(account, block, cancellationToken);

    /// <inheritdoc/>
    public Task<Hash256> GetStorageAsync(
        Address account, UInt256 slot, BlockTag block, CancellationToken cancellationToken = default) =>
        client.GetStorageAsync(account, slot, block, cancellationToken);

    /// <inheritdoc/>
    public Task<Bytes> GetCodeAsync(
        Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        client.GetCodeAsync(account, block, cancellationToken);

    /// <inheritdoc/>
    public Task<CallOutcome> CallAsync(
        L1Call call, BlockTag block, CancellationToken cancellationToken = default) =>
        client.CallAsync(call, block, cancellationToken);

    /// <inheritdoc/>
    public Task<ulong> EstimateGasAsync(
        L1Call call, CancellationToken cancellationToken = default) =>
        client.EstimateGasAsync(call, cancellationToken);

    /// <inheritdoc/>
    public Task<UInt256> GetPriorityFeeAsync(CancellationToken cancellationToken = default) =>
        _fees.AskAsync("priority", () => client.GetPriorityFeeAsync(CancellationToken.None), cancellationToken);

    /// <inheritdoc/>
    public Task<UInt256> GetBlobBaseFeeAsync(CancellationToken cancellationToken = default) =>
        _fees.AskAsync("blob", () => client.GetBlobBaseFeeAsync(CancellationToken.None), cancellationToken);

    /// <inheritdoc/>
    public Task<SendOutcome> SendAsync(
        ReadOnlyMemory<byte> raw, CancellationToken cancellationToken = default) =>
        client.SendAsync(raw, cancellationToken);

    /// <inheritdoc/>
    public Task SendToOthersAsync(IReadOnlyList<Bytes> raws, CancellationToken cancellationToken = default) =>
        client.SendToOthersAsync(raws, cancellationToken);

    /// <inheritdoc/>
    public Task<L1Receipt?> GetReceiptAsync(
        Hash256 transaction, CancellationToken cancellationToken = default) =>
        client.GetReceiptAsync(transaction, cancellationToken);

    /// <inheritdoc/>
    public Task<ImmutableArray<L1Log>> GetLogsAsync(
        LogFilter filter, CancellationToken cancellationToken = default) =>
        client.GetLogsAsync(filter, cancellationToken);

    /// <inheritdoc/>
    public Task<L1Logs> GetFirstLogsAsync(
        LogFilter filter, CancellationToken cancellationToken = default) =>
        client.GetFirstLogsAsync(filter, cancellationToken);

    /// <inheritdoc/>
    public Task<ImmutableArray<L1Log>?> GetLogsAsync(
        L1Block block, Address contract, CancellationToken cancellationToken = default) =>
        client.GetLogsAsync(block, contract, cancellationToken);

    /// <inheritdoc/>
    public Task<ImmutableArray<L1Log>> GetOthersLogsAsync(
        LogFilter filter, Hash256 topic, CancellationToken cancellationToken = default) =>
        client.GetOthersLogsAsync(filter, topic, cancellationToken);

    /// <inheritdoc/>
    public Task<L1TransactionData?> GetTransactionAsync(
        Hash256 transaction, CancellationToken cancellationToken = default) =>
        client.GetTransactionAsync(transaction, cancellationToken);

    /// <inheritdoc/>
    public Task<L1TransactionData?> GetTransactionAsync(
        Hash256 transaction, Hash256 block, CancellationToken cancellationToken = default) =>
        client.GetTransactionAsync(transaction, block, cancellationToken);

    /// <inheritdoc/>
    public Task<BlobSchedule> GetBlobScheduleAsync(
        CancellationToken cancellationToken = default) =>
        client.GetBlobScheduleAsync(cancellationToken);
}
