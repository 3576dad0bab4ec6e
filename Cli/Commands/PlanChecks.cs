using Cloud.Deployment.Descriptions;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Silo.Rollups;

namespace Cloud.Cli.Commands;

/// <summary>Reports values of a plan that do not fit together. Each check gives false after it has reported.</summary>
internal static class PlanChecks
{
    /// <summary>What can be said before L1 is known.</summary>
    public static bool Fits(Terminal terminal, RollupDescription description, RollupPlan plan)
    {
        if (description["network"] is L1Network named && plan.L1Slot != RollupPlan.EthereumSlot)
        {
            terminal.Fail(
                $"{named} has a block each {RollupPlan.EthereumSlot.TotalSeconds} s, "
                + $"and --l1-block says {plan.L1Slot.TotalSeconds} s",
                "leave out --l1-block, or --network");
            return false;
        }

        // A period may fit only the defaults of a public L1.
        return plan.For((ulong)L1Network.Mainnet).Check().IsEmpty || IsSound(terminal, plan);
    }

    public static bool IsSound(Terminal terminal, RollupPlan plan)
    {
        IReadOnlyList<string> faults = plan.Check();
        if (faults.Count == 0 && !plan.Accounts.IsEmpty)
        {
            faults = RollupProvisioner.CheckGenesis(plan);
        }

        if (faults.Count > 0)
        {
            terminal.Fail(
                $"these options are incompatible: {string.Join(' ', faults)}",
                "change --slot, --chunk, --l1-block, --profile, --committee, --epoch-slots or the option of that "
                + "value");
        }

        return faults.Count == 0;
    }
}
