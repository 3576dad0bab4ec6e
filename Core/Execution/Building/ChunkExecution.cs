using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;
using Cloud.Execution.Evm.Journal;
using Cloud.Execution.Processing;
using Cloud.Execution.State;

namespace Cloud.Execution.Building;

/// <summary>Runs a chunk part by part, and gives the header after each: what builder and verifier have in common, so that they cannot disagree. Not safe for several threads.</summary>
internal sealed partial class ChunkExecution : IDisposable
{
    private const int MaxIdleRunners = 8;

    private static readonly ConcurrentBag<BlockExecution> IdleRunners = [];

    private readonly IStateLayer _parent;
    private readonly List<Transaction> _transactions = [];
    private readonly List<Address> _senders = [];
    private readonly List<Receipt> _receipts = [];
    private readonly AppendTrie<Transaction> _transactionTrie = new(static (transaction, writer) => writer.WriteRaw(transaction.Raw.Span));
    private readonly AppendTrie<Receipt> _receiptTrie = new(static (receipt, writer) => receipt.WriteEnvelope(writer));
    private readonly byte[] _bloom = new byte[Bloom.Length];
    private readonly BlockExecution _runner;
    private readonly PackedLength? _packed;
    private IStateLayer _layer;
    private IStateLayer _state;
    private ChunkLimits _depositsUsed;
    private ChunkLimits _reserved;
    private long _data;
    private long _signedBytes;
    private ulong _slowGas;
    private int _closed;
    private bool _isAnyLayered;
    private bool _isRunnerSound = true;
    private bool _isDisposed;

    /// <summary>Opens the block and runs the protocol's calls before the first transaction.</summary>
    /// <param name="parent">The state before.</param>
    /// <param name="context">The block.</param>
    public ChunkExecution(IStateLayer parent, ChunkContext context)
    {
        _parent = parent;
        _layer = parent;
        _state = parent;
        Context = context;
        _packed = context.CountsPackedData ? new PackedLength() : null;
        _runner = IdleRunners.TryTake(out BlockExecution? idle) ? idle : new BlockExecution();
        Open();
    }

    public ChunkContext Context { get; }

    /// <summary>Everything that the block holds so far.</summary>
    public IReadOnlyList<Transaction> Transactions => _transactions;

    /// <summary>One for each transaction.</summary>
    public IReadOnlyList<Receipt> Receipts => _receipts;

    /// <summary>What the block uses.</summary>
    public ChunkLimits Used =>
        new(_runner.GasUsed, _transactions.Count, _data) { SlowGas = _slowGas, Pace = Context.Pace };

    /// <summary>The slow gas that holds signed transactions back: their own, and the debt before the block.</summary>
    public ulong SignedSlowGas => Used.SlowGasLoad - _depositsUsed.SlowGas;

    /// <summary>The highest gas limit with which a transaction or bundle surely leaves its slot provable.</summary>
    public ulong ProvableGas => Context.Pace is { Room: var room }
        ? (room - Math.Min(room, _slowGas + _reserved.SlowGas)) / ProverGasWeights.Heaviest
        : ulong.MaxValue;

    /// <summary>What deposits use: no budget holds them.</summary>
    public ChunkLimits UsedByDeposits => _depositsUsed;

    /// <summary>What the block's gas limit leaves for more transactions.</summary>
    public ulong GasLeft => Context.GasLimit - Math.Min(Context.GasLimit, _runner.GasUsed + _reserved.Gas);

    /// <summary>Keeps room for transactions that come later, in place of what was kept before.</summary>
    /// <remarks>They count as if they had run with the worst outcome, so no limit can depend on the real one.</remarks>
    public void Reserve(in ChunkLimits needs) => _reserved = needs with
    {
        SlowGas = needs.Gas * (ulong)(Context.Pace is null ? SlowGasWeights.Slowest : ProverGasWeights.Heaviest),
    };

