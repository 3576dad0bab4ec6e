using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Client;

/// <summary>What settlement asks of an L1 execution node.</summary>
/// <remarks>A method throws <see cref="L1Exception"/> if the node gives no usable answer.</remarks>
public interface IL1Client
{
    /// <summary>Who gave the last answer, for messages.</summary>
    string Endpoint { get; }

    /// <summary>Says that the last answer cannot be true: where there are other endpoints, the one that gave it is not asked for a while.</summary>
    void Distrust();

    /// <summary>How each endpoint is doing. Nothing is asked of L1.</summary>
    /// <param name="chainTime">The time by which L1's blocks are made.</param>
    /// <returns>The same endpoints in the same order each time.</returns>
    internal IReadOnlyList<EndpointStatus> Report(DateTimeOffset chainTime) => [];

    /// <summary>The chain id (EIP-155).</summary>
    Task<ulong> GetChainIdAsync(CancellationToken cancellationToken = default);

    /// <summary>A block's header.</summary>
    /// <param name="block">Which one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The header; null where there is no such block.</returns>
    Task<L1Block?> GetBlockAsync(BlockTag block, CancellationToken cancellationToken = default);

    /// <summary>A block's header.</summary>
    /// <param name="hash">Which one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The header; null where the node does not know it.</returns>
    Task<L1Block?> GetBlockAsync(Hash256 hash, CancellationToken cancellationToken = default);

    /// <summary>A block's header, if the node still has the block's content: it may keep headers for longer.</summary>
    /// <param name="number">Its height.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The header; null where there is no such block.</returns>
    Task<L1Block?> GetKeptBlockAsync(ulong number, CancellationToken cancellationToken = default) =>
        GetBlockAsync(BlockTag.Of(number), cancellationToken);

    /// <summary>An account's next nonce.</summary>
    /// <param name="account">The account.</param>
    /// <param name="block">As of when; <see cref="BlockTag.Pending"/> counts the pool too.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<ulong> GetNonceAsync(Address account, BlockTag block, CancellationToken cancellationToken = default);

    /// <summary>An account's balance in wei.</summary>
    /// <param name="account">The account.</param>
    /// <param name="block">As of when.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<UInt256> GetBalanceAsync(Address account, BlockTag block, CancellationToken cancellationToken = default);

    /// <summary>A word of an account's storage.</summary>
    /// <param name="account">The account.</param>
    /// <param name="slot">Which word.</param>
    /// <param name="block">As of when.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<Hash256> GetStorageAsync(
        Address account, UInt256 slot, BlockTag block, CancellationToken cancellationToken = default) =>
        Task.FromException<Hash256>(
            new L1Exception(new L1Failure.Unavailable($"The client of L1 endpoint {Endpoint} cannot read storage.")));

    /// <summary>An account's code.</summary>
    /// <param name="account">The account.</param>
    /// <param name="block">As of when.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<Bytes> GetCodeAsync(Address account, BlockTag block, CancellationToken cancellationToken = default);

    /// <summary>Runs a call without changing anything.</summary>
    /// <param name="call">The call.</param>
    /// <param name="block">On which state.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<CallOutcome> CallAsync(L1Call call, BlockTag block, CancellationToken cancellationToken = default);

    /// <summary>Gas that a call needs as a transaction.</summary>
    /// <param name="call">The call.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<ulong> EstimateGasAsync(L1Call call, CancellationToken cancellationToken = default);

    /// <summary>The tip in wei that got transactions into recent blocks.</summary>
    Task<UInt256> GetPriorityFeeAsync(CancellationToken cancellationToken = default);

    /// <summary>The price of blob gas in the next block, in wei.</summary>
    Task<UInt256> GetBlobBaseFeeAsync(CancellationToken cancellationToken = default);

    /// <summary>Sends a signed transaction, with its blobs where it has some.</summary>
    /// <param name="raw">Its network form.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<SendOutcome> SendAsync(ReadOnlyMemory<byte> raw, CancellationToken cancellationToken = default);

    /// <summary>Offers signed transactions to the endpoints that are not in use, whatever they answer.</summary>
    /// <param name="raws">Their network forms, in nonce order.</param>
    /// <param name="cancellationToken">Ends the uploads.</param>
    Task SendToOthersAsync(IReadOnlyList<Bytes> raws, CancellationToken cancellationToken = default) =>
        Task.CompletedTask;

    /// <summary>A mined transaction's receipt.</summary>
    /// <param name="transaction">Its hash.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The receipt; null while it is not in the chain.</returns>
    Task<L1Receipt?> GetReceiptAsync(Hash256 transaction, CancellationToken cancellationToken = default);

    /// <summary>Events of a contract in a range of blocks, in the chain's order, as the node's index of events has them.</summary>
    /// <param name="filter">Contract and range.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<ImmutableArray<L1Log>> GetLogsAsync(LogFilter filter, CancellationToken cancellationToken = default);

    /// <summary>The first events of a range of blocks: as much as the node gives at once.</summary>
    /// <param name="filter">Contract and range.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The events, and how far they go: at least one block.</returns>
    async Task<L1Logs> GetFirstLogsAsync(LogFilter filter, CancellationToken cancellationToken = default) =>
        new(filter.To, await GetLogsAsync(filter, cancellationToken).ConfigureAwait(false));

    /// <summary>The events of a contract in a block, as the node's index of events has them.</summary>
    /// <param name="block">The block.</param>
    /// <param name="contract">The contract.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The events in order; null where the node has no such block any more.</returns>
    Task<ImmutableArray<L1Log>?> GetLogsAsync(
        L1Block block, Address contract, CancellationToken cancellationToken = default);

    /// <summary>What the endpoints that are not in use give as events of one kind. Nothing of it is checked.</summary>
    /// <param name="filter">Contract and range.</param>
    /// <param name="topic">The kind.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The events of all that answer.</returns>
    Task<ImmutableArray<L1Log>> GetOthersLogsAsync(
        LogFilter filter, Hash256 topic, CancellationToken cancellationToken = default) =>
        Task.FromResult<ImmutableArray<L1Log>>([]);

    /// <summary>A transaction's input and blob hashes.</summary>
    /// <param name="transaction">Its hash.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The transaction; null where the node does not know it.</returns>
    Task<L1TransactionData?> GetTransactionAsync(Hash256 transaction, CancellationToken cancellationToken = default);

    /// <summary>A mined transaction's input and blob hashes, however old it is: nodes find transactions by their hash for about a year, and in their block for ever.</summary>
    /// <param name="transaction">Its hash.</param>
    /// <param name="block">Hash of its block.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The transaction; null where the node has no such block, or the block no such transaction.</returns>
    Task<L1TransactionData?> GetTransactionAsync(
        Hash256 transaction, Hash256 block, CancellationToken cancellationToken = default) =>
        GetTransactionAsync(transaction, cancellationToken);

    /// <summary>The schedule of L1's blob parameters (EIP-7910, EIP-7892).</summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<BlobSchedule> GetBlobScheduleAsync(CancellationToken cancellationToken = default);
}
