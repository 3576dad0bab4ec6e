using System.Globalization;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.State;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Blocks;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using NodeTag = Cloud.Replica.Views.BlockTag;

namespace Cloud.Gateway.Eth;

/// <summary>Finds blocks and states that callers name, each in one view of the chain, so that an answer never mixes two moments.</summary>
internal sealed class ChainReader
{
    /// <summary>Makes a reader.</summary>
    /// <param name="node">The node.</param>
    public ChainReader(ReplicaNode node) => (Node, Replayed) = (node, new ReplayedParts(node.Memory.OpenHistory()));

    /// <summary>The node.</summary>
    public ReplicaNode Node { get; }

    /// <summary>Where the trace of a transaction can begin.</summary>
    public ReplayedParts Replayed { get; }

    /// <summary>The rollup.</summary>
    public GenesisConfig Genesis => Node.Genesis;

    /// <summary>What a next block would be like.</summary>
    public BlockRules Rules => Node.Rules;

    /// <summary>The chain right now. What names a block reads <see cref="RpcCall.Chain"/> instead.</summary>
    public ReplicaView View => Node.View;

    /// <summary>Finds the block that a caller names.</summary>
    /// <param name="view">The view to look in.</param>
    /// <param name="reference">Which block.</param>
    /// <returns>The block; null where there is none, or where it is not kept any more.</returns>
    public static BlockView? FindBlock(ReplicaView view, BlockReference reference) => reference switch
    {
        BlockReference.Tagged { Tag: JsonRpc.BlockTag.Committed } =>
            view.Committed is { } tip ? view.FindBlock(tip.Number) : null,
        BlockReference.Tagged tagged => view.FindBlock(TagOf(tagged.Tag)),
        // A number names one block for ever: what is under construction has tags.
        BlockReference.ByNumber byNumber => byNumber.Number <= view.Latest.Number ? view.FindBlock(byNumber.Number) : null,
        // Receipts of every unsealed block have this hash, so it cannot say which block the caller means.
        BlockReference.ByHash { Hash.IsZero: true } => null,
        BlockReference.ByHash byHash => view.FindBlock(byHash.Hash),
        BlockReference.ByAnchor byAnchor => view.FindAnchor(byAnchor.Anchor) is { } anchor ? view.FindBlock(anchor.Number) : null,
        _ => throw new InvalidOperationException("Not a known reference."),
    };

    /// <summary>Finds the header that a caller names, also where its block is pruned.</summary>
    /// <param name="view">The view to look in.</param>
    /// <param name="reference">Which block.</param>
    /// <returns>A block that may lack its transactions and receipts; null where there is no header.</returns>
    public static BlockView? FindHeader(ReplicaView view, BlockReference reference) => FindBlock(view, reference)
        ?? (NumberOf(view, reference) is { } number && number < view.Oldest && view.FindHeader(number) is { } header
            ? new BlockView(header, header.ComputeHash(), [], [])
            : null);

    /// <summary>The height that a caller names.</summary>
    /// <param name="view">The view to look in.</param>
    /// <param name="reference">Which block.</param>
    /// <returns>The height, which need not exist; null where a hash is not known, or a tag has no block.</returns>
    public static ulong? NumberOf(ReplicaView view, BlockReference reference) => reference switch
    {
        BlockReference.Tagged { Tag: JsonRpc.BlockTag.Committed } => view.Committed?.Number,
        BlockReference.Tagged tagged => view.NumberOf(TagOf(tagged.Tag)),
        BlockReference.ByNumber byNumber => byNumber.Number,
        BlockReference.ByHash byHash => FindBlock(view, reference)?.Number ?? view.FindPrunedBlock(byHash.Hash),
        _ => FindBlock(view, reference)?.Number,
    };

