using Cloud.L1.Client;

namespace Cloud.L1.Sending;

/// <summary>Gas limits of L1 transactions: an estimate with a margin, or a table where there is no estimate.</summary>
/// <remarks>A checkpoint that is sent ahead of its slot reverts in an estimate, so it needs the table.</remarks>
/// <param name="Checkpoint">Gas of a checkpoint's transaction, and of one that posts blobs ahead of it.</param>
/// <param name="Invalidating">Gas of a checkpoint's transaction that first removes an invalid checkpoint.</param>
/// <param name="PerPart">Gas that a checkpoint needs more for each earlier transaction whose blobs it names.</param>
/// <param name="NewSlot">Gas for writing a storage slot that was empty.</param>
public sealed record GasLimits(ulong Checkpoint, ulong Invalidating, ulong PerPart, ulong NewSlot)
{
    /// <summary>Gas of a transfer to an account that exists and has no code, under every known fork.</summary>
    public const ulong Transfer = 21_000;

    /// <summary>Osaka's cap on a transaction (EIP-7825). Amsterdam meters new state beyond it (EIP-8037).</summary>
    private const ulong OsakaCap = 1 << 24;

    /// <summary>The table of Osaka.</summary>
    public static GasLimits Osaka { get; } = new(200_000, 1_000_000, 30_000, 22_100);

    /// <summary>The table of Amsterdam, which also serves for later forks.</summary>
    public static GasLimits Amsterdam { get; } = new(400_000, 2_500_000, 40_000, 110_020)
    {
        PerMember = 12_000,
        PerBatched = 25_000,
    };

    /// <summary>Gas that a lock needs for each member of the committee: its address and its signature.</summary>
    public ulong PerMember { get; init; } = 8_000;

    /// <summary>Gas that a batch needs for each checkpoint but its last: its event and its messages.</summary>
    public ulong PerBatched { get; init; } = 15_000;

    /// <summary>The table of a fork.</summary>
    /// <param name="fork">The fork.</param>
    /// <returns>The table.</returns>
    public static GasLimits Of(L1Fork fork) => fork == L1Fork.Osaka ? Osaka : Amsterdam;

    /// <summary>The limit that is signed for an estimate.</summary>
    /// <remarks>
    /// State may change before a call is mined, so a call gets a quarter more and one new storage slot. A creation
    /// pays mostly for its code, which is fixed, and gets a twentieth more.
    /// </remarks>
    /// <param name="estimate">Gas that the endpoint found enough.</param>
    /// <param name="isCreation">Whether the transaction creates a contract.</param>
    /// <param name="fork">L1's fork.</param>
    /// <param name="blockGasLimit">Gas limit of L1's blocks.</param>
    /// <returns>At least the estimate; the margin ends where L1 would reject the transaction.</returns>
    public static ulong WithMargin(ulong estimate, bool isCreation, L1Fork fork, ulong blockGasLimit)
    {
        ulong cap = fork == L1Fork.Osaka ? Math.Min(OsakaCap, blockGasLimit) : blockGasLimit;
        ulong margin = estimate <= Transfer ? 0 : isCreation ? estimate / 20 : (estimate / 4) + Of(fork).NewSlot;
        return estimate >= cap ? estimate : estimate + Math.Min(margin, cap - estimate);
    }

    /// <summary>The table's limit for a checkpoint.</summary>
    /// <param name="parts">Earlier transactions whose blobs it names.</param>
    /// <param name="invalidates">Whether it first removes an invalid checkpoint.</param>
    /// <returns>Gas.</returns>
    public ulong ForCheckpoint(int parts, bool invalidates) =>
        (invalidates ? Invalidating : Checkpoint) + ((ulong)parts * PerPart);

    /// <summary>The table's limit for locked checkpoints, which have no estimate before their parent lands.</summary>
    internal ulong ForLocked(int checkpoints, int members, int parts) =>
        ForCheckpoint(parts, invalidates: false) + (2 * NewSlot) + ((ulong)members * PerMember)
        + ((ulong)(checkpoints - 1) * PerBatched);
}
