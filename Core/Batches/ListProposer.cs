using System.Collections.Immutable;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Settings;
using Cloud.Duties;
using Cloud.Execution.Building;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Replica.Batches;
using Cloud.Replica.Node;

namespace Cloud.Batches;

/// <summary>Proposes a slot's lists, one after the other, while a chunk is built. In the proposer's turns.</summary>
/// <remarks>
/// It lists only what the builder has room for, so that the slot can execute all that it has ordered.
/// </remarks>
internal sealed class ListProposer(
    ulong slot,
    Address self,
    BatchValidator validator,
    BatchCertifier certifier,
    ListRecovery recovery,
    RollupSettings rollup,
    PipelineOptions options,
    ILocal<IBuildingReplica> replica,
    ICommittees committees,
    DutyScope scope) : IListProposer
{
    private readonly ListRules _rules = validator.Lists;

    // The round in which each producer was listed last.
    private readonly Dictionary<Address, uint> _listedIn = [];

    // Until when a missing list is searched for.
    private DateTimeOffset? _searchEnd;
    private bool _wasRefused;
    private (DateTimeOffset Deadline, bool IsLast)? _chunk;
    private Hash256 _unsignable;
    private TimeSpan _took;
    private bool _isRunning;

    private uint NextHeight => replica.Node.Lists!.NewestOf(slot)?.Header.Listing!.Height + 1 ?? 0;

    public void Open(DateTimeOffset deadline, bool isLast, IDutyOwner owner, CancellationToken ended)
    {
        _chunk = (deadline, isLast);
        if (!_isRunning)
        {
            scope.Runner.Start(DutyKind.Batch, slot, () => RunAsync(ended), owner);
        }
    }

    public void Close() => _chunk = null;

    private async Task RunAsync(CancellationToken ended)
    {
        _isRunning = true;
        try
        {
            while (_chunk is not null)
            {
                DateTimeOffset now = scope.Now;
                DateTimeOffset next = rollup.Timetable.Consensus.FrameStart(slot);
                if (now >= next)
                {
                    next = _rules.TimeOf(_rules.RoundAt(slot, now)) + validator.Rules.ListInterval;
                    if (await committees.OfSlot(slot) is { } committee && !await TryListAsync(committee, now, ended))
                    {
                        next = scope.Now + options.ResendAfter;
                    }
                }

                // Timers count whole milliseconds, and cut off the rest.
                if (next - scope.Now is { Ticks: > 0 } left)
                {
                    await Task.Delay(left + TimeSpan.FromMilliseconds(1), scope.Time, ended);
                }

                ended.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            _isRunning = false;
        }
    }

    /// <returns>False if a list was proposed and not accepted, or is still missing.</returns>
    private async Task<bool> TryListAsync(Committee committee, DateTimeOffset now, CancellationToken ended)
    {
        // No answer proves that a list has no votes. But it may have died with its silo, so half of the slot's rest
        // is kept for a new one.
        if (_wasRefused || (recovery.LacksOwnList
            && now < (_searchEnd ??= now + ((rollup.Timetable.Consensus.FrameEnd(slot) - now) / 2))))
        {
            await recovery.RecoverAsync(committee, ended);
            _wasRefused = false;
            return !recovery.LacksOwnList;
        }

        // Members vote once at a height, so a list that some may have voted for comes before a new one.
        Batch? begun = recovery.Begun;
        bool isBegun = begun?.Header.Listing!.Height >= NextHeight && begun.Header.Hash != _unsignable;
        if ((isBegun ? begun : Choose(now)) is not { } list)
        {
            return true;
        }

        // Refusals of other installations do not travel, so only a rival's certificate shows that a list has lost.
        Certification outcome = await certifier.CertifyAsync(
            list, committee, () => ended.IsCancellationRequested || NextHeight > list.Header.Listing!.Height);
        _took = scope.Now - now;
        _unsignable = outcome == Certification.Forbidden ? list.Header.Hash : _unsignable;
        _wasRefused = outcome is Certification.Refused or Certification.Forbidden
            && NextHeight <= list.Header.Listing!.Height;
        return outcome == Certification.Certified;
    }

    private Batch? Choose(DateTimeOffset now)
    {
        // The last chunk needs time to execute a list. Twice the last list's latency allows for a slow committee.
        TimeSpan margin = TimeSpan.FromTicks(Math.Min(
            Math.Max(2 * _took.Ticks, options.ResendAfter.Ticks), rollup.Timetable.Consensus.Timing.Chunk.Ticks / 2));
        BatchRound round = _rules.RoundAt(slot, now);
        BatchCertificate? parent = replica.Node.Lists!.NewestOf(slot) ?? replica.Node.Lists.Newest;
        parent = parent is not null && _rules.Matters(parent.Header, round) ? parent : null;
        if (_chunk is not var (deadline, isLast) || (isLast && now + margin > deadline)
            || now >= rollup.Timetable.Consensus.FrameEnd(slot) || replica.Node.Lists.RoomOf(slot) is not { } room
            || (parent is not null && !round.IsAfter(parent.Header.Round)))
        {
            return null;
        }

        // Producers take turns, so that one with many old batches cannot use up every chunk.
        IEnumerable<BatchCertificate> waiting = replica.Node.Batches!.FindWaiting()
            .Where(one => parent?.Header.Listing!.HasPassed(one.Header) != true && _rules.Fits(one.Header, round))
            .GroupBy(static one => one.Header.Producer)
            .SelectMany(static its => its.Index())
            .OrderBy(one => (one.Index, _listedIn.GetValueOrDefault(one.Item.Header.Producer)))
            .Select(static one => one.Item);
        ImmutableArray<BatchCertificate> listed = Fill(room, waiting);
        foreach (BatchCertificate one in listed)
        {
            _listedIn[one.Header.Producer] = round.Index;
        }

        // An empty list moves the chain's time, which frees the transactions and the budgets of expired batches.
        return listed.Length > 0 || (NextHeight == 0 && replica.Node.Batches.HasUnusedBefore(_rules.TimeOf(round)))
            ? _rules.Make(round, self, parent, listed).Batch
            : null;
    }

    /// <summary>Takes batches by what they declare. One that does not fit holds up its producer's later ones.</summary>
    private static ImmutableArray<BatchCertificate> Fill(ChunkLimits room, IEnumerable<BatchCertificate> waiting)
    {
        ImmutableArray<BatchCertificate>.Builder listed = ImmutableArray.CreateBuilder<BatchCertificate>();
        HashSet<Address> heldUp = [];

        // Half of a list's bytes are left for the parent and for the certificates' headers.
        long signatures = Batch.MaxBytes / 2;
        foreach (BatchCertificate one in waiting.TakeWhile(_ => listed.Count < BatchList.MaxCertificates))
        {
            if (heldUp.Contains(one.Header.Producer) || !ChunkRoom.Holds(room, one.Header)
                || one.Signatures.Length > signatures)
            {
                heldUp.Add(one.Header.Producer);
                continue;
            }

            listed.Add(one);
            room = room.Minus(ChunkRoom.SizeOf(one.Header));
            signatures -= one.Signatures.Length;
        }

        return listed.ToImmutable();
    }
}
