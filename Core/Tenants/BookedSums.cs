namespace Cloud.Tenants;

/// <summary>Whose key pays for a transaction on L1. It is stored by number: add new ones last.</summary>
[GenerateSerializer, Alias("PayerRole")]
internal enum PayerRole
{
    Publisher,
    Keeper,
    Prover,
}

/// <summary>Income and costs of some time, in wei. A decimal is exact up to 7.9e28 wei.</summary>
/// <remarks>
/// Tips, and what the treasury has repaid to a member, are parts of the income. What it has repaid to others is a cost
/// of the founder.
/// </remarks>
[GenerateSerializer, Immutable, Alias("BookedSums")]
internal sealed record BookedSums(
    decimal Income,
    decimal Publisher,
    decimal Keeper,
    decimal Prover,
    decimal Tips = 0,
    decimal Repaid = 0,
    decimal Others = 0)
{
    /// <summary>Nothing.</summary>
    public static BookedSums None { get; } = new(0, 0, 0, 0);

    /// <summary>What one key has paid.</summary>
    public decimal CostOf(PayerRole role) =>
        role switch { PayerRole.Publisher => Publisher, PayerRole.Keeper => Keeper, _ => Prover };

    /// <summary>What all keys have paid, and others were repaid.</summary>
    public decimal Cost() => Publisher + Keeper + Prover + Others;

    /// <summary>Income less cost.</summary>
    public decimal Margin() => Income - Cost();

    /// <summary>With the fees of one more checkpoint.</summary>
    public BookedSums Earn(decimal baseFees, decimal tips) =>
        this with { Income = Income + baseFees + tips, Tips = Tips + tips };

    /// <summary>With one more payment.</summary>
    public BookedSums Plus(PayerRole role, decimal wei) => role switch
    {
        PayerRole.Publisher => this with { Publisher = Publisher + wei },
        PayerRole.Keeper => this with { Keeper = Keeper + wei },
        _ => this with { Prover = Prover + wei },
    };
}
