using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Inputs;
using Cloud.Protocol.Primitives;

namespace Cloud.L1.Contracts;

/// <summary>A validator as the rollup contract keeps it.</summary>
/// <param name="Address">Whose signatures count.</param>
/// <param name="Withdrawer">Who may begin its exit, and gets the stake back.</param>
/// <param name="Stake">What is left of the stake, in wei.</param>
/// <param name="Status">How far it is.</param>
/// <param name="WithdrawableAt">When the stake may be withdrawn; null while the validator is in the set or on its way into it.</param>
public sealed record RegisteredValidator(Address Address, Address Withdrawer, UInt256 Stake, RegistrationStatus Status, DateTimeOffset? WithdrawableAt)
{
    /// <summary>Reads one from L1's newest block.</summary>
    /// <param name="client">L1.</param>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="validator">Its address.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The validator, with <see cref="RegistrationStatus.None"/> for a stranger.</returns>
    public static Task<RegisteredValidator> ReadAsync(IL1Client client, Address rollup, Address validator, CancellationToken cancellationToken =
        default) =>
        ReadAtAsync(client, rollup, validator, BlockTag.Latest, cancellationToken);

    /// <summary>Reads one from a block whose state L1 still has.</summary>
    internal static async Task<RegisteredValidator> ReadAtAsync(
        IL1Client client, Address rollup, Address validator, BlockTag block, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(client);
        L1Call call = new(rollup, RollupCalls.Query("validators", validator));
        CallOutcome outcome = await client.CallAsync(call, block, cancellationToken).ConfigureAwait(false);
        return outcome is CallOutcome.Returned returned && Read(validator, returned.Data.Span) is { } read
            ? read
            : throw new L1Exception(new L1Failure.WrongVersion(rollup, RollupCalls.Version, null));
    }

    /// <summary>Says how far it is.</summary>
    /// <returns>Such as <c>in the set, with a stake of 1 ETH</c>.</returns>
    public string Describe() => Status switch
    {
        RegistrationStatus.None => "not registered, or its stake is withdrawn",
        RegistrationStatus.Queued => $"joins the set in the next epoch, with a stake of {EtherAmount.Text(Stake)}",
        RegistrationStatus.Active => $"in the set, with a stake of {EtherAmount.Text(Stake)}",
        _ when WithdrawableAt is { } at => $"out of the set; {EtherAmount.Text(Stake)} can be withdrawn for {Withdrawer} from {at:u} on",
        _ => "leaves the set in the next epoch",
    };

    internal static RegisteredValidator? Read(in Address address, ReadOnlySpan<byte> data)
    {
        AbiReader reader = new(data);
        Address withdrawer = reader.Address();
        UInt256 stake = reader.UInt256();

        // Its place in the set.
        _ = reader.UInt64();
        ulong withdrawableAt = reader.UInt64();
        ulong status = reader.UInt64();
        return reader.Failed || status > (ulong)RegistrationStatus.Exiting || withdrawableAt > (ulong)DateTimeOffset.MaxValue.ToUnixTimeSeconds()
            ? null
            : new RegisteredValidator(address, withdrawer, stake, (RegistrationStatus)status, withdrawableAt == 0 ? null : DateTimeOffset.FromUnixTimeSeconds((long)withdrawableAt));
    }
}
