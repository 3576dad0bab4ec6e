namespace Cloud.Grains.Interfaces.Validators;

/// <summary>What became of a <see cref="StakingOrder"/>. Amounts are wei in decimal.</summary>
[GenerateSerializer]
[Alias("StakingReply")]
public abstract record StakingReply
{
    /// <summary>L1 has done it.</summary>
    [GenerateSerializer]
    [Alias("StakingReply.Done")]
    public sealed record Done(Registration Validator, Receipt Transaction) : StakingReply;

    /// <summary>A rule forbids it; <c>Why</c> is the number of a <c>ValidatorRefusal</c>.</summary>
    [GenerateSerializer]
    [Alias("StakingReply.Refused")]
    public sealed record Refused(int Why, Registration Validator, Address Payer) : StakingReply;

    /// <summary>The keystore cannot be opened.</summary>
    [GenerateSerializer]
    [Alias("StakingReply.KeyRefused")]
    public sealed record KeyRefused(string Why) : StakingReply;

    /// <summary>An API key's limit does not allow the stake.</summary>
    [GenerateSerializer]
    [Alias("StakingReply.TooDear")]
    public sealed record TooDear(string Cost, string Stake, string Limit) : StakingReply;

    /// <summary>The transaction was mined and reverted.</summary>
    [GenerateSerializer]
    [Alias("StakingReply.Reverted")]
    public sealed record Reverted(Receipt Transaction) : StakingReply;

    /// <summary>The transaction may still be mined.</summary>
    [GenerateSerializer]
    [Alias("StakingReply.NotMined")]
    public sealed record NotMined(Hash256 Hash, TimeSpan After) : StakingReply;

    /// <summary>Nothing was sent.</summary>
    [GenerateSerializer]
    [Alias("StakingReply.NotSent")]
    public sealed record NotSent(string Why) : StakingReply;

    /// <summary>L1 could not be read.</summary>
    [GenerateSerializer]
    [Alias("StakingReply.Unknown")]
    public sealed record Unknown(string Why) : StakingReply;

    /// <summary>A validator in the contract; <c>Status</c> is the number of a <c>RegistrationStatus</c>.</summary>
    [GenerateSerializer]
    [Alias("StakingReply.Registration")]
    public sealed record Registration(
        Address Address, Address Withdrawer, string Stake, int Status, DateTimeOffset? WithdrawableAt);

    /// <summary>A mined transaction, without its logs.</summary>
    [GenerateSerializer]
    [Alias("StakingReply.Receipt")]
    public sealed record Receipt(Hash256 Hash, ulong Block, Hash256 BlockHash, ulong GasUsed, string GasPrice);
}
