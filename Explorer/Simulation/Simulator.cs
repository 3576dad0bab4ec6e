using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Ethereum.Tries;
using Cloud.Execution.Building;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.Simulation;
using Cloud.Execution.State;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Simulation;

/// <summary>Runs blocks that do not exist, one on top of the other (eth_simulateV1).</summary>
/// <param name="chain">The chain.</param>
/// <param name="scene">The block below the first one, and the state after it.</param>
/// <param name="request">What to run.</param>
/// <param name="options">Bounds.</param>
/// <param name="cancellationToken">The caller is gone, or the time is over.</param>
internal sealed class Simulator(ChainReader chain, Scene scene, SimulationRequest request, RpcOptions options, CancellationToken cancellationToken)
{
    private readonly Dictionary<ulong, Hash256> _hashes = [];
    private readonly ulong _blockTime = Math.Max(1, (ulong)chain.Genesis.Timing.Chunk.TotalSeconds);
    private BlockHeader _parent = scene.Header;
    private Hash256 _parentHash = scene.Header.ComputeHash();
    private IStateReader _state = scene.State;
    private ulong _gasLeft = options.CallGasLimit;

    // Where the ground has a trie, the blocks get true state roots.
    private IStateLayer? _layer = scene.State as IStateLayer;

    /// <summary>Unix seconds that the first block has at least, unless the request gives its time.</summary>
    public ulong Earliest { get; init; }

    /// <summary>The blocks that were run.</summary>
    public List<SimulatedBlock> Blocks { get; } = [];

    /// <summary>Runs all blocks.</summary>
    /// <param name="execution">The runner to use.</param>
    /// <returns>Why the simulation is void, or null.</returns>
    public RpcError? Run(BlockExecution execution)
    {
        foreach (SimulationRequest.Block wanted in request.Blocks)
        {
            ulong number = wanted.Overrides.Number ?? (_parent.Number + 1);
            if (number <= _parent.Number)
            {
                return new RpcError(SimulationErrors.BlockNumber, $"block numbers must be in order: {number} <= {_parent.Number}");
            }

            if (number - scene.Header.Number > (ulong)options.MaxSimulatedBlocks)
            {
                return new RpcError(SimulationErrors.ClientLimit, $"too many blocks: at most {options.MaxSimulatedBlocks} above the one that is named");
            }

            // Numbers that were left out are empty blocks.
            while (_parent.Number + 1 < number)
            {
                if (RunBlock(execution, new SimulationRequest.Block(new BlockOverride(), [], [])) is { } gapError)
                {
                    return gapError;
                }
            }

            if (RunBlock(execution, wanted) is { } error)
            {
                return error;
            }
        }

        return null;
    }

    private RpcError? RunBlock(BlockExecution execution, SimulationRequest.Block wanted)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ulong timestamp = wanted.Overrides.Timestamp
            ?? Math.Max(_parent.Timestamp + _blockTime, Blocks.Count == 0 ? Earliest : 0);
        if (timestamp <= _parent.Timestamp)
        {
            return new RpcError(SimulationErrors.BlockTime, $"block timestamps must be in order: {timestamp} <= {_parent.Timestamp}");
        }

        BlockContext context = wanted.Overrides.Apply(new BlockContext
        {
            ChainId = scene.Block.ChainId,
            Number = _parent.Number + 1,
            Timestamp = timestamp,
            Coinbase = _parent.FeeRecipient,
            GasLimit = _parent.GasLimit,
            BaseFee = request.Validates ? chain.Rules.BaseFeeAfter(_parent) : UInt256.Zero,
            BaseFeeVault = scene.Block.BaseFeeVault,
            BlockHashes = new SimulatedHashes(_hashes, scene.Block.BlockHashes!),
        });
        ForkRules rules = chain.Rules.Chain.RulesAt(timestamp);
        if (StateOverrides.MovePrecompiles(ref context, rules, wanted.States) is { } misplaced)
        {
            return RpcError.Server(misplaced);
        }

