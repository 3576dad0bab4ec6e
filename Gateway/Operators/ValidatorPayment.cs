using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;

namespace Cloud.Gateway.Operators;

/// <summary>What a step in a validator's life has cost, and brought back, on L1.</summary>
/// <param name="At">When.</param>
/// <param name="Owner">Id of the API key whose validator it is.</param>
/// <param name="Validator">The validator.</param>
/// <param name="Action"><c>register</c>, <c>exit</c>, <c>withdraw</c>, or <c>reverted</c> for one that failed.</param>
/// <param name="Transaction">The transaction.</param>
/// <param name="PaidWei">Stake and gas.</param>
/// <param name="ReturnedWei">The stake that came back to who pays.</param>
public sealed record ValidatorPayment(DateTimeOffset At, string Owner, Address Validator, string Action, Hash256 Transaction, UInt256 PaidWei, UInt256 ReturnedWei)
{
    /// <summary>Of a registration: ids of the API keys above the owner whose limits the validator counts for.</summary>
    public ImmutableArray<string> Sponsors { get; init; } = [];

    /// <summary>Whether no receipt was seen. Only a registration is charged then, with its stake.</summary>
    public bool IsPending { get; init; }
}