    /// <summary>Finds the state after the block that a caller names.</summary>
    /// <param name="moment">The chain.</param>
    /// <param name="reference">Which block.</param>
    /// <param name="state">The state.</param>
    /// <returns>Why there is none, or null.</returns>
    public static RpcError? FindState(ChainMoment moment, BlockReference reference, out IStateReader state)
    {
        ReplicaView view = moment.View;
        reference = moment.ForState(reference);
        IStateReader? found = reference is BlockReference.Tagged { Tag: not JsonRpc.BlockTag.Committed } tagged
            ? view.FindState(TagOf(tagged.Tag))
            : null;
        if (found is null && NumberOf(view, reference) is { } number && (reference is not BlockReference.ByNumber || number <= view.Latest.Number))
        {
            found = view.FindState(number);
            if (found is null && number <= view.Latest.Number)
            {
                state = null!;
                return PrunedErrors.OfState(view, number);
            }
        }

        state = found!;
        return found is null ? PrunedErrors.OfBlock(view, reference) ?? HeaderNotFound : null;
    }

    /// <summary>Finds the block that a caller names, and the state after it, to run calls there.</summary>
    /// <param name="moment">The chain.</param>
    /// <param name="reference">Which block.</param>
    /// <param name="scene">Both.</param>
    /// <returns>Why there is none, or null.</returns>
    public RpcError? FindScene(ChainMoment moment, BlockReference reference, out Scene scene)
    {
        scene = null!;
        ReplicaView view = moment.View;
        reference = moment.ForState(reference);
        if (FindHeader(view, reference) is not { } block)
        {
            return PrunedErrors.OfBlock(view, reference) ?? HeaderNotFound;
        }

        RpcError? error = FindState(moment, reference, out IStateReader state);
        scene = new Scene(block.Header, state, ContextOf(block.Header, view), Rules.Chain.RulesAt(block.Header.Timestamp));
        return error;
    }

    /// <summary>What the EVM sees of a block.</summary>
    /// <param name="header">The block.</param>
    /// <param name="view">Where earlier blocks are looked up.</param>
    /// <returns>The context.</returns>
    public BlockContext ContextOf(BlockHeader header, ReplicaView view) => new()
    {
        ChainId = Genesis.Chain.ChainId,
        Number = header.Number,
        Timestamp = header.Timestamp,
        Coinbase = header.FeeRecipient,
        GasLimit = header.GasLimit,
        BaseFee = header.BaseFeePerGas,
        BaseFeeVault = Genesis.Fees.Vault,
        PrevRandao = header.PrevRandao,
        BlockHashes = new ViewHashes(view),
    };

    /// <summary>The base fee of the block that transactions sent now are for.</summary>
    /// <param name="view">The chain.</param>
    /// <returns>In wei.</returns>
    public UInt256 NextBaseFee(ReplicaView view) => view.Pending is { IsComplete: false } open ? open.Header.BaseFeePerGas
        : Rules.BaseFeeAfter(view.Pending is { } pending ? pending.Header : view.Latest.Header);

    /// <summary>There is no such block.</summary>
    public static RpcError HeaderNotFound { get; } = RpcError.Server("header not found");

    /// <summary>There is no such block, in go-ethereum's words for methods that want one.</summary>
    public static RpcError BlockNotFound(ReplicaView view, BlockReference reference) => PrunedErrors.OfBlock(view, reference) ?? RpcError.Server(reference switch
    {
        BlockReference.ByNumber byNumber => string.Create(CultureInfo.InvariantCulture, $"block #{byNumber.Number} not found"),
        BlockReference.ByHash byHash => $"block {byHash.Hash} not found",
        _ => "block not found",
    });

    private static NodeTag TagOf(JsonRpc.BlockTag tag) => tag switch
    {
        JsonRpc.BlockTag.Pending => NodeTag.Pending,
        JsonRpc.BlockTag.Latest => NodeTag.Latest,
        JsonRpc.BlockTag.Attested => NodeTag.Attested,
        JsonRpc.BlockTag.Locked => NodeTag.Locked,
        JsonRpc.BlockTag.Proven => NodeTag.Proven,
        JsonRpc.BlockTag.Safe => NodeTag.Safe,
        JsonRpc.BlockTag.Finalized => NodeTag.Finalized,
        _ => NodeTag.Earliest,
    };
}
