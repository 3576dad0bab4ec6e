using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.L1.Transactions;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Publishing;
using Cloud.Settlement.Rollups;

namespace Cloud.Simulation.Doubles;

/// <summary>A <see cref="SimulatedL1"/> as the slot pipeline uses L1: publishes and watches until the end, and lets any number of followers read. Safe for use by several threads.</summary>
/// <remarks>
/// It outlives the processes of a simulation, as L1 does. Time passes in it by <see cref="Advance"/>, which <see cref="RunAsync"/> calls at each L1 slot; waiting publishers and followers
/// are woken by that. Data of a landed checkpoint can be read back from the publications that were sent, as if their blobs never expired.
/// </remarks>
/// <param name="l1">The L1.</param>
/// <param name="timetable">The rollup's timetable, for the L1 slots.</param>
/// <param name="time">The clock.</param>
/// <param name="verdict">What a follower finds out about a publication's attestations; null for checking nothing.</param>
public sealed class SimulatedL1Adapter(SimulatedL1 l1, ConsensusTimetable timetable, TimeProvider time, Func<CheckpointPublication, AttestationVerdict>? verdict = null) : IL1
{
    // A follower that is further behind has missed a reorganisation deeper than L1 has any.
    private const int MaxHistory = 65_536;

    private readonly Lock _gate = new();
    private readonly List<L1Update.Block> _blocks = [];
    private readonly List<L1Update> _log = [];
    private readonly Dictionary<Protocol.Primitives.Hash256, ImmutableArray<ChunkProposal>> _data = [];
    private readonly Dictionary<Hash256, LockedBlobs> _blobs = [];
    private readonly HashSet<(Hash256 Checkpoint, Hash256 Blob)> _packed = [];