    /// <summary>What the signed transactions use of a plan's limits, with what is reserved.</summary>
    /// <remarks>The limit on data is used up at least as fast as that on raw bytes, so one budget holds both.</remarks>
    public ChunkLimits UsedOf(ChunkPlan plan)
    {
        ChunkLimits used = Used.Minus(in _depositsUsed);
        long scaled = (long)((Int128)_signedBytes * plan.Limits.Data / Math.Max(1, plan.MaxRawData));
        return new ChunkLimits(
            used.Gas + _reserved.Gas,
            used.Transactions + _reserved.Transactions,
            Math.Max(used.Data, scaled) + _reserved.Data)
        {
            SlowGas = SignedSlowGas + _reserved.SlowGas,
        };
    }

    /// <summary>Runs a transaction, and keeps it where it can be part of the block.</summary>
    /// <remarks>After an exception the block is unsound until <see cref="Recover"/>.</remarks>
    public TransactionResult Execute(Transaction transaction, in Address sender, ICallRunner? calls = null)
    {
        if (transaction.ChainId is { } chainId && chainId != Context.Chain.ChainId)
        {
            return new TransactionResult.Refused(new ExecutionRefusal.Invalid(new TransactionRefusal.WrongChain(chainId, Context.Chain.ChainId)));
        }

        // Derivation refuses a longer transaction, so a committee that accepted one would stop the chain.
        if (transaction.Raw.Length > TransactionRules.DefaultMaxLength)
        {
            return new TransactionResult.Refused(new ExecutionRefusal.Invalid(
                new TransactionRefusal.TooLarge(transaction.Raw.Length, TransactionRules.DefaultMaxLength)));
        }

        (ulong slowGas, ulong proverGas) = (_runner.SlowGas, _runner.ProverGas);
        _isRunnerSound = false;
        TransactionResult result = Run(transaction, in sender, calls);
        _isRunnerSound = true;
        if (result is TransactionResult.Included included)
        {
            _slowGas += Weigh(transaction, _runner.SlowGas - slowGas, _runner.ProverGas - proverGas);
            _transactions.Add(transaction);
            _senders.Add(sender);
            _receipts.Add(included.Receipt);
            _data += _packed?.Add(transaction) ?? transaction.Raw.Length;
            if (transaction.Type == TransactionType.Deposit)
            {
                _depositsUsed = Used;
            }
            else
            {
                _signedBytes += transaction.Raw.Length;
            }
        }

        return result;
    }

    /// <summary>Repeats the block without a transaction that threw.</summary>
    public void Recover()
    {
        Open();
        for (int i = 0; i < _closed; i++)
        {
            _ = Run(_transactions[i], _senders[i]);
        }

        // The layers have these changes already.
        if (_isAnyLayered)
        {
            _ = _runner.TakeChanges();
            _layeredAt = _runner.Mark;
        }

        for (int i = _closed; i < _transactions.Count; i++)
        {
            _ = Run(_transactions[i], _senders[i]);
        }

        _isRunnerSound = true;
    }

