using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Committees;
using static System.FormattableString;

namespace Cloud.Deployment.Validators;

/// <summary>How many seats of a committee the largest operator can get.</summary>
/// <param name="Seats">The most that a draw can give it.</param>
/// <param name="Committee">The committee's size.</param>
internal sealed record SeatShare(int Seats, int Committee)
{
    // Each costs two calls.
    private const ulong MaxValidators = 1024;

    /// <summary>Whether the others are a quorum without that operator.</summary>
    internal bool IsTolerated => Committee > 0 && Seats <= Spare;

    private int Spare => Committee == 0 ? 0 : Committee - Quorum.Of(Committee);

    /// <summary>A sentence without a full stop.</summary>
    public override string ToString() =>
        Invariant($"one operator can hold {Seats} of {Committee} seats in the committee")
        + (IsTolerated
            ? ", and the chain goes on without that operator"
            : Invariant($". A block needs {Committee - Spare} signatures, so that operator's outage stops the chain")
                + "; let more operators join");

    /// <summary>L1 knows no operators. Validators count as one's if they share a withdrawer, or are all here.</summary>
    /// <param name="all">The rollup's validators.</param>
    /// <param name="own">Those that are here.</param>
    /// <param name="fullSize">The size of a whole committee.</param>
    /// <param name="joining">The withdrawer of each validator here that is still to be registered.</param>
    internal static SeatShare Of(
        IEnumerable<RegisteredValidator> all, IReadOnlyCollection<Address> own, int fullSize, params Address[] joining)
    {
        RegisteredValidator[] staying =
            [.. all.Where(static one => one.Status is RegistrationStatus.Queued or RegistrationStatus.Active)];
        int most = staying.Select(static one => one.Withdrawer).Concat(joining)
            .CountBy(static withdrawer => withdrawer).Select(static group => group.Value)
            .Append(staying.Count(one => own.Contains(one.Address)) + joining.Length).Max();
        return new(Math.Min(most, fullSize), Math.Min(staying.Length + joining.Length, fullSize));
    }

    /// <summary>The warning for whoever adds a validator, or none.</summary>
    internal static async Task<string[]> WarnAsync(
        IL1Client client, Address rollup, Address[] own, Address[] joining, CancellationToken token)
    {
        try
        {
            SeatShare share = await ReadAsync(client, rollup, own, joining, token).ConfigureAwait(false);
            return share.IsTolerated ? [] : [$"With this validator, {share}."];
        }
        catch (L1Exception exception)
        {
            return [$"The operators' seats cannot be counted: {exception.Message}"];
        }
    }

    /// <summary>Reads the validator set, and the caller's own validators, which may not be in it yet.</summary>
    internal static Task<SeatShare> ReadAsync(
        IL1Client client, Address rollup, IReadOnlyCollection<Address> own, Address[] joining,
        CancellationToken cancellationToken) =>
        ReadAsync(client, rollup, own, (all, size) => Of(all, own, size, joining), cancellationToken);

    /// <summary>The share of a payer: the validators that it may still register, and those that it can exit.</summary>
    internal static Task<SeatShare> ReadOfPayerAsync(
        IL1Client client, Address rollup, Address payer, UInt256 seats, CancellationToken cancellationToken)
    {
        return ReadAsync(client, rollup, [], Judge, cancellationToken);

        SeatShare Judge(RegisteredValidator[] all, int size)
        {
            int more = (int)(ulong)UInt256.Min(seats, (ulong)size);
            RegisteredValidator[] active = Array.FindAll(all, static one => one.Status is RegistrationStatus.Active);
            int held = active.Count(one => one.Withdrawer == payer);
            return new(Math.Min(held + more, size), Math.Min(active.Length + more, size));
        }
    }

    private static async Task<SeatShare> ReadAsync(
        IL1Client client, Address rollup, IReadOnlyCollection<Address> own,
        Func<RegisteredValidator[], int, SeatShare> judge, CancellationToken cancellationToken)
    {
        PinnedViews views = new(client, rollup, BlockTag.Latest, cancellationToken);
        ulong count = await views.ReadAsync(RollupAbi.ValidatorCount).ConfigureAwait(false);
        if (count > MaxValidators)
        {
            throw new L1Exception(new L1Failure.Unavailable(
                Invariant($"The set has {count} validators, and at most {MaxValidators} are read.")));
        }

        HashSet<Address> addresses = [.. own];
        for (ulong index = 0; index < count; index++)
        {
            addresses.Add(await views.ReadAsync(RollupAbi.ValidatorAt(index)).ConfigureAwait(false));
        }

        List<RegisteredValidator> all = [];
        foreach (Address address in addresses)
        {
            all.Add(await RegisteredValidator.ReadAsync(client, rollup, address, cancellationToken)
                .ConfigureAwait(false));
        }

        int size = (int)Math.Min(await views.ReadAsync(RollupAbi.CommitteeSize).ConfigureAwait(false), int.MaxValue);
        return judge([.. all], size);
    }
}
