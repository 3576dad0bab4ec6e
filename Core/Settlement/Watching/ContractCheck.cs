using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Committees;

namespace Cloud.Settlement.Watching;

/// <summary>Compares what the events gave with what the contract says at one block. For one comparison.</summary>
/// <remarks>
/// It finds a checkpoint, proof, message, committee or call whose event was left out, and any of the first four that
/// was invented, or a punishment for equivocation. The contract has no view of its punishments, so one that was left
/// out is not found: evidence is simulated before it is sent, and nothing else acts on them.
/// </remarks>
/// <param name="client">L1, which must have the state of the block.</param>
/// <param name="rollup">The contract.</param>
/// <param name="at">The block.</param>
/// <param name="token">Ends the wait.</param>
internal sealed class ContractCheck(IL1Client client, Address rollup, BlockTag at, CancellationToken token)
{
    private static readonly Hash256 CallTopic = RollupAbi.CheckpointCalledTopic;
    private static readonly Hash256 RegistrationTopic = RollupAbi.ValidatorRegisteredTopic;

    /// <summary>Finds a difference.</summary>
    /// <param name="state">What the events up to the block gave.</param>
    /// <param name="added">The blocks up to it that are new, oldest first.</param>
    /// <param name="doubted">The newest blocks before those, if they too are in doubt; null if they are not.</param>
    /// <returns>The end of a sentence that begins with "its events give"; null where both agree.</returns>
    public async Task<string?> FindDifferenceAsync(
        RollupState state, IReadOnlyList<WatchedBlock> added, IReadOnlyList<WatchedBlock>? doubted)
    {
        RollupEvent[] events = [.. added.SelectMany(static block => block.Events).Select(static one => one.Event)];
        Bytes tips = await AskAsync(RollupAbi.Tips.Data).ConfigureAwait(false);

        // The block may be older than the contract.
        bool isUntouched = state.Pending.Number == 0 && state.Inbox.Count == 0 && state.Committees.IsEmpty;
        return isUntouched && tips.IsEmpty ? null
            : await InCheckpointsAsync(state, RollupTips.Read(tips)).ConfigureAwait(false)
                ?? await InMessagesAsync(state, doubted is not null || events.OfType<RollupEvent.DepositQueued>().Any())
                    .ConfigureAwait(false)
                ?? await InCommitteesAsync(state, events, doubted is not null).ConfigureAwait(false)
                ?? await InPunishmentsAsync(events).ConfigureAwait(false)
                ?? await InCallsAsync(state, [.. doubted ?? [], .. added]).ConfigureAwait(false);
    }

    /// <summary>Compares committees of any age, which the contract keeps for ever.</summary>
    /// <param name="blocks">Their drawings must be the contract's, and their checkpoints must find a committee.</param>
    /// <param name="found">Further committees.</param>
    /// <returns>As for <see cref="FindDifferenceAsync"/>.</returns>
    public async Task<string?> FindOtherCommitteeAsync(
        IReadOnlyList<WatchedBlock> blocks, IEnumerable<Committee> found)
    {
        (WatchedBlock Block, RollupEvent Event)[] events =
            [.. blocks.SelectMany(static block => block.Events.Select(one => (block, one.Event)))];
        Dictionary<ulong, Hash256> commitments =
            found.ToDictionary(static one => one.Epoch, static one => new CommitteeTree(one).Commitment);
        if ((commitments.Count == 0
                && !events.Any(static one => one.Event is RollupEvent.CommitteeDrawn or RollupEvent.CheckpointProposed))
            || await ReadAsync(RollupAbi.EpochSlots).ConfigureAwait(false) is not (> 0 and ulong epochSlots))
        {
            return null;
        }

        foreach ((WatchedBlock block, RollupEvent read) in events)
        {
            if (read is RollupEvent.CommitteeDrawn drawn)
            {
                commitments[drawn.Epoch] = drawn.Commitment;
            }
            else if (read is RollupEvent.CheckpointProposed posted && posted.Record.Slot / epochSlots is var epoch
                && (block.After.IsSkipped(epoch) || !block.After.Committees.Keys.Any(known => known >= epoch)))
            {
                commitments[epoch] = default;
            }
        }

        return await InCommitmentsAsync(commitments).ConfigureAwait(false);
    }

    private static bool Has(RollupState state, Hash256 called) =>
        state.Calls.Exists(call => call.PayloadHash == called);

    private async Task<string?> InCheckpointsAsync(RollupState state, RollupTips? tips)
    {
        (ulong pending, ulong proven) = (state.Pending.Number, state.Proven.Number);
        return tips is null ? "a rollup that its contract does not know"
            : tips.PendingNumber != pending
                ? $"checkpoint {pending} as the last one, and the contract has {tips.PendingNumber}"
            : tips.ProvenNumber != proven ? $"checkpoint {proven} as proven, and the contract has {tips.ProvenNumber}"
            : await ReadHashAsync(RollupAbi.CheckpointHash(pending))
                .ConfigureAwait(false) != state.Pending.Record.Hash()
                ? $"another checkpoint {pending} than the contract's"
            : null;
    }

