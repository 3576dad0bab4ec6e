using System.Collections.Immutable;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Following;
using Cloud.Settlement.L1Events;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Rollups;

// Turns the watcher's blocks into updates for the replica, with a verdict on each checkpoint.
public sealed partial class RollupL1
{
    /// <summary>Whether L1 has removed a checkpoint since: by a prune, an invalidation or a reorganisation.</summary>
    private bool IsDropped(PostedCheckpoint posted) =>
        _watcher.View is { } view && view.Head.Number >= posted.Block.Number
        && (view.State.Pending.Number < posted.Number || (FindPosted(posted.Number) ?? posted) != posted);

    /// <summary>Whether a checkpoint's own block has left L1's chain. It may come back.</summary>
    private bool IsOrphaned(PostedCheckpoint posted) =>
        _watcher.Find(log => log.FindAncestor(posted.Block) is null ? null : posted) is not null;

    /// <summary>Whether a final block has removed a checkpoint.</summary>
    /// <remarks>A verdict is told with the block of the posting, and outlives the loss of a later block.</remarks>
    private bool IsDroppedForGood(PostedCheckpoint posted)
    {
        return IsDropped(posted) && _watcher.Find(log => IsGone(log) ? posted : null) is not null;

        bool IsGone(WatchLog log) => log.FindAncestor(posted.Block) is null
            && log.Place is { Finalized.Number: var final, Position.Number: var newest }
            && final >= posted.Block.Number
            && log.RestoreFinal(Math.Min(final, newest)) is var state
            && (posted.Number < state.Proven.Number || state.At(posted.Number) != posted);
    }

    /// <summary>Null for a block that has left the chain before its checkpoint could be judged.</summary>
    private async Task<L1Update?> UpdateOfAsync(
        WatchStep step, HashSet<PostedCheckpoint> mended, CancellationToken cancellationToken)
    {
        L1Update? update = step switch
        {
            WatchStep.Reorged reorged => new L1Update.Reorged(reorged.Ancestor),
            WatchStep.Finalized finalized => new L1Update.Finalized(finalized.Block) { HasVetoes = _options.HasVetoes },
            WatchStep.Added added => await BlockOfAsync(added.Block, mended, cancellationToken).ConfigureAwait(false),
            _ => throw new InvalidOperationException($"Unknown step {step}."),
        };
        if (update is null or L1Update.Reorged)
        {
            mended.Clear();
        }

        return update;
    }

