using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using LogFilter = Cloud.Execution.Blocks.LogFilter;
using LogSearch = Cloud.Execution.Blocks.LogSearch;

namespace Cloud.Silo.Vault;

/// <summary>Reads the L2 from the process's own replica. A silo need not have a gateway.</summary>
internal sealed class ReplicaL2Reader(ReplicaNode replica) : IL2Reader
{
    private const int MaxLogs = 1_000_000;

    private static readonly LogFilter Messages = new([Withdrawal.MessagePasser], []);

    public string Endpoint => "the node's replica";

    private IStateReader State => replica.View.Latest.State;

    public Task<UInt256> GetBalanceAsync(Address account, CancellationToken cancellationToken) =>
        Answer(State.TryGetAccount(in account, out Account found) ? found.Balance : UInt256.Zero);

    public Task<UInt256> GetStorageAsync(
        Address account, UInt256 slot, CancellationToken cancellationToken) =>
        Answer(State.GetStorage(in account, in slot));

    public Task<(Hash256 StateRoot, Hash256 Hash)?> GetHeaderAsync(
        ulong block, CancellationToken cancellationToken) => Answer<(Hash256 StateRoot, Hash256 Hash)?>(
            replica.View.FindHeader(block) is { } header ? (header.StateRoot, header.ComputeHash()) : null);

    public IAsyncEnumerable<(Hash256 Root, ImmutableArray<Bytes> Nodes)> ProveAsync(
        Hash256 slot, ulong block, CancellationToken cancellationToken)
    {
        ReplicaView view = replica.View;
        UInt256[] keys = [UInt256.FromBigEndian(slot.ToArray())];
        ulong[] blocks = [block, view.NumberOf(Replica.Views.BlockTag.Proven), view.Latest.Number];
        return blocks.Select(number => view.Prove(number, Withdrawal.MessagePasser, keys)).OfType<AccountProof>()
            .Select(static proof => (proof.StorageRoot, proof.Storage[0].Nodes)).ToAsyncEnumerable();
    }

    public Task<IReadOnlyList<Withdrawal>?> GetWithdrawalsAsync(
        ulong first, ulong last, CancellationToken cancellationToken)
    {
        ReplicaView view = replica.View;
        return Answer<IReadOnlyList<Withdrawal>?>(view.HasLogs(Messages, first)
            && view.FindLogs(Messages, first, last, MaxLogs, cancellationToken) is LogSearch.Found found
            ? [.. found.Logs.Select(static stored => stored.Log)
                .Select(static log => Withdrawal.Read(new(log.Address, log.Topics, log.Data, 0, default, default, 0)))
                .OfType<Withdrawal>()]
            : null);
    }

    private static Task<T> Answer<T>(T value) => Task.FromResult<T>(value);
}
