using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Sending;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Provisioning;

/// <summary>
/// What the steps of a deployment use, for a quote. L1 cannot estimate a step before the earlier ones are mined.
/// No transaction is signed with these figures. AmsterdamTests compares them with real transactions.
/// </summary>
/// <param name="Funding">A transfer to a new account.</param>
/// <param name="Creation">A creation, without its code.</param>
/// <param name="CodeByte">A byte of deployed code, with its calldata.</param>
/// <param name="NewSlot">Writing a storage slot that was empty.</param>
/// <param name="Registration">A registration before genesis.</param>
/// <param name="FirstDeposit">The first deposit, at a base fee of 1 gwei or less.</param>
/// <param name="Deposit">A later one.</param>
/// <param name="Drawing">The first drawing, without its members.</param>
/// <param name="DrawnMember">A member of the first drawing.</param>
/// <param name="DataByte">A byte of compressed calldata, at the floor price of data.</param>
internal sealed record DeploymentGas(
    ulong Funding,
    ulong Creation,
    ulong CodeByte,
    ulong NewSlot,
    ulong Registration,
    ulong FirstDeposit,
    ulong Deposit,
    ulong Drawing,
    ulong DrawnMember,
    ulong DataByte)
{
    /// <summary>
    /// The code's address, the tips, checkpoint 0, the price, the verifier, the allow-list, the terms, the ring's size,
    /// the block of its creation.
    /// </summary>
    private const ulong SlotsOfRollup = 19;

    /// <summary>The delay, the owner, and four roles.</summary>
    private const ulong SlotsOfGovernor = 6;

    /// <summary>The recipient, the fee terms, the number of payees, and two for each of three payees.</summary>
    private const ulong SlotsOfTreasury = 9;

    /// <summary>Calldata of a byte of a constructor, which in a small module is longer than the code.</summary>
    private const ulong ConstructorByte = 12;

    /// <summary>A transaction through proxy and core to a module, without its data and storage.</summary>
    private const ulong CallOverhead = 45_000;

    private static readonly DeploymentGas Osaka =
        new(21_000, 60_000, 219, 22_500, 124_000, 156_000, 156_000, 135_000, 7_500, 40);

    private static readonly DeploymentGas Amsterdam =
        new(204_600, 215_000, 1_548, 110_200, 403_000, 516_000, 320_000, 481_000, 7_500, 64);

    internal static DeploymentGas Of(L1Fork fork) => fork == L1Fork.Osaka ? Osaka : Amsterdam;

    internal ulong For(DeploymentStep step, RollupPlan plan) => step switch
    {
        DeploymentStep.Fund => Funding,
        DeploymentStep.FundDeposits => GasLimits.Transfer,
        DeploymentStep.Verifier =>
            For(ContractArtifact.AttestedVerifier)
            + ((1 + (ulong)plan.Safeguards.ProversWith(default).Provers.Length) * NewSlot),
        DeploymentStep.Standby =>
            For(ContractArtifact.AttestedVerifier) + ((1 + (ulong)plan.Safeguards.Standby.Provers.Length) * NewSlot),
        DeploymentStep.Treasury => For(TreasuryCalls.Artifact) + (SlotsOfTreasury * NewSlot),
        DeploymentStep.Create(var part) => For(plan.Contract.Artifact(ContractArtifact.NameOf(part))) + part switch
        {
            // Its second contract needs no transaction of its own.
            RollupPart.RollupFactory => For(ContractArtifact.RollupCreator) - (Creation / 2),
            RollupPart.Portal => NewSlot,
            RollupPart.Governor => SlotsOfGovernor * NewSlot,
            RollupPart.Rollup => SlotsOfRollup * NewSlot,
            _ => 0,
        },

        // The first one also writes the length of the set, and the count of active validators.
        DeploymentStep.Register register => Registration + (register.Index == 0 ? 2 * NewSlot : 0),
        DeploymentStep.Warm warm => (warm.To - warm.From) * NewSlot,
        DeploymentStep.Deposit deposit => deposit.Index == 0 ? FirstDeposit : Deposit,
        DeploymentStep.Publish => Math.Max(NewSlot + CallOverhead, (PackedLength(plan) * DataByte) + CallOverhead),
        DeploymentStep.LimitSeats => NewSlot + CallOverhead,
        DeploymentStep.Draw => Drawing + (2 * NewSlot) + ((ulong)plan.CommitteeSize * DrawnMember),
        _ => throw new InvalidOperationException($"Unknown step {step}."),
    };

    /// <summary>The validators' keys are not known yet, and add a few percent.</summary>
    private static ulong PackedLength(RollupPlan plan) => (ulong)GenesisPackage.Pack(
        RollupProvisioner.GenesisOf(plan, default, default, DateTimeOffset.UnixEpoch.AddDays(365))).Length;

    private ulong For(ContractArtifact contract) => Creation + ((ulong)contract.Code.Length * CodeByte)
        + ((ulong)(contract.CreationCode.Length - contract.Code.Length) * ConstructorByte);
}
