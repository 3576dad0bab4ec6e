using Cloud.Ethereum.Primitives;

namespace Cloud.Settlement.Proving;

/// <summary>What L1 shows of one prover.</summary>
/// <param name="Address">Its key.</param>
/// <param name="IsSecond">Whether it is registered for the second implementation.</param>
/// <param name="Balance">Its wei on L1.</param>
/// <param name="Endorsed">The newest checkpoint that it is known to have endorsed; 0 for none.</param>
/// <param name="Objected">The oldest unproven checkpoint above that one to which it objects; null for none.</param>
internal sealed record ProverStanding(Address Address, bool IsSecond, UInt256 Balance, ulong Endorsed, ulong? Objected)
{
    /// <summary>Since when it lacks an endorsement that another prover has given, in Unix seconds.</summary>
    internal ulong? BehindSince { get; init; }

    /// <summary>Adds what was known of the prover before.</summary>
    /// <param name="before">Null for nothing.</param>
    /// <param name="due">The newest checkpoint whose endorsement is of use.</param>
    /// <param name="now">Unix seconds.</param>
    internal ProverStanding After(ProverStanding? before, ulong due, ulong now) => this with
    {
        // A prover that objects has answered. The next proof does not excuse one that has missed the last.
        BehindSince = Objected is not null ? null
            : before is { BehindSince: { } since } && before.Endorsed == Endorsed ? since
            : Endorsed < due ? now
            : null,
    };
}
