using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Slashing;
using Cloud.Settlement.Watching;

namespace Cloud.Gateway.Status;

/// <summary>What is left of the committee's stakes, as L1 has it. Read a few at a time, and again after a while, since slashing takes from them. Safe for several threads.</summary>
internal sealed class StakeBook(IL1Client? client, TimeProvider time)
{
    private const int ReadsPerRefresh = 8;
    private static readonly TimeSpan Life = TimeSpan.FromMinutes(1);

    private ImmutableDictionary<Address, (UInt256 Stake, DateTimeOffset At)> _stakes = ImmutableDictionary<Address, (UInt256, DateTimeOffset)>.Empty;
    private volatile Penalties? _penalties;
    private DateTimeOffset _penaltiesAt = DateTimeOffset.MinValue;

    /// <summary>The least that L1 takes if a producer signs a second version, in wei. A fault costs once.</summary>
    /// <param name="liability">What it has signed.</param>
    /// <param name="state">The contract, which has the faults that are paid for; null if it is not read yet.</param>
    /// <returns>Null where the penalties or the stake are not known yet, or nobody reads L1 here.</returns>
    public UInt256? SlashableOf(Liability liability, RollupState? state) =>
        _penalties is not { } penalties || state is null
        || !Volatile.Read(ref _stakes).TryGetValue(liability.Producer, out (UInt256 Stake, DateTimeOffset) known) ? null
        : state.FindPunishment(liability.Producer, (byte)liability.Message, liability.Slot) is not null ? UInt256.Zero
        : penalties.Of(penalties.Equivocation, known.Stake);

    /// <summary>What the signers of a certificate have at stake together, in wei.</summary>
    /// <param name="committee">Their committee.</param>
    /// <param name="signers">The signers.</param>
    /// <returns>Null where a stake is not known yet, or nobody reads L1 here.</returns>
    public UInt256? SumOf(Committee? committee, SignerSet signers)
    {
        if (committee is null)
        {
            return null;
        }

        UInt256 sum = UInt256.Zero;
        ImmutableDictionary<Address, (UInt256 Stake, DateTimeOffset At)> stakes = Volatile.Read(ref _stakes);
        for (int position = 0; position < committee.Size; position++)
        {
            if (!signers.Contains(position))
            {
                continue;
            }

            if (!stakes.TryGetValue(committee.Members[position], out (UInt256 Stake, DateTimeOffset At) known))
            {
                return null;
            }

            sum += known.Stake;
        }

        return sum;
    }

    /// <summary>Reads some of what is missing or old.</summary>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="members">Whose stakes are wanted; others are forgotten.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task RefreshAsync(Address rollup, ImmutableArray<Address> members, CancellationToken cancellationToken)
    {
        if (client is null || members.IsEmpty)
        {
            return;
        }

        DateTimeOffset old = time.GetUtcNow() - Life;
        if (_penaltiesAt <= old && await Penalties.ReadAsync(client, rollup, cancellationToken).OrDefaultAsync()
            .ConfigureAwait(false) is { } penalties)
        {
            (_penalties, _penaltiesAt) = (penalties, time.GetUtcNow());
        }

        ImmutableDictionary<Address, (UInt256 Stake, DateTimeOffset At)> stakes = _stakes.RemoveRange(_stakes.Keys.Except(members));
        foreach (Address member in members.Where(member => !(_stakes.TryGetValue(member, out (UInt256 Stake, DateTimeOffset At) known) && known.At > old)).Take(ReadsPerRefresh))
        {
            if (await RegisteredValidator.ReadAsync(client, rollup, member, cancellationToken).OrDefaultAsync()
                .ConfigureAwait(false) is { } read)
            {
                stakes = stakes.SetItem(member, (read.Stake, time.GetUtcNow()));
            }
        }

        Volatile.Write(ref _stakes, stakes);
    }
}