        StateChanges overridden = StateOverrides.ToChanges(_state, wanted.States);
        IStateReader before = wanted.States.Count == 0 ? _state : new OverlaidState(_state, overridden);
        execution.Open(before, rules, context);
        execution.RunSystemCalls(in _parentHash, wanted.BeaconRoot);
        List<Transaction> transactions = [];
        List<Receipt> receipts = [];
        List<SimulatedCall> calls = [];
        Dictionary<Address, ulong> nonces = [];
        foreach (CallRequest call in wanted.Calls)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ulong room = Math.Min(_gasLeft, context.GasLimit > execution.GasUsed ? context.GasLimit - execution.GasUsed : 0);
            ulong nonce = call.HasNonce ? call.Fields.Nonce
                : nonces.TryGetValue(call.Sender, out ulong next) ? next
                : before.TryGetAccount(call.Sender, out Account account) ? account.Nonce : 0;
            TransactionFields fields = call.Fields with { Nonce = nonce, GasLimit = call.HasGas ? call.Fields.GasLimit : room };
            if (fields.GasLimit > _gasLeft)
            {
                return new RpcError(SimulationErrors.ClientLimit, $"gas limit of the request is reached: at most {options.CallGasLimit} for all calls together");
            }

            TransferTracer? tracer = request.TraceTransfers ? new TransferTracer() : null;
            TransactionResult result = request.Validates ? execution.ExecuteUnsigned(fields, call.Sender, tracer) : execution.Simulate(fields, call.Sender, tracer, keep: true);
            if (result is not TransactionResult.Included included)
            {
                return SimulationErrors.Of(((TransactionResult.Refused)result).Refusal);
            }

            _gasLeft -= Math.Min(_gasLeft, included.GasUsed);
            nonces[call.Sender] = nonce + 1;
            transactions.Add(Transaction.Unsigned(fields, call.Sender));
            receipts.Add(included.Receipt);
            calls.Add(new SimulatedCall(included.Execution!, included.GasUsed, Math.Max(included.GasUsed, fields.GasLimit - (ulong)included.Execution!.GasLeft), tracer?.Logs ?? included.Receipt.Logs));
        }

        return Seal(context, wanted.BeaconRoot, overridden, execution, transactions, receipts, calls);
    }

    private RpcError? Seal(
        BlockContext context, Hash256 beaconRoot, StateChanges changes, BlockExecution execution,
        List<Transaction> transactions, List<Receipt> receipts, List<SimulatedCall> calls)
    {
        StateChanges made = execution.TakeChanges();
        _state = changes.Accounts.Count == 0 ? new OverlaidState(_state, made) : new OverlaidState(new OverlaidState(_state, changes), made);
        StateChanges both = new();
        both.Append(changes);
        both.Append(made);
        try
        {
            _layer = _layer?.Extend(both);
        }
        catch (ForkDiscardedException)
        {
            return new RpcError(RpcErrorCode.Pruned, "pruned history unavailable: the state was given up while it was read");
        }

        BlockHeader header = new()
        {
            ParentHash = _parentHash,
            FeeRecipient = context.Coinbase,
            StateRoot = _layer?.Root ?? Hash256.Zero,
            TransactionsRoot = Block.TransactionsRootOf(transactions),
            ReceiptsRoot = Block.ReceiptsRootOf(receipts),
            LogsBloom = Bloom.Of([.. receipts.SelectMany(receipt => receipt.Logs)]),
            Number = context.Number,
            GasLimit = context.GasLimit,
            GasUsed = execution.GasUsed,
            Timestamp = context.Timestamp,
            PrevRandao = context.PrevRandao,
            BaseFeePerGas = context.BaseFee,
            ParentBeaconBlockRoot = beaconRoot,
            RequestsHash = KnownHashes.EmptyRequests,
        };
        _parent = header;
        _parentHash = header.ComputeHash();
        _hashes[header.Number] = _parentHash;
        Blocks.Add(new SimulatedBlock(header, _parentHash, [.. transactions], [.. receipts], [.. calls]));
        return null;
    }

    private sealed class SimulatedHashes(Dictionary<ulong, Hash256> simulated, IBlockHashes below) : IBlockHashes
    {
        public Hash256 GetBlockHash(ulong number) =>
            simulated.TryGetValue(number, out Hash256 hash) ? hash : below.GetBlockHash(number);
    }
}
