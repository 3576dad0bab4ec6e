using System.Collections.Immutable;
using Cloud.Execution.Processing;

namespace Cloud.Execution.Building;

/// <content>
/// Lets others pass a slow call. It is stopped and undone, and recorded beside the builder, one at a time. Meanwhile
/// the chunk keeps room for it. Then it is executed at the chunk's end in the usual way, where the record spares the
/// call if all that it has read is still the same. If not, it goes back into line.
/// </content>
public sealed partial class ChunkBuilder
{
    // Much gas is often fast. Such a call must keep the place that its tip has bought.
    internal static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(20);

    // The end of the run wakes the builder, so this only has to be some time.
    private static readonly TimeSpan AsideWait = TimeSpan.FromSeconds(1);

    private AsideRun? _aside;

    // While it is set, nothing is taken.
    private Task? _headStart;

    /// <summary>Whether anything has run aside.</summary>
    internal bool HasSetAside { get; private set; }

    /// <summary>Whether the flashblock stays open beyond its time, and takes more, until the run has ended.</summary>
    /// <remarks>A record is good only in its block, and a first flashblock with too few would end that too.</remarks>
    internal bool WaitsForAside => _aside is not null && (_trigger == _plan.Schedule.Count - 1
        || (NextIndex == 0 && _plan.Context.Deposits.IsEmpty && _execution.Transactions.Count < _plan.MinTransactions));

    /// <summary>Whether a transaction or bundle with a gas limit is stopped if it turns out slow.</summary>
    /// <remarks>
    /// Nothing may pass in an order that others have made. One that has run aside in vain runs here, so that it gets in
    /// even if its values always change. So do all while too much has run aside in vain.
    /// </remarks>
    private bool MayStop((Transaction, Address) first, ulong gas) =>
        gas > SlowGasBudget.ModestGas && _plan.RunAside is not null && _pool.WastedTime.HasRest
        && !_selection.IsFixed && !_selection.IsFromDraft && _pool.Order is null && !_pool.WastedNonces.Contains(first);

    /// <summary>Whether it could be slow too, or is of a sender who could replace what runs aside.</summary>
    private bool IsBehindAside(Address sender, ulong gas)
    {
        if (_aside is null)
        {
            return false;
        }

        foreach ((_, Address member) in _aside.Members)
        {
            if (member == sender)
            {
                return true;
            }
        }

        return gas > SlowGasBudget.ModestGas;
    }

    private void SetAside(ImmutableArray<(Transaction Transaction, Address Sender)> members, bool isConditional)
    {
        _parked.UnionWith(members.Select(static member => member.Sender));
        _execution.Reserve(NeedsOf(members));
        _aside = new AsideRun(members, _execution.CopyState(), _plan, _time) { IsConditional = isConditional };
        _headStart = Task.Delay(HeadStart, _time);
        HasSetAside = true;
    }

    private void FollowAside()
    {
        if (_aside is { Ended.IsCompleted: true } run)
        {
            _aside = null;
            run.Dispose();
            _execution.Reserve(default);
            if (run.IsConditional)
            {
                TakeConditional(run);
            }
            else
            {
                Take(run);
            }

            Unpark();
        }

        if (_aside is null || _headStart is { IsCompleted: true })
        {
            _headStart = null;
        }
    }

    /// <summary>Takes it also if the pool has lost it meanwhile, as any transaction that has begun.</summary>
    private void Take(AsideRun run)
    {
        (Transaction transaction, Address sender) = run.Members[0];
        ShortCalls calls = new(run.Records);
        if (ExecuteSoundly(transaction, in sender, calls) is TransactionResult.Included included)
        {
            Executed?.Invoke(included.GasUsed);
            _selection.StartAt(in sender, transaction.Nonce + 1);
        }
        else
        {
            _pool.WastedNonces.Add(run.Members[0]);
        }

        _pool.WastedTime.Charge(run.WasteBeside(calls.Repeated));
    }
}
