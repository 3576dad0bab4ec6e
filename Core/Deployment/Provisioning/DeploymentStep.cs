using System.Collections.Immutable;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Contracts;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Provisioning;

/// <summary>One transaction of a deployment.</summary>
/// <param name="Name">Shown to the operator, and the step's key in the files of an unfinished deployment.</param>
/// <param name="Value">Wei that the payer sends along.</param>
internal abstract record DeploymentStep(string Name, UInt256 Value = default)
{
    /// <summary>Later places of the ring are first written by their checkpoints.</summary>
    private const uint MostWarm = 512;

    /// <summary>A place costs 110,000 gas under Amsterdam, so a transaction needs 14 million.</summary>
    private const uint PlacesPerTransaction = 128;

    /// <summary>The steps of a plan, in order.</summary>
    internal static ImmutableArray<DeploymentStep> Of(RollupPlan plan)
    {
        RollupParameters parameters = plan.ParametersFrom(DateTimeOffset.UnixEpoch.AddDays(365), default);
        UInt256 deposited = plan.Deposits.Aggregate(UInt256.Zero, (sum, deposit) => sum + deposit.Value);
        return
        [
            new Fund("funding the publisher", plan.KeyFunds, keys => keys.Publisher.Address),
            new Fund("funding the keeper", plan.KeyFunds, keys => keys.Keeper.Address),
            new Fund(
                plan.DoesNodeProve ? "funding the prover" : "funding the keeper's spare key",
                plan.ProverFunds,
                keys => keys.Prover.Address),
            new Verifier(),
            .. plan.Safeguards.StandbyProvers.IsEmpty ? [] : (DeploymentStep[])[new Standby()],
            .. RollupContracts.Order.Where(part => part < RollupPart.Governor).Select(part => new Create(part)),
            new Treasury(),
            .. RollupContracts.Order.Where(part => part >= RollupPart.Governor).Select(part => new Create(part)),
            .. Enumerable.Range(0, plan.CommitteeSize).Select(index => new Register(index, parameters.Stake)),
            .. Warming(Math.Min(parameters.RingSize, MostWarm)),
            .. plan.Deposits.IsEmpty ? [] : (DeploymentStep[])[new FundDeposits(deposited)],
            .. plan.Deposits.Select((deposit, index) => new Deposit(index, deposit.To, deposit.Value)),
            .. plan.Contract.HasRemedies ? (DeploymentStep[])[new Publish()] : [],
            .. FundingProvers(plan),
            .. plan.PayerSeats is { } seats ? (DeploymentStep[])[new LimitSeats(seats)] : [],
            new Draw(),
        ];
    }

    /// <summary>The steps that write the first places of the ring; at least one.</summary>
    internal static IEnumerable<Warm> Warming(uint places)
    {
        ulong from = 0;
        do
        {
            yield return new Warm(from, Math.Min(from + PlacesPerTransaction, places));
            from += PlacesPerTransaction;
        }
        while (from < places);
    }

    /// <summary>They come late, while the deployment would otherwise wait for genesis.</summary>
    private static IEnumerable<Fund> FundingProvers(RollupPlan plan) => plan.NamedProverFunds.IsZero
        ? []
        : plan.Safeguards.ProversWith(default).Provers.Union(plan.Safeguards.Standby.Provers)
            .Where(static prover => !prover.IsZero)
            .Select(prover => new Fund($"funding the prover {prover}", plan.NamedProverFunds, _ => prover));

    internal sealed record Fund(string Name, UInt256 Value, Func<RollupKeys, Address> Receiver)
        : DeploymentStep(Name, Value);

    internal sealed record FundDeposits(UInt256 Value) : DeploymentStep("funding the deposits", Value);

    internal sealed record Verifier() : DeploymentStep("deploying AttestedVerifier");

    internal sealed record Standby() : DeploymentStep("deploying the standby's AttestedVerifier");

    /// <summary>It needs the rollup's address, and the governor and block 0 need its own.</summary>
    internal sealed record Treasury() : DeploymentStep("deploying Treasury");

    internal sealed record Create(RollupPart Part) : DeploymentStep($"deploying {Part}");

    internal sealed record Register(int Index, UInt256 Value)
        : DeploymentStep($"registering validator {Index + 1}", Value);

    internal sealed record Warm(ulong From, ulong To) : DeploymentStep($"preparing the checkpoint ring up to {To}");

    /// <summary>
    /// Sent by the keeper, with ether that the payer has given it. A deposit uses a nonce of its sender's account on
    /// the L2, and the payer's account may be in use there.
    /// </summary>
    internal sealed record Deposit(int Index, Address To, UInt256 Amount)
        : DeploymentStep($"making deposit {Index + 1}");

    /// <summary>After the registrations, which must be mined before genesis, while this step need not.</summary>
    internal sealed record Publish() : DeploymentStep("publishing the genesis file");

    /// <summary>The last step that needs the payer's rights. Anybody can send the drawing, which waits.</summary>
    internal sealed record LimitSeats(int Seats) : DeploymentStep("limiting the payer's seats");

    internal sealed record Draw() : DeploymentStep("drawing the first committees");
}
