using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;

namespace Cloud.Settlement.Slashing;

/// <summary>What the contract takes for faults (contracts/src/Stakes.sol).</summary>
/// <remarks>
/// A penalty is a share of the validator's deposit. The contract does not show deposits, so the stake stands in.
/// That is exact until the validator's first penalty, and too low afterwards.
/// </remarks>
/// <param name="Equivocation">For two contradicting signatures, in basis points.</param>
/// <param name="Withholding">For skipping a called checkpoint, in basis points.</param>
/// <param name="Reward">The reporter's share of a penalty, in basis points.</param>
/// <param name="Deposit">Wei that each validator has deposited; null where it can differ.</param>
public sealed record Penalties(ulong Equivocation, ulong Withholding, ulong Reward, UInt256? Deposit = null)
{
    private const ulong BasisPoints = 10_000;

    /// <summary>Reads them from L1's newest block. Governance can change them.</summary>
    /// <param name="client">L1.</param>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The penalties.</returns>
    public static async Task<Penalties> ReadAsync(
        IL1Client client, Address rollup, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ulong? version = await client.ViewAsync(rollup, RollupAbi.Version, cancellationToken).ConfigureAwait(false);
        UInt256? stake =
            await client.ViewAsync(rollup, RollupAbi.RequiredStake, cancellationToken).ConfigureAwait(false);
        return new Penalties(
            await ShareAsync(RollupAbi.EquivocationPenalty).ConfigureAwait(false),
            await ShareAsync(RollupAbi.WithholdingPenalty).ConfigureAwait(false),
            await ShareAsync(RollupAbi.ReporterReward).ConfigureAwait(false),
            version is { } known && ContractVersions.Of(known).IsGoverned ? null : stake.GetValueOrDefault());

        // A contract without calls has no penalty for withholding.
        async Task<ulong> ShareAsync(ContractView<ulong> view) =>
            Math.Min(await client.ViewAsync(rollup, view, cancellationToken).ConfigureAwait(false) ?? 0, BasisPoints);
    }

    /// <summary>What one more fault takes from a validator.</summary>
    /// <param name="share"><see cref="Equivocation"/> or <see cref="Withholding"/>.</param>
    /// <param name="stake">Its stake on L1, in wei.</param>
    /// <param name="taken">Wei that other faults take from that stake first.</param>
    /// <returns>Wei.</returns>
    public UInt256 Of(ulong share, UInt256 stake, UInt256 taken = default) =>
        UInt256.Min((Deposit ?? stake) * share / BasisPoints, stake - UInt256.Min(stake, taken));

    /// <summary>What the reporter gets of a penalty. The rest stays locked in the contract.</summary>
    /// <param name="penalty">Wei.</param>
    /// <returns>Wei.</returns>
    public UInt256 RewardOf(UInt256 penalty) => penalty * Reward / BasisPoints;
}
