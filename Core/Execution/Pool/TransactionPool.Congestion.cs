using System.Diagnostics.CodeAnalysis;
using Cloud.Ethereum.Primitives;

namespace Cloud.Execution.Pool;

/// <content>What clients get while more is sent than the chain has room for.</content>
public sealed partial class TransactionPool
{
    private readonly Congestion _congestion;

    /// <summary>The share of the chain's gas and data that was built in the last second or so.</summary>
    public double Load
    {
        get
        {
            lock (_gate)
            {
                return _congestion.Load;
            }
        }
    }

    /// <summary>Admits clients' transactions only for a share of the chain's gas and data.</summary>
    /// <param name="share">Above 0; 1 for all of it.</param>
    public void LimitAdmission(double share)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(share);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(share, 1);
        lock (_gate)
        {
            _congestion.Share = share;
        }
    }

    /// <summary>Refuses a client's transaction for what needs no signature, also because the chain is congested. <see cref="Add(Transaction, Hash256?)"/> takes what passes.</summary>
    /// <param name="raw">The encoding.</param>
    /// <param name="transaction">What it says.</param>
    /// <param name="refusal">Why it is not taken, whoever has sent it.</param>
    /// <returns>False with a refusal.</returns>
    public bool TryScreen(ReadOnlySpan<byte> raw, [NotNullWhen(true)] out Transaction? transaction, [NotNullWhen(false)] out PoolRefusal? refusal) =>
        TryDecode(raw, out transaction, out refusal) && (refusal = CheckCongestion(transaction) ?? CheckAlone(transaction)) is null;

    private PoolRefusal? CheckCongestion(Transaction transaction)
    {
        lock (_gate)
        {
            if (!_congestion.MayRefuse || _byHash.ContainsKey(transaction.Hash))
            {
                return null;
            }

            _ = EffectiveTip.TryGet(transaction, _head.BaseFeePerGas, out UInt256 tip);
            return _congestion.Check(in tip);
        }
    }

    /// <summary>The chain has moved.</summary>
    /// <param name="built">How many transactions that took out of the line.</param>
    /// <param name="roomEach">See <see cref="PoolFlashblock.RoomEach"/>.</param>
    private void MeasureCongestion(int built, TimeSpan roomEach = default)
    {
        Memory?.Resize(_bytes);
        _congestion.Built(built, roomEach);
        bool wasFull = _refused is { Count: >= RefusalsOfFull };
        _refused = null;
        if (!wasFull && !_congestion.IsOn && _waiting - _queued < _options.MaxBacklog)
        {
            return;
        }

        // What cannot pay the base fee is in nobody's way. Nor is what has conditions, or waits behind them.
        List<(UInt256 Tip, int Count)> senders = [];
        int backlog = 0;
        foreach (SenderChain chain in _chains.Values)
        {
            if (chain.CountPlain() is > 0 and int count
                && EffectiveTip.TryGet(chain.Entries[0].Transaction, _head.BaseFeePerGas, out UInt256 tip))
            {
                senders.Add((tip, count));
                backlog += count;
            }
        }

        _congestion.Waiting(senders);
        if (wasFull || backlog >= _options.MaxBacklog)
        {
            _congestion.Begin();
        }
    }
}
