using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;

namespace Cloud.Gateway.Operators;

/// <summary>A validator as the operator API shows it.</summary>
internal sealed record ValidatorDocument(
    Address Validator, string Status, Address Withdrawer, UInt256 StakeWei, DateTimeOffset? WithdrawableAt, string Text)
{
    /// <summary>Whether it can still have a seat; null at a gateway that cannot read L1.</summary>
    public bool? MustSign { get; init; }

    /// <summary>When its last seat is over; null before it has left the set, and once it may stop.</summary>
    public DateTimeOffset? SignsUntil { get; init; }

    /// <summary>For the withdrawer to send; null unless the validator is active.</summary>
    public Call? ExitCall { get; init; }

    /// <summary>For anybody to send, from <see cref="WithdrawableAt"/> on; null before it has left the set.</summary>
    public Call? WithdrawCall { get; init; }

    /// <summary>Whether this API key can have the node send that call; null if it depends on a silo's payer.</summary>
    public bool? CanSend { get; init; }

    public IReadOnlyList<string> Warnings { get; init; } = [];

    internal static ValidatorDocument Of(RegisteredValidator one) => new(
        one.Address,
        one.Status.ToString().ToLowerInvariant(),
        one.Withdrawer,
        one.Stake,
        one.WithdrawableAt,
        one.Describe());

    /// <summary>An L1 transaction without ETH.</summary>
    internal sealed record Call(Address To, Bytes Data);
}
