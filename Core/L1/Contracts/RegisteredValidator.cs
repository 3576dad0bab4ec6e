using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.L1.Contracts;

/// <summary>A validator as the rollup contract keeps it.</summary>
/// <param name="Address">Whose signatures count.</param>
/// <param name="Withdrawer">Who may begin its exit, and gets the stake back.</param>
/// <param name="Stake">What is left of the stake, in wei.</param>
/// <param name="Status">How far it is.</param>
/// <param name="WithdrawableAt">When the stake may be withdrawn; null while the validator is in the set or on its way into it.</param>
public sealed record RegisteredValidator(Address Address, Address Withdrawer, UInt256 Stake, RegistrationStatus Status, DateTimeOffset? WithdrawableAt)
{
    /// <summary>From when it may exit at the set's floor. Only the answer to such an exit has it.</summary>
    public DateTimeOffset? NoticeEnd { get; init; }

    /// <summary>Reads one from L1's newest block.</summary>
    /// <param name="client">L1.</param>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="validator">Its address.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The validator, with <see cref="RegistrationStatus.None"/> for a stranger.</returns>
    public static Task<RegisteredValidator> ReadAsync(
        IL1Client client, Address rollup, Address validator, CancellationToken cancellationToken = default) =>
        ReadAtAsync(client, rollup, validator, BlockTag.Latest, cancellationToken);

    /// <summary>Reads one from a block whose state L1 still has.</summary>
    internal static async Task<RegisteredValidator> ReadAtAsync(
        IL1Client client, Address rollup, Address validator, BlockTag block, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(client);
        return await client.ViewAsync(rollup, RollupAbi.Validators(validator), block, cancellationToken)
            .ConfigureAwait(false) is { } entry && Of(validator, entry) is { } read
            ? read
            : throw new L1Exception(new L1Failure.WrongVersion(rollup, RollupCalls.Version, null));
    }

    /// <summary>Says how far it is.</summary>
    /// <returns>Such as <c>in the set, with a stake of 1 ETH</c>.</returns>
    public string Describe() => Status switch
    {
        RegistrationStatus.None => "not registered, or its stake is withdrawn",
        RegistrationStatus.Queued => $"joins the set in the next epoch, with a stake of {EtherAmount.Text(Stake)}",
        RegistrationStatus.Active when NoticeEnd is { } end =>
            $"stays in the set, which is at its floor; notice is given, so repeat the exit from {end:u} on, or once "
            + "another validator is active",
        RegistrationStatus.Active => $"in the set, with a stake of {EtherAmount.Text(Stake)}",
        _ when WithdrawableAt is { } at => $"out of the set; {EtherAmount.Text(Stake)} can be withdrawn for {Withdrawer} from {at:u} on",
        _ => "leaves the set in the next epoch",
    };

    /// <summary>Null where the contract's entry cannot be true.</summary>
    internal static RegisteredValidator? Of(
        Address address, (Address Withdrawer, UInt256 Stake, ulong Position, ulong WithdrawableAt, ulong Status) entry)
    {
        if (entry.Status > (ulong)RegistrationStatus.Exiting
            || entry.WithdrawableAt > (ulong)DateTimeOffset.MaxValue.ToUnixTimeSeconds())
        {
            return null;
        }

        DateTimeOffset? withdrawableAt =
            entry.WithdrawableAt == 0 ? null : DateTimeOffset.FromUnixTimeSeconds((long)entry.WithdrawableAt);
        return new(address, entry.Withdrawer, entry.Stake, (RegistrationStatus)entry.Status, withdrawableAt);
    }
}