    /// <summary>A failure holds up nothing else, and the next final block is asked again.</summary>
    private async Task<L1Update?> FindUnchallengedAsync(
        UnchallengedProofs proofs, WatcherView view, CancellationToken cancellationToken)
    {
        try
        {
            return await proofs.FindNewAsync(view, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            Failed?.Invoke(new L1Failure.Unavailable($"The finalized tip waits. {failure.Message}"));
            return null;
        }
    }

    private async Task<L1Update.Block?> BlockOfAsync(
        WatchedBlock block, HashSet<PostedCheckpoint> mended, CancellationToken cancellationToken)
    {
        ImmutableArray<RollupChange>.Builder changes = ImmutableArray.CreateBuilder<RollupChange>();
        BlockPostings postings = new(block);
        foreach ((RollupEvent read, L1Log log) in block.Events)
        {
            switch (read)
            {
                case RollupEvent.CheckpointProposed proposed:
                    (PostedCheckpoint posted, PostedCheckpoint parent) = postings.Add(proposed, log);
                    if (await AwaitVerdictAsync(posted, parent, block.After, cancellationToken).ConfigureAwait(false)
                        is not { } reading)
                    {
                        return null;
                    }

                    changes.Add(ChangeOf(posted, reading, log.BlockNumber));
                    break;
                case RollupEvent.CheckpointMended mend:
                    if (await RetellAsync(mend.Number, block.StateAt(log), log.BlockNumber, mended, cancellationToken)
                        .ConfigureAwait(false) is not { } again)
                    {
                        return null;
                    }

                    changes.AddRange(again);
                    break;
                case RollupEvent.CheckpointInvalidated invalidated:
                    changes.Add(new RollupChange.CheckpointInvalidated(invalidated.Number, invalidated.PayloadHash)
                    {
                        RolledBackSlot =
                            invalidated.IsRollBack ? block.StateAt(log).At(invalidated.Number)!.Record.Slot : null,
                    });
                    break;
                case RollupEvent.ChainPruned pruned:
                    changes.Add(ChangeOf(pruned, block.StateAt(log), block.Header.Timestamp));
                    break;
                case RollupEvent.EpochProven proven:
                    changes.Add(new RollupChange.EpochProven(proven.To));
                    break;
                default:
                    break;
            }
        }

        L1Block header = block.Header;
        return new L1Update.Block(
            new L1BlockRef(header.Number, header.Hash),
            header.ParentHash,
            DateTimeOffset.FromUnixTimeSeconds((long)header.Timestamp),
            changes.ToImmutable())
        {
            Inbox = block.After.Inbox,
        };
    }

    /// <summary>A revocation of what has not expired closes the first slot, as a roll-back does.</summary>
    private RollupChange ChangeOf(RollupEvent.ChainPruned pruned, RollupState before, ulong time) =>
        before.At(pruned.ProvenNumber + 1) is { Record: var first }
        && _options.Clock.EpochAt(time) <= _options.Clock.EpochOf(first.Slot) + _options.Clock.ProofWindow
            ? new RollupChange.CheckpointInvalidated(pruned.ProvenNumber + 1, first.PayloadHash)
            {
                RolledBackSlot = first.Slot,
            }
            : new RollupChange.ChainPruned(pruned.ProvenNumber);

    /// <summary>Tells a mended checkpoint and those above it again; null if one leaves the chain first.</summary>
    /// <remarks>Anybody can mend anything, so a mend that changes nothing costs at most one reading.</remarks>
    private async Task<List<RollupChange>?> RetellAsync(
        ulong number, RollupState state, ulong block, HashSet<PostedCheckpoint> mended, CancellationToken token)
    {
        List<RollupChange> changes = [];
        for (ulong next = number; state.At(next) is { } posted && state.At(next - 1) is { } parent; next++)
        {
            if (next == number && mended.Contains(posted))
            {
                break;
            }

            // After a long time without proofs, a later state has forgotten the checkpoint's committee.
            RollupState known = state.Committees.ContainsKey(_options.Clock.EpochOf(posted.Record.Slot))
                ? state
                : _watcher.Find(log => log.Restore(posted.Block.Number).State) ?? state;
            if (await AwaitVerdictAsync(posted, parent, known, token).ConfigureAwait(false) is not { } reading)
            {
                return null;
            }

            // Of a checkpoint that is proven by now nobody reads the blobs, and it may have needed the mend.
            bool mayBeMended = (reading as CheckpointReading.Readable)?.MendedIn <= block
                || (reading is CheckpointReading.Attested && number <= View?.State.Proven.Number);
            if (next == number && !(mayBeMended && mended.Add(posted)))
            {
                break;
            }

            changes.Add(ChangeOf(posted, reading, block));
        }

        return changes;
    }

    /// <summary>What became known of a posted checkpoint; null if its block leaves the chain first.</summary>
    /// <remarks>
    /// Nothing may be told of one whose attestations are not seen, so it waits until L1 drops it for good.
    /// </remarks>
    private async Task<CheckpointReading?> AwaitVerdictAsync(
        PostedCheckpoint posted, PostedCheckpoint parent, RollupState state, CancellationToken cancellationToken)
    {
        CheckpointWait wait = new(_options.Alarms, "following");
        try
        {
            while (true)
            {
                CheckpointReading reading =
                    await JudgeAsync(posted, parent, state, cancellationToken).ConfigureAwait(false);
                if (reading is not CheckpointReading.Unavailable unavailable || IsDroppedForGood(posted))
                {
                    return reading;
                }

                if (IsOrphaned(posted))
                {
                    return null;
                }

                Failed?.Invoke(new L1Failure.Unavailable(unavailable.Message));
                wait.Fail(posted.Number, unavailable.Message, _time.GetUtcNow());
                if (_options.FindLock is { } findLock
                    && await findLock(posted.Record.Slot).ConfigureAwait(false) is { Data.Blobs: var locked }
                    && locked.Hash == posted.Record.BlobsHash && locked.VersionedHashes.Length > 1)
                {
                    _ = await _blobs.KeepListAsync(locked.VersionedHashes, cancellationToken).ConfigureAwait(false);
                }

                await _polls.NextAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            wait.End(posted.Number);
        }
    }

    private async Task<CheckpointReading> JudgeAsync(
        PostedCheckpoint posted, PostedCheckpoint parent, RollupState state, CancellationToken cancellationToken)
    {
        // A proof vouches only for the checkpoint that stayed under its number.
        if (posted.Number <= View?.State.Proven.Number && !IsDropped(posted)
            && await _watcher.ReadPostingAsync(posted, cancellationToken).ConfigureAwait(false)
                is { Header: { } proven })
        {
            return new CheckpointReading.Attested(proven);
        }

        // The contract does not check the body, and anybody may post a locked checkpoint with any blobs.
        return await (Volatile.Read(ref _packed).Contains(posted.Record.BlobsHash)
            ? _reader.ReadHeaderAsync(posted, parent, state, cancellationToken)
            : _reader.ReadAsync(posted, parent, state, cancellationToken)).ConfigureAwait(false);
    }

    private static RollupChange ChangeOf(
        PostedCheckpoint posted, CheckpointReading reading, ulong block) => reading switch
    {
        // A reorganisation can take a later block's mend back, so only that block tells the checkpoint as good.
        CheckpointReading.Readable early when early.MendedIn > block =>
            new RollupChange.CheckpointLanded(posted.Number, early.Data.Header, AttestationVerdict.Unreadable),
        CheckpointReading.Attested attested =>
            new RollupChange.CheckpointLanded(posted.Number, attested.Header, AttestationVerdict.Valid)
            {
                IsPrefix = attested.IsPrefix,
            },
        CheckpointReading.Readable readable =>
            new RollupChange.CheckpointLanded(posted.Number, readable.Data.Header, AttestationVerdict.Valid)
            {
                IsPrefix = readable.Attestations?.Kind.IsPrefix() == true,
            },
        CheckpointReading.Invalid { Header: { } header } invalid =>
            new RollupChange.CheckpointLanded(posted.Number, header, invalid.Verdict),
        CheckpointReading.Invalid invalid =>
            new RollupChange.UnreadableLanded(posted.Number, posted.Record.PayloadHash, invalid.Verdict),
        CheckpointReading.Unreadable { Header: { } header } =>
            new RollupChange.CheckpointLanded(posted.Number, header, AttestationVerdict.Unreadable),

        // One that L1 has dropped takes up its number until the event that removes it.
        CheckpointReading.Unreadable or CheckpointReading.Unavailable =>
            new RollupChange.UnreadableLanded(posted.Number, posted.Record.PayloadHash, AttestationVerdict.Valid),
        _ => throw new InvalidOperationException($"Unknown reading {reading}."),
    };
}
