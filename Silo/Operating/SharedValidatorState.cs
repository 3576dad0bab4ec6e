using System.Collections.Immutable;
using Cloud.Gateway.Operators;

namespace Cloud.Silo.Operating;

/// <summary>The hosted validators of a cluster, as grain storage keeps them.</summary>
[GenerateSerializer]
[Alias("SharedValidatorState")]
internal sealed class SharedValidatorState
{
    /// <summary>The private keys as <see cref="ValidatorKeyCipher"/> encrypts them, by address.</summary>
    [Id(0)]
    public Dictionary<string, byte[]> Keys { get; set; } = [];

    /// <summary>The payments as <see cref="PaymentBook"/> encodes them; empty before the first.</summary>
    [Id(1)]
    public byte[] Payments { get; set; } = [];

    /// <summary>Address of the keeper whose key encrypts <see cref="Keys"/>; null before a silo has started.</summary>
    [Id(2)]
    public string? Keeper { get; set; }

    internal ImmutableArray<ValidatorPayment> GetPayments() => Payments.Length > 0 ? PaymentBook.Decode(Payments) : [];

    internal IEnumerable<Address> GetValidators() => Keys.Keys.Select(address => Address.Parse(address));
}