    // In real time everybody goes on alone: who stands still, as in a silo that is killed, must not stop L1. In a simulation the order is the scheduler's.
    private readonly TaskCreationOptions _waking = time == TimeProvider.System ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None;
    private TaskCompletionSource _changed = new(time == TimeProvider.System ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
    private L1Update.Finalized? _finalized;
    private L1Update.Unchallenged? _unchallenged;

    /// <summary>Every update so far, in order: what a follower from the start has seen.</summary>
    public ImmutableArray<L1Update> Log
    {
        get
        {
            lock (_gate)
            {
                return [.. _log];
            }
        }
    }

    /// <summary>Whether the nodes' L1 provider is down: L1 goes on, and they neither see it nor send to it.</summary>
    public bool IsUnreachable { get; set; }

    /// <summary>A planted defect: a checkpoint is packed and sent although it skips a called one.</summary>
    public bool IgnoresCalls { get; init; }

    /// <summary>A planted defect: what followers are told in place of a change; null for the truth.</summary>
    public Func<RollupChange, RollupChange>? Misreads { get; init; }

    /// <summary>Before this time the nodes send no mend and no drop, as when their keepers have no ETH.</summary>
    public DateTimeOffset KeepersReturn { get; set; }

    /// <summary>Whether the chain has a wrong body without a mend.</summary>
    public bool HasWrongBody
    {
        get
        {
            lock (_gate)
            {
                return l1.FirstWrongBody is not null;
            }
        }
    }

    /// <summary>Most locked checkpoints that are offered for one block; more than 1 stands for a batch.</summary>
    public int BatchSize { get; init; } = 1;

    /// <summary>How often data of a checkpoint was read back.</summary>
    public int Reads { get; private set; }

    /// <summary>The blocks that are on the chain now, lowest first.</summary>
    public ImmutableArray<L1Update.Block> Blocks
    {
        get
        {
            lock (_gate)
            {
                return [.. _blocks];
            }
        }
    }

    /// <summary>The time of the newest prune or roll-back on the chain; null for none.</summary>
    public DateTimeOffset? PrunedAt { get; private set; }

    /// <summary>Completes with the next change of the chain.</summary>
    public Task Changed
    {
        get
        {
            lock (_gate)
            {
                return _changed.Task;
            }
        }
    }

    /// <summary>Makes the blocks that are due, and wakes who waits.</summary>
    public void Advance() => Change(() => l1.Advance(time.GetUtcNow()));

    /// <summary>Puts other blocks at the times of the newest ones, see <see cref="SimulatedL1.Rewrite"/>.</summary>
    /// <param name="depth">How many blocks.</param>
    public void Rewrite(int depth) => Change(() => l1.Rewrite(depth));

    /// <summary>Puts a deposit ahead of those in the newest blocks, see <see cref="SimulatedL1.Displace"/>.</summary>
    /// <param name="depth">How many blocks.</param>
    /// <param name="deposit">The new one.</param>
    public void Displace(int depth, InboxMessage deposit) => Change(() => l1.Displace(depth, deposit));

    private void Change(Func<ImmutableArray<L1Update>> change)
    {
        TaskCompletionSource changed;
        lock (_gate)
        {
            ImmutableArray<L1Update> updates = change();
            if (updates.IsEmpty)
            {
                return;
            }

            foreach (L1Update update in updates)
            {
                Apply(update);
            }

            changed = _changed;
            _changed = new TaskCompletionSource(_waking);
        }

        changed.SetResult();
    }

    /// <summary>Makes blocks at each L1 slot.</summary>
    /// <param name="cancellationToken">Ends it.</param>
    /// <returns>Never before it is ended.</returns>
    public async Task RunAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            TimeSpan wait = l1.NextBlock - time.GetUtcNow();
            if (wait > TimeSpan.Zero)
            {
                await Task.Delay(wait, time, cancellationToken);
            }

            Advance();
        }
    }

    /// <summary>Has a checkpoint with bad attestations removed.</summary>
    /// <param name="number">Its number.</param>
    /// <returns>Whether there is such a checkpoint.</returns>
    public bool Invalidate(ulong number)
    {
        lock (_gate)
        {
            return l1.Invalidate(number);
        }
    }

    /// <inheritdoc/>
    /// <remarks>Certificate and chunks stand for the blobs. Like these, they lack the proposer's signatures.</remarks>
    public Task<PackingOutcome> PackAsync(
        CheckpointPublication publication, CancellationToken cancellationToken = default) =>
        PackAsync(publication, padding: 0);

    /// <summary>Packs with so many bytes after the data, which stands for another compressor.</summary>
    internal Task<PackingOutcome> PackAsync(CheckpointPublication publication, int padding)
    {
        ArgumentNullException.ThrowIfNull(publication);
        if (!publication.Header.CommitsTo([.. publication.Chunks.Select(chunk => chunk.Header.Hash)]) || publication.Chunks.Any(chunk => chunk.Bodies is null))
        {
            return Task.FromResult<PackingOutcome>(new PackingOutcome.Refused("The chunks are not those that the checkpoint names, or lack their transactions."));
        }

        if (SkipsCall(publication))
        {
            return Task.FromResult<PackingOutcome>(new PackingOutcome.Refused("Its place on L1 is reserved."));
        }

        lock (_gate)
        {
            if (publication.InvalidateFirst is { } bad && bad == l1.FirstWrongBody)
            {
                return Task.FromResult<PackingOutcome>(new PackingOutcome.Early("L1 has a wrong body."));
            }
        }

        byte[] certificate = publication.Certificate?.Encode() ?? [];
        IEnumerable<byte[]> chunks = publication.Chunks
            .Select(static chunk => new ChunkProposal(chunk.Context, chunk.Header, default, chunk.Bodies).Encode());
        using RlpWriter writer = RlpWriter.Rent();
        int list = writer.BeginList();
        writer.Write(certificate);
        foreach (byte[] chunk in chunks)
        {
            writer.Write(chunk);
        }

        writer.EndList(list);
        byte[] data = [.. writer.WrittenSpan, .. new byte[padding]];
        ImmutableArray<Bytes> blobs = [.. data.Chunk(BlobSidecar.BlobLength).Select(part => new Bytes(part))];
        PublicationPayload payload = new(publication.Header, default, default, 0, blobs, publication.InvalidateFirst)
        {
            VersionedHashes = blobs.Length > BlobSidecar.MaxBlobs ? [.. blobs.Select(blob => Keccak256.Hash(blob.Span))] : [],
        };
        Hash256 hash = Keccak256.Hash(data);
        lock (_gate)
        {
            _blobs[publication.Header.Hash] = new LockedBlobs([hash]);
            _packed.Add((publication.Header.Hash, hash));
        }

        ulong slot = publication.Header.Slot;
        PublicationRequest request = new(
            payload, hash, (ulong)timetable.EarliestL1Send(slot).ToUnixTimeSeconds(), (ulong)timetable.AttestationDeadline(slot).ToUnixTimeSeconds());
        return Task.FromResult<PackingOutcome>(new PackingOutcome.Packed(request, [hash]));
    }

    /// <inheritdoc/>
    public Task<bool> IsDataOfAsync(
        CheckpointHeader header, LockedBlobs blobs, CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            return Task.FromResult(blobs.VersionedHashes is [var blob] && _packed.Contains((header.Hash, blob)));
        }
    }

    /// <summary>The blobs in which a checkpoint was packed last.</summary>
    /// <param name="checkpoint">Hash of its header.</param>
    /// <returns>Null where nobody has packed it.</returns>
    public LockedBlobs? FindBlobs(Hash256 checkpoint)
    {
        lock (_gate)
        {
            return _blobs.GetValueOrDefault(checkpoint);
        }
    }

    /// <summary>Posts what <c>PackAsync</c> gave.</summary>
    /// <param name="payload">The packed checkpoint.</param>
    /// <param name="cancellationToken">Ends the wait; it may still land.</param>
    /// <returns>Whether it landed.</returns>
    public Task<bool> PublishAsync(PublicationPayload payload, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(payload);
        (CheckpointCertificate? certificate, ImmutableArray<ChunkProposal> chunks) =
            Unpack(payload.Blobs.SelectMany(blob => blob.ToArray()).ToArray());
        ulong slot = payload.Header.Slot;
        return PublishAsync(
            new CheckpointPublication(
                payload.Header, certificate, chunks, timetable.EarliestL1Send(slot),
                timetable.AttestationDeadline(slot), payload.InvalidateFirst),
            cancellationToken);
    }

    /// <summary>Reads what <c>PackAsync</c> has written.</summary>
    internal static (CheckpointCertificate?, ImmutableArray<ChunkProposal> Chunks) Unpack(ReadOnlySpan<byte> data)
    {
        RlpReader reader = new(data);
        if (!reader.TryReadList(out RlpReader items) || !items.TryReadString(out ReadOnlySpan<byte> certificate))
        {
            throw new InvalidDataException("What is queued was not packed here.");
        }

        ImmutableArray<ChunkProposal>.Builder chunks = ImmutableArray.CreateBuilder<ChunkProposal>();
        while (!items.IsAtEnd && items.TryReadString(out ReadOnlySpan<byte> chunk))
        {
            chunks.Add(ChunkProposal.DecodeStored(chunk) ?? throw new InvalidDataException("A queued chunk is none."));
        }

        CheckpointCertificate? read = certificate.IsEmpty ? null : ((Decoded<CheckpointCertificate>.Ok)CheckpointCertificate.Decode(certificate)).Value;
        return (read, chunks.ToImmutable());
    }

    /// <summary>Posts a checkpoint, and waits until it landed or cannot land any more.</summary>
    /// <param name="publication">The checkpoint. The same header again is the same publication: it lands once.</param>
    /// <param name="cancellationToken">Ends the wait; it may still land.</param>
    /// <returns>Whether it landed.</returns>
    public async Task<bool> PublishAsync(CheckpointPublication publication, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(publication);
        TimeSpan early = publication.NotBefore - time.GetUtcNow();
        if (early > TimeSpan.Zero)
        {
            await Task.Delay(early, time, cancellationToken);
        }

        lock (_gate)
        {
            _data[publication.Header.Hash] = publication.Chunks;
        }

        while (true)
        {
            await UntilReachable(cancellationToken);
            Task changed;
            lock (_gate)
            {
                if (HasLanded(publication.Header))
                {
                    return true;
                }

                // A slot whose inclusion window is over cannot land any more, whatever the pool has.
                if (time.GetUtcNow() > publication.Expires + timetable.Timing.L1Slot)
                {
                    return false;
                }

                if (publication.InvalidateFirst is { } bad)
                {
                    l1.Invalidate(bad);
                }

                // Sent again at each block: one that was lost never lands otherwise, and one that is known is not taken twice.
                if (!SkipsCall(publication))
                {
                    l1.Send(publication, verdict?.Invoke(publication) ?? AttestationVerdict.Valid);
                }

                changed = _changed.Task;
            }

            await changed.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Offers a locked checkpoint in its proposer's place, where it can come next.</summary>
    /// <param name="locks">What is locked, and not on L1.</param>
    /// <param name="complete">Puts a checkpoint's data together; null where it is not there.</param>
    public void PublishLocked(ImmutableArray<LockCertificate> locks, Func<LockCertificate, CheckpointPublication?> complete)
    {
        ArgumentNullException.ThrowIfNull(complete);
        if (IsUnreachable)
        {
            return;
        }

        lock (_gate)
        {
            // As the keeper does.
            l1.Prune();
            if (l1.FirstBad is { } bad)
            {
                l1.Invalidate(bad);
                return;
            }

            ulong current = timetable.SlotAt(time.GetUtcNow()) ?? 0;
            Hash256? replaced = locks.FirstOrDefault(l1.GivesWayTo)?.Checkpoint.Parent;
            if (l1.FirstWrongBody is { } wrong && (replaced is null || wrong != l1.Tip?.Number))
            {
                // A node publishes nothing on top of a wrong body.
                return;
            }

            Hash256 tip = replaced ?? l1.Tip?.PayloadHash ?? default;
            for (int sent = 0; sent < BatchSize; sent++)
            {
                if (locks.FirstOrDefault(held => held.Checkpoint.Parent == tip && held.Checkpoint.Slot < current)
                    is not { } next || complete(next) is not { } publication)
                {
                    return;
                }

                tip = next.Checkpoint.Hash;
                SendLocked(next, publication);
            }
        }
    }

    /// <summary>Sends a checkpoint with its lock, whatever L1 has.</summary>
    internal void SendLocked(LockCertificate held, CheckpointPublication publication)
    {
        lock (_gate)
        {
            _data[publication.Header.Hash] = publication.Chunks;
            l1.SendLocked(publication, held.Data is not null);
        }
    }

    /// <summary>Stands for <c>CheckpointRepairer</c>: mends a wrong body, or drops it for a rival.</summary>
    /// <param name="number">The first checkpoint that a node skips.</param>
    /// <param name="next">The node's lock for that place.</param>
    /// <param name="complete">Puts a checkpoint's data together; null where it is not there.</param>
    internal void Repair(ulong number, LockCertificate next, Func<LockCertificate, CheckpointPublication?> complete)
    {
        DateTimeOffset now = time.GetUtcNow();
        if (IsUnreachable || now < KeepersReturn || !(timetable.SlotAt(now) > next.Checkpoint.Slot))
        {
            return;
        }

        lock (_gate)
        {
            if (!l1.Has(number, next.Checkpoint))
            {
                l1.Drop(number, next.Checkpoint);
            }
            else if (number == l1.FirstWrongBody && complete(next) is { } publication)
            {
                _data[publication.Header.Hash] = publication.Chunks;
                l1.Mend(number, publication);
            }
        }
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<L1Update> FollowAsync(L1BlockRef? after, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await UntilReachable(cancellationToken);
        int next;
        List<L1Update> first = [];
        lock (_gate)
        {
            next = _log.Count;
            int known = after is { } at ? _blocks.FindIndex(block => block.Id == at) : -1;
            if (after is { } lost && known < 0)
            {
                // Down along the fork that the follower saw, to where the chain of now has left it.
                L1BlockRef id = lost;
                while (known < 0 && _log.OfType<L1Update.Block>().FirstOrDefault(block => block.Id == id) is { } seen)
                {
                    id = new L1BlockRef(seen.Id.Number - 1, seen.ParentHash);
                    known = _blocks.FindIndex(block => block.Id == id);
                }

                if (known >= 0)
                {
                    first.Add(new L1Update.Reorged(_blocks[known].Id));
                }
            }

            first.AddRange(_blocks.Skip(known + 1));
            first.AddRange(((L1Update?[])[_finalized, _unchallenged]).OfType<L1Update>());
        }

        foreach (L1Update update in first)
        {
            yield return Misread(update);
        }

        while (true)
        {
            await UntilReachable(cancellationToken);
            L1Update? update = null;
            Task changed;
            lock (_gate)
            {
                if (next < _log.Count)
                {
                    update = _log[next++];
                }

                changed = _changed.Task;
            }

            if (update is not null)
            {
                yield return Misread(update);
            }
            else
            {
                await changed.WaitAsync(cancellationToken);
            }
        }
    }

    /// <inheritdoc/>
    public Task<ImmutableArray<ChunkProposal>?> ReadAsync(ulong number, CheckpointHeader header, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(header);
        lock (_gate)
        {
            Reads++;
            if (number == l1.FirstWrongBody && l1.Has(number, header))
            {
                return Task.FromException<ImmutableArray<ChunkProposal>?>(new IOException("Its body is wrong."));
            }

            // As in the product. Otherwise a rebuilt node would settle the pruned chain again.
            return Task.FromResult<ImmutableArray<ChunkProposal>?>(
                l1.Has(number, header) && _data.TryGetValue(header.Hash, out ImmutableArray<ChunkProposal> chunks)
                    ? chunks
                    : null);
        }
    }

    /// <summary>Stands for <c>CallRule</c> in the product's packer and publisher.</summary>
    private bool SkipsCall(CheckpointPublication publication)
    {
        CheckpointHeader header = publication.Header;
        lock (_gate)
        {
            return !IgnoresCalls && l1.Called is { } called && called.Parent == header.Parent && called != header
                && !(publication.IsForLockVote && l1.HasCallLapsed);
        }
    }

    private L1Update Misread(L1Update update) => Misreads is not null && update is L1Update.Block block
        ? block with { Changes = [.. block.Changes.Select(Misreads)] }
        : update;

    private async ValueTask UntilReachable(CancellationToken cancellationToken)
    {
        while (IsUnreachable)
        {
            await Changed.WaitAsync(cancellationToken);
        }
    }

    private void Apply(L1Update update)
    {
        _log.Add(update);
        if (_log.Count > MaxHistory)
        {
            throw new InvalidOperationException($"A simulated L1 remembers {MaxHistory} updates; use a new one for a longer run.");
        }

        switch (update)
        {
            case L1Update.Block block:
                _blocks.Add(block);
                PrunedAt = Prunes(block) ? block.Timestamp : PrunedAt;
                break;
            case L1Update.Reorged reorged:
                _blocks.RemoveAll(block => block.Id.Number > reorged.Ancestor.Number);
                PrunedAt = _blocks.FindLast(Prunes)?.Timestamp;
                break;
            case L1Update.Finalized finalized:
                _finalized = finalized;
                break;
            case L1Update.Unchallenged unchallenged:
                _unchallenged = unchallenged;
                break;
            default:
                break;
        }
    }

    private static bool Prunes(L1Update.Block block) =>
        block.Changes.Any(static change => change
            is RollupChange.ChainPruned or RollupChange.CheckpointInvalidated { RolledBackSlot: not null });

    private bool HasLanded(CheckpointHeader header)
    {
        for (int i = _blocks.Count - 1; i >= 0; i--)
        {
            foreach (RollupChange change in _blocks[i].Changes)
            {
                if (change is RollupChange.CheckpointLanded landed && landed.Header == header)
                {
                    return true;
                }
            }
        }

        return false;
    }
}
