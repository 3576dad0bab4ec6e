using Cloud.Deployment.Governance;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Deployment.Validators;

/// <summary>How long a validator must sign. It keeps its seats in the committees drawn before it left.</summary>
/// <param name="Validator">The validator.</param>
/// <param name="End">When its last seat is over; null before it has left the set, and once it may stop.</param>
internal sealed record ValidatorDuties(RegisteredValidator Validator, DateTimeOffset? End)
{
    /// <summary>Bounds the search of a stranger's contract. It is 18 days on Ethereum.</summary>
    private const ulong MaxBlocks = 1 << 17;

    /// <summary>Whether a committee can need it, as of L1's newest block.</summary>
    internal bool MustSign =>
        Validator.WithdrawableAt is null ? Validator.Status != RegistrationStatus.None : End is not null;

    internal string Describe() => Validator.Describe() + (Validator.WithdrawableAt is null ? ""
        : End is { } end ? $"; it must sign until {end:u}, and until L1 has a checkpoint of that time"
        : "; its last seat is over");

    /// <summary>Reads L1. An earlier reading of the same removal saves the search for it.</summary>
    internal static async Task<ValidatorDuties> ReadAsync(
        IL1Client client, Address rollup, Address address, ValidatorDuties? earlier, CancellationToken token)
    {
        RegisteredValidator validator =
            await RegisteredValidator.ReadAsync(client, rollup, address, token).ConfigureAwait(false);
        if (validator.WithdrawableAt is null)
        {
            return new(validator, null);
        }

        L1Block head = await client.GetHeadAsync(token).ConfigureAwait(false);
        DateTimeOffset? end = earlier?.Validator == validator
            ? earlier.End
            : await FindEndAsync(client, rollup, validator, head, token).ConfigureAwait(false);

        // A committee decides and signs off its slots however late. A chain that stands holds nobody for ever.
        bool isNeeded = end > TimeOf(head.Timestamp)
            || (end is not null && validator.WithdrawableAt > TimeOf(head.Timestamp)
                && end > await FindPostedUntilAsync(client, rollup, token).ConfigureAwait(false));
        return new(validator, isNeeded ? end : null);
    }

    /// <summary>The end of its last seat. One in the past can come out too early after an upgrade.</summary>
    private static async Task<DateTimeOffset> FindEndAsync(
        IL1Client client, Address rollup, RegisteredValidator validator, L1Block head, CancellationToken token)
    {
        // The set-up that removed it drew the first committee without it, which serves a lag later. The last slot
        // before that may be signed until its inclusion window ends.
        PinnedViews views = new(client, rollup, BlockTag.Latest, token);
        ulong lag = await views.ReadAsync(RollupAbi.CommitteeLag).ConfigureAwait(false);
        ulong epoch = await views.ReadAsync(RollupAbi.EpochSlots).ConfigureAwait(false);
        ulong window = await views.ReadAsync(RollupAbi.InclusionWindow).ConfigureAwait(false);
        ulong slot = await views.ReadAsync(RollupAbi.SlotDuration).ConfigureAwait(false);
        ulong delay = await views.ReadAsync(RollupAbi.ExitDelay).ConfigureAwait(false);
        ulong seconds = ((lag * epoch) + window) * slot;

        ulong from = await FindFirstAsync(client, head, seconds, token).ConfigureAwait(false);
        L1Log? removal = (await client.GetLogsAsync(new(rollup, from, head.Number), token).ConfigureAwait(false))
            .LastOrDefault(log =>
                RollupAbi.ValidatorRemovedEvent(log.Topics, log.Data)?.Validator == validator.Address);

        // Only the event has the time. An upgrade can make the delay longer, so the unlock gives the earliest one.
        ulong unlock = (ulong)validator.WithdrawableAt!.Value.ToUnixTimeSeconds();
        return TimeOf(seconds + (removal is null
            ? unlock - Math.Min(unlock, delay)
            : Known(await client.GetBlockAsync(removal.BlockHash, token).ConfigureAwait(false)).Timestamp));
    }

    /// <summary>The end of a seat in the slot of L1's newest checkpoint.</summary>
    private static async Task<DateTimeOffset> FindPostedUntilAsync(
        IL1Client client, Address rollup, CancellationToken token)
    {
        PinnedViews views = new(client, rollup, BlockTag.Latest, token);
        ulong posted = (await views.ReadAsync(RollupAbi.Tips).ConfigureAwait(false)).PendingSlot;
        ulong genesis = await views.ReadAsync(RollupAbi.GenesisTime).ConfigureAwait(false);
        ulong window = await views.ReadAsync(RollupAbi.InclusionWindow).ConfigureAwait(false);
        ulong slot = await views.ReadAsync(RollupAbi.SlotDuration).ConfigureAwait(false);
        return TimeOf(genesis + ((posted + 1 + window) * slot));
    }

    /// <summary>The first block that is less than so many seconds older than the head.</summary>
    private static async Task<ulong> FindFirstAsync(
        IL1Client client, L1Block head, ulong seconds, CancellationToken token)
    {
        (ulong low, ulong high) = (head.Number - Math.Min(head.Number, MaxBlocks), head.Number);
        while (low < high)
        {
            ulong middle = low + ((high - low) / 2);
            L1Block? block = await client.GetKeptBlockAsync(middle, token).ConfigureAwait(false);
            (low, high) = block?.Timestamp + seconds > head.Timestamp ? (low, middle) : (middle + 1, high);
        }

        return head.Number - low < MaxBlocks
            ? low
            : throw new L1Exception(new L1Failure.Unavailable(
                $"A seat outlasts the {MaxBlocks} L1 blocks that are searched for an exit."));
    }

    private static L1Block Known(L1Block? block) => block ?? throw new L1Exception(
        new L1Failure.Unavailable("L1 lacks a recent block. Wait until its node is in sync."));

    private static DateTimeOffset TimeOf(ulong seconds) => DateTimeOffset.FromUnixTimeSeconds((long)seconds);
}
