using System.Collections.Immutable;

namespace Cloud.L1.JsonRpc;

/// <summary>Decides between servers that are on different chains. It does no I/O. Not thread-safe.</summary>
/// <remarks>The chain with the most votes is L1. Between equals the order of the list decides.</remarks>
/// <param name="servers">Best first.</param>
/// <param name="votes">Whether a server has a vote now. Stuck ones must lose it, or they exclude a good one.</param>
internal sealed class ChainVote(ImmutableArray<RpcServer> servers, Func<RpcServer, bool> votes)
{
    private readonly Dictionary<(RpcServer, RpcServer), Comparison> _comparisons = [];

    /// <summary>Records whether two servers have the same block at a height.</summary>
    public void Record(RpcServer one, RpcServer other, ulong number, bool isSame) =>
        _comparisons[(one, other)] = _comparisons[(other, one)] = new Comparison(number, isSame);

    /// <summary>Whether the last comparison has found two servers on one chain.</summary>
    public bool Agree(RpcServer one, RpcServer other) =>
        one == other || _comparisons.GetValueOrDefault((one, other)) is { IsSame: true };

    /// <summary>That a server's chain has lost against another; null if it has not.</summary>
    public L1Failure? FindDefeat(RpcServer server) => (
        from rival in servers
        let found = _comparisons.GetValueOrDefault((server, rival))
        where found is { IsSame: false } && votes(rival) && WeightOf(rival).CompareTo(WeightOf(server)) > 0
        select new L1Failure.OnOtherChain(server.Name, rival.Name, found.Number)).FirstOrDefault();

    private (int Votes, int Order) WeightOf(RpcServer server) =>
        (servers.Count(other => votes(other) && Agree(server, other)), -servers.IndexOf(server));

    private sealed record Comparison(ulong Number, bool IsSame);
}
