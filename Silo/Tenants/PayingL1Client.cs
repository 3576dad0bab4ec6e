using System.Collections.Immutable;
using System.Threading.Channels;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.L1;

namespace Cloud.Silo.Tenants;

/// <summary>L1 for those who send the rollup's transactions. Each receipt that they read is one of its costs.</summary>
internal sealed class PayingL1Client(IL1Client l1) : IL1Client
{
    // Hours of receipts, should the store be down. A sender never waits for it.
    private readonly Channel<L1Receipt> _receipts = Channel.CreateBounded<L1Receipt>(16_384);

    /// <summary>The receipts that were read, many of them more than once.</summary>
    public ChannelReader<L1Receipt> Receipts => _receipts.Reader;

    public string Endpoint => l1.Endpoint;

    public void Distrust() => l1.Distrust();

    public async Task<L1Result<L1Receipt?>> GetReceiptAsync(
        Hash256 transaction, CancellationToken cancellationToken = default)
    {
        L1Result<L1Receipt?> result = await l1.GetReceiptAsync(transaction, cancellationToken).ConfigureAwait(false);
        if (result.TryGet(out L1Receipt? receipt, out _) && receipt is not null)
        {
            _receipts.Writer.TryWrite(receipt with { Logs = [] });
        }

        return result;
    }

    public Task<L1Result<ulong>> GetChainIdAsync(CancellationToken cancellationToken = default) =>
        l1.GetChainIdAsync(cancellationToken);

    public Task<L1Result<L1Block?>> GetBlockAsync(BlockTag block, CancellationToken cancellationToken = default) =>
        l1.GetBlockAsync(block, cancellationToken);

    public Task<L1Result<L1Block?>> GetBlockAsync(Hash256 hash, CancellationToken cancellationToken = default) =>
        l1.GetBlockAsync(hash, cancellationToken);

    public Task<L1Result<ulong>> GetNonceAsync(
        Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        l1.GetNonceAsync(account, block, cancellationToken);

    public Task<L1Result<UInt256>> GetBalanceAsync(
        Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        l1.GetBalanceAsync(account, block, cancellationToken);

    public Task<L1Result<Bytes>> GetCodeAsync(
        Address account, BlockTag block, CancellationToken cancellationToken = default) =>
        l1.GetCodeAsync(account, block, cancellationToken);

    public Task<L1Result<CallOutcome>> CallAsync(
        L1Call call, BlockTag block, CancellationToken cancellationToken = default) =>
        l1.CallAsync(call, block, cancellationToken);

    public Task<L1Result<ulong>> EstimateGasAsync(L1Call call, CancellationToken cancellationToken = default) =>
        l1.EstimateGasAsync(call, cancellationToken);

    public Task<L1Result<UInt256>> GetPriorityFeeAsync(CancellationToken cancellationToken = default) =>
        l1.GetPriorityFeeAsync(cancellationToken);

    public Task<L1Result<UInt256>> GetBlobBaseFeeAsync(CancellationToken cancellationToken = default) =>
        l1.GetBlobBaseFeeAsync(cancellationToken);

    public Task<L1Result<SendOutcome>> SendAsync(
        ReadOnlyMemory<byte> raw, CancellationToken cancellationToken = default) =>
        l1.SendAsync(raw, cancellationToken);

    public Task<L1Result<ImmutableArray<L1Log>>> GetLogsAsync(
        LogFilter filter, CancellationToken cancellationToken = default) =>
        l1.GetLogsAsync(filter, cancellationToken);

    public Task<L1Result<L1Logs>> GetFirstLogsAsync(LogFilter filter, CancellationToken cancellationToken = default) =>
        l1.GetFirstLogsAsync(filter, cancellationToken);

    public Task<L1Result<ImmutableArray<L1Log>?>> GetLogsAsync(
        L1Block block, Address contract, CancellationToken cancellationToken = default) =>
        l1.GetLogsAsync(block, contract, cancellationToken);

    public Task<L1Result<L1TransactionData?>> GetTransactionAsync(
        Hash256 transaction, CancellationToken cancellationToken = default) =>
        l1.GetTransactionAsync(transaction, cancellationToken);

    public Task<L1Result<L1TransactionData?>> GetTransactionAsync(
        Hash256 transaction, Hash256 block, CancellationToken cancellationToken = default) =>
        l1.GetTransactionAsync(transaction, block, cancellationToken);

    public Task<L1Result<BlobSchedule>> GetBlobScheduleAsync(CancellationToken cancellationToken = default) =>
        l1.GetBlobScheduleAsync(cancellationToken);
}