    /// <summary>Ends a part: the state, its root and the header of the block as if it ended here.</summary>
    /// <param name="transactionsRoot">Root of the transactions where the caller has computed it; null else.</param>
    public ChunkPrefix Close(Hash256? transactionsRoot = null)
    {
        StateChanges changes = _runner.TakeChanges();
        _isAnyLayered = true;
        _layeredAt = _runner.Mark;
        IStateLayer before = _layer;
        Hash256 transactions = transactionsRoot ?? AppendTransactions();
        Hash256 receipts = AppendReceipts();
        if (changes.Accounts.Count > 0)
        {
            _layer = _layer.Extend(changes);
        }

        // What the rules after the block change lies on a layer of its own, which the next part leaves behind.
        StateChanges? post = Context.PostBlock?.Apply(_layer, Context);
        IStateLayer state = post is null ? _layer : _layer.Extend(post);
        Supersede(before, state);
        Supersede(_state, state);
        _state = state;
        BlockHeader header = new()
        {
            ParentHash = Context.ParentHash,
            FeeRecipient = Context.FeeRecipient,
            StateRoot = state.Root,
            TransactionsRoot = transactions,
            ReceiptsRoot = receipts,
            LogsBloom = _bloom.AsSpan().ContainsAnyExcept((byte)0) ? Bloom.FromBytes(_bloom) : Bloom.Empty,
            Number = Context.Number,
            GasLimit = Context.GasLimit,
            GasUsed = _runner.GasUsed,
            Timestamp = Context.Timestamp,
            ExtraData = Context.ExtraData,
            PrevRandao = Context.PrevRandao,
            BaseFeePerGas = Context.BaseFeePerGas,
            ParentBeaconBlockRoot = Context.ParentBeaconBlockRoot,
            RequestsHash = Context.RequestsHash,
        };
        ChunkPrefix prefix = new(
            header,
            header.ComputeHash(),
            state,
            Used,
            [.. CollectionsMarshal.AsSpan(_transactions)[_closed..]],
            [.. CollectionsMarshal.AsSpan(_receipts)[_closed..]],
            changes);
        _closed = _transactions.Count;
        return prefix;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        _packed?.Dispose();
        if (_isRunnerSound && IdleRunners.Count < MaxIdleRunners)
        {
            // Lets go of the parent's state, which could be large.
            _runner.Open(EmptyState.Instance, _runner.Rules, _runner.Block);
            IdleRunners.Add(_runner);
        }
        else
        {
            _runner.Dispose();
        }
    }

    /// <summary>With second provers, whichever fills more of the block counts: their time or the node's.</summary>
    private ulong Weigh(Transaction transaction, ulong slowGas, ulong proverGas)
    {
        if (Context.Pace is null)
        {
            return slowGas;
        }

        UInt128 ofNode = (UInt128)slowGas * Context.GasLimit / SlowGasWeights.LimitFor(Context.GasLimit);
        return (ulong)UInt128.Min(
            UInt128.Max(ofNode, proverGas), (UInt128)transaction.GasLimit * ProverGasWeights.Heaviest);
    }

    private Hash256 AppendTransactions()
    {
        for (int i = _closed; i < _transactions.Count; i++)
        {
            _transactionTrie.Append(_transactions[i]);
        }

        return _transactionTrie.Root();
    }

    private Hash256 AppendReceipts()
    {
        for (int i = _closed; i < _receipts.Count; i++)
        {
            _receiptTrie.Append(_receipts[i]);
            if (!_receipts[i].Logs.IsEmpty)
            {
                AddTo(_receipts[i].Bloom.Span, _bloom);
            }
        }

        return _receiptTrie.Root();
    }

    /// <summary>Lets go of the trie of a part that nothing will be put on any more: else a block would keep as many tries as it has parts.</summary>
    private void Supersede(IStateLayer before, IStateLayer now)
    {
        if (!ReferenceEquals(before, _parent) && !ReferenceEquals(before, _layer) && !ReferenceEquals(before, now))
        {
            before.Supersede();
        }
    }

    private static void AddTo(ReadOnlySpan<byte> from, Span<byte> into)
    {
        for (int i = 0; i < into.Length; i++)
        {
            into[i] |= from[i];
        }
    }

    private TransactionResult Run(Transaction transaction, in Address sender, ICallRunner? calls = null) =>
        transaction.Type == TransactionType.Deposit
            ? _runner.Execute(transaction)
            : _runner.Execute(transaction.Fields, in sender, calls);

    private void Open()
    {
        _runner.Open(_parent, Context.Chain.RulesAt(Context.Timestamp), Context.ToBlockContext());
        _runner.RunSystemCalls(Context.ParentHash, Context.ParentBeaconBlockRoot);
    }
}
