using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;

namespace Cloud.Settlement.Watching;

/// <summary>Compares what the events gave with what the contract says at one block. For one comparison.</summary>
/// <remarks>
/// It finds a checkpoint, proof, message, committee or call whose event was left out, and any of the first four that
/// was invented. Slashings are not compared: evidence is simulated before it is sent.
/// </remarks>
/// <param name="client">L1, which must have the state of the block.</param>
/// <param name="rollup">The contract.</param>
/// <param name="height">The block.</param>
/// <param name="token">Ends the wait.</param>
internal sealed class ContractCheck(IL1Client client, Address rollup, ulong height, CancellationToken token)
{
    private L1Failure? _failure;

    /// <summary>Finds a difference.</summary>
    /// <param name="state">What the events up to the block gave.</param>
    /// <param name="added">The blocks up to it that are new, oldest first.</param>
    /// <returns>The end of a sentence that begins with "its events give"; null where both agree.</returns>
    public async Task<L1Result<string?>> FindDifferenceAsync(RollupState state, IReadOnlyList<WatchedBlock> added)
    {
        RollupEvent[] events = [.. added.SelectMany(static block => block.Events).Select(static one => one.Event)];
        Bytes tips = await AskAsync("tips").ConfigureAwait(false);

        // The block may be older than the contract.
        bool isUntouched = state.Pending.Number == 0 && state.Inbox.Count == 0 && state.Committees.IsEmpty;
        string? difference = isUntouched && tips.IsEmpty ? null
            : await InCheckpointsAsync(state, RollupTips.Read(tips)).ConfigureAwait(false)
                ?? await InMessagesAsync(state, added.Count == 0 || events.OfType<RollupEvent.DepositQueued>().Any())
                    .ConfigureAwait(false)
                ?? await InCommitteesAsync(state, events).ConfigureAwait(false)
                ?? (added.Count > 0
                    ? await InCallsAsync(events, added[0].Header.Number - 1).ConfigureAwait(false)
                    : null);
        return _failure is null ? new L1Result<string?>.Ok(difference) : new L1Result<string?>.Failed(_failure);
    }

    private static Hash256 WordIn(Bytes answer) => answer.Length == Hash256.Length ? new Hash256(answer.Span) : default;

    private static ulong? NumberIn(Bytes answer)
    {
        AbiReader reader = new(answer.Span);
        ulong number = reader.UInt64();
        return reader.Failed ? null : number;
    }

    private async Task<string?> InCheckpointsAsync(RollupState state, RollupTips? tips)
    {
        (ulong pending, ulong proven) = (state.Pending.Number, state.Proven.Number);
        return tips is null ? "a rollup that its contract does not know"
            : tips.PendingNumber != pending
                ? $"checkpoint {pending} as the last one, and the contract has {tips.PendingNumber}"
            : tips.ProvenNumber != proven ? $"checkpoint {proven} as proven, and the contract has {tips.ProvenNumber}"
            : WordIn(await AskAsync("checkpointHash", pending).ConfigureAwait(false)) != state.Pending.Record.Hash()
                ? $"another checkpoint {pending} than the contract's"
            : null;
    }

    private async Task<string?> InMessagesAsync(RollupState state, bool comparesHash)
    {
        ulong count = state.Inbox.Count;
        return NumberIn(await AskAsync("depositCount").ConfigureAwait(false)) != count
                ? $"{count} messages to L2, and the contract has another number of them"
            : comparesHash && count > 0
                && WordIn(await AskAsync("inHashOf", count).ConfigureAwait(false)) != state.Inbox.InHash
                ? "other messages to L2 than the contract's"
            : null;
    }

    private async Task<string?> InCommitteesAsync(RollupState state, RollupEvent[] events)
    {
        // A drawing fills the epochs from the current one on, so a missing committee is at one of these places.
        SortedSet<ulong> next = [state.Committees.IsEmpty ? 0 : state.Committees.Keys.Last() + 1];
        ulong? current = NumberIn(await AskAsync("currentEpoch").ConfigureAwait(false));
        next.Add(current ?? next.Min);
        foreach (RollupEvent.CommitteeDrawn drawn in events.OfType<RollupEvent.CommitteeDrawn>())
        {
            if (WordIn(await AskAsync("committees", drawn.Epoch).ConfigureAwait(false)) != drawn.Commitment)
            {
                return $"another committee of epoch {drawn.Epoch} than the contract's";
            }

            next.Add(drawn.Epoch > current ? drawn.Epoch - 1 : next.Min);
        }

        foreach (ulong epoch in next.Where(epoch => !state.Committees.ContainsKey(epoch)))
        {
            if (!WordIn(await AskAsync("committees", epoch).ConfigureAwait(false)).IsZero)
            {
                return $"no committee of epoch {epoch}, and the contract has one";
            }
        }

        return null;
    }

    /// <summary>Only a change counts: a state that began at a snapshot has no earlier calls.</summary>
    private async Task<string?> InCallsAsync(RollupEvent[] events, ulong before)
    {
        Hash256 called = WordIn(await AskAsync("calledCheckpoint").ConfigureAwait(false));
        if (called.IsZero || events.OfType<RollupEvent.CheckpointCalled>().Any(call => call.PayloadHash == called))
        {
            return null;
        }

        // An endpoint may no longer have the earlier state, which shows nothing.
        L1Call query = new(rollup, RollupCalls.Query("calledCheckpoint"));
        return await client.CallAsync(query, BlockTag.Of(before), token).ConfigureAwait(false)
            is L1Result<CallOutcome>.Ok { Value: CallOutcome.Returned earlier } && WordIn(earlier.Data) != called
                ? $"no call for checkpoint {called}, and the contract has one"
                : null;
    }

    /// <summary>What a view returns; nothing where it reverts, as an older version's does, or L1 has failed.</summary>
    private async Task<Bytes> AskAsync(string function, ulong? argument = null)
    {
        L1Call call = new(rollup, RollupCalls.Query(function, argument));
        return _failure is null
            && (await client.CallAsync(call, BlockTag.Of(height), token).ConfigureAwait(false))
                .TryGet(out CallOutcome? outcome, out _failure)
            && outcome is CallOutcome.Returned returned
                ? returned.Data
                : default;
    }
}