    private async Task<string?> InMessagesAsync(RollupState state, bool comparesHash)
    {
        ulong count = state.Inbox.Count;
        return await ReadAsync(RollupAbi.DepositCount).ConfigureAwait(false) != count
                ? $"{count} messages to L2, and the contract has another number of them"
            : comparesHash && count > 0
                && await ReadHashAsync(RollupAbi.InHashOf(count)).ConfigureAwait(false) != state.Inbox.InHash
                ? "other messages to L2 than the contract's"
            : null;
    }

    private async Task<string?> InCommitteesAsync(RollupState state, RollupEvent[] events, bool doubtsAll)
    {
        // A drawing fills the epochs from the current one on, so a missing committee is at one of these places.
        SortedSet<ulong> next = [state.Committees.IsEmpty ? 0 : state.Committees.Keys.Last() + 1];
        ulong? current = await ReadAsync(RollupAbi.CurrentEpoch).ConfigureAwait(false);
        next.Add(current ?? next.Min);
        Dictionary<ulong, Hash256> commitments = [];
        foreach ((ulong epoch, Committee committee) in state.Committees.Where(one => doubtsAll && one.Key >= current))
        {
            commitments[epoch] = new CommitteeTree(committee).Commitment;
        }

        foreach (RollupEvent.CommitteeDrawn drawn in events.OfType<RollupEvent.CommitteeDrawn>())
        {
            commitments[drawn.Epoch] = drawn.Commitment;
        }

        next.UnionWith([.. commitments.Keys.Where(epoch => epoch > current).Select(static epoch => epoch - 1)]);
        foreach (ulong epoch in next.Where(epoch => !state.Committees.ContainsKey(epoch)))
        {
            commitments.TryAdd(epoch, default);
        }

        return await InCommitmentsAsync(commitments).ConfigureAwait(false);
    }

    /// <param name="commitments">By epoch; zero where the events give none.</param>
    private async Task<string?> InCommitmentsAsync(Dictionary<ulong, Hash256> commitments)
    {
        foreach ((ulong epoch, Hash256 commitment) in commitments)
        {
            if (await ReadHashAsync(RollupAbi.Committees(epoch)).ConfigureAwait(false) != commitment)
            {
                return commitment.IsZero
                    ? $"no committee of epoch {epoch}, and the contract has one"
                    : $"another committee of epoch {epoch} than the contract's";
            }
        }

        return null;
    }

    /// <summary>Who equivocates is ejected until a new registration, or at the set's floor loses only stake.</summary>
    private async Task<string?> InPunishmentsAsync(RollupEvent[] events)
    {
        IEnumerable<RollupEvent> newest =
            Enumerable.Reverse(events).TakeWhile(static read => read != new RollupEvent.Other(RegistrationTopic));
        foreach (Address validator in
            newest.OfType<RollupEvent.EquivocationProven>().Select(static proven => proven.Validator).Distinct())
        {
            if (await ReadAsync(RollupAbi.Validators(validator)).ConfigureAwait(false) is { } entry
                && RegisteredValidator.Of(validator, entry)
                    is { Status: RegistrationStatus.Queued or RegistrationStatus.Active } seated
                && seated.Stake == await ReadAsync(RollupAbi.RequiredStake).ConfigureAwait(false)
                && await ReadAsync(RollupAbi.EquivocationPenalty).ConfigureAwait(false) != 0)
            {
                return $"a punishment of {validator}, which the contract has not ejected";
            }
        }

        return null;
    }

    private async Task<string?> InCallsAsync(RollupState state, WatchedBlock[] blocks)
    {
        Hash256 called = await ReadAsync(RollupAbi.CalledCheckpoint).ConfigureAwait(false)
            ?? await FindOthersCallAsync(state, blocks).ConfigureAwait(false);
        return called.IsZero || Has(state, called) ? null
            : $"no call for checkpoint {called}, and the contract has one";
    }

    /// <summary>A call that another endpoint knows and the contract confirms, which the state lacks; or zero.</summary>
    private async Task<Hash256> FindOthersCallAsync(RollupState state, WatchedBlock[] blocks)
    {
        L1Block[] suspects =
        [
            .. blocks.Select(static block => block.Header).Where(header =>
                header.LogsBloom.MayContain(rollup.ToArray()) && header.LogsBloom.MayContain(CallTopic.ToArray())),
        ];
        return suspects.Length > 0 && await ReadAsync(RollupAbi.Version).ConfigureAwait(false) is { } version
            ? await ContractVersions.Of(version)
                .FindUnlistedCallAsync(client, rollup, at, suspects, called => Has(state, called), token)
                .ConfigureAwait(false)
            : default;
    }

    /// <summary>What a view returns; nothing where it reverts, as an older version's does.</summary>
    private async Task<Bytes> AskAsync(Bytes data) =>
        await CallAsync(data).ConfigureAwait(false) is CallOutcome.Returned returned ? returned.Data : default;

    /// <summary>Zero where the contract gives none.</summary>
    private async Task<Hash256> ReadHashAsync(ContractView<Hash256> view) =>
        await ReadAsync(view).ConfigureAwait(false) ?? default;

    private Task<T?> ReadAsync<T>(ContractView<T> view)
        where T : struct => client.ViewAsync(rollup, view, at, token);

    private Task<CallOutcome> CallAsync(Bytes data) => client.CallAsync(new L1Call(rollup, data), at, token);
}
