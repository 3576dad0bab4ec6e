using System.CommandLine;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Replica.Statuses;
using Cloud.Silo.Rollups;
using Cloud.Testing;
using static Cloud.Load.DrillOptions;

namespace Cloud.Load;

/// <summary>A committee loses one member in each epoch, and L1 must get the checkpoint of every slot.</summary>
internal static class CommitteeDrill
{
    internal static Command Create()
    {
        Option<int?> validators = Number("--validators", "Size of the committee (default: 48)", 2, 128);
        Option<int?> exits = Number("--exits", "Members that leave, at most half of them (default: 10)", 1, 64);
        Option<int?> slot = Number("--slot", "Seconds of a slot, which is an epoch here (default: 10)", 6, 60);
        Command command = new("committee", "A committee loses members one after the other, and must lose no slot")
        {
            validators, exits, slot,
        };
        command.SetAction((arguments, cancellation) =>
        {
            RollupPlan plan = PreconfCloudOptions.Quick with
            {
                CommitteeSize = arguments.GetValue(validators) ?? 48,
                Slot = TimeSpan.FromSeconds(arguments.GetValue(slot) ?? 10),
                EpochSlots = 1,
            };
            int count = arguments.GetValue(exits) ?? 10;
            TimeSpan limit = TimeSpan.FromMinutes(2) + (plan.Slot * (count + 10));
            return DrillChain.RunAsync(limit, token => RunAsync(plan, count, token), cancellation);
        });
        return command;
    }

    private static async Task RunAsync(RollupPlan plan, int exits, CancellationToken token)
    {
        await using DrillChain chain =
            new(await PreconfCloud.StartAsync(new PreconfCloudOptions { Plan = plan }, token), token);
        PreconfCloud cloud = chain.Cloud;
        Hash256 warmUp = await chain.CreateAsync(cloud.Accounts[1], default);
        await cloud.WaitForAsync<TransactionStatus.Checkpointed>(warmUp, token);
        ulong first = Slot() + 1;
        for (int i = 0; i < exits; i++)
        {
            ulong due = first + (ulong)i;
            await chain.UntilAsync($"slot {due} begins", () => Slot() >= due);
            await chain.CliAsync($"validator exit {cloud.Deployment.Genesis.Validators[i]}");
            await chain.CreateAsync(cloud.Accounts[1], default);
        }

        int left = plan.CommitteeSize - exits;
        RollupEvent[] events = [];
        await chain.UntilAsync($"a committee of {left} has posted a checkpoint, and it is proven", async () =>
        {
            events = await ReadEventsAsync(cloud, token);
            ulong proven = events.OfType<RollupEvent.EpochProven>().LastOrDefault()?.To ?? 0;
            return Posted().Any(posted => posted.Number <= proven && SizeIn(posted.Record.Slot) == left);
        });

        ulong[] slots = [.. Posted().Select(posted => posted.Record.Slot).Where(slot => slot >= first)];
        Console.WriteLine($"members by slot: {string.Join(' ', slots.Select(slot => $"{slot}:{SizeIn(slot)}"))}");
        DrillChain.Check(
            slots.SequenceEqual(Enumerable.Range((int)first, slots.Length).Select(slot => (ulong)slot)),
            $"L1 has the checkpoint of every slot from {first} to {slots[^1]}");
        DrillChain.Check(
            !events.Any(read => read is RollupEvent.CheckpointInvalidated or RollupEvent.ChainPruned),
            "L1 has removed none of them");

        ulong Slot() => cloud.Replica.Timetable.Consensus.BuildingSlotAt(cloud.Clock.GetUtcNow()) ?? 0;

        IEnumerable<RollupEvent.CheckpointProposed> Posted() => events.OfType<RollupEvent.CheckpointProposed>();

        int SizeIn(ulong slot) =>
            events.OfType<RollupEvent.CommitteeDrawn>().Single(drawn => drawn.Epoch == slot).Members.Length;
    }

    private static async Task<RollupEvent[]> ReadEventsAsync(PreconfCloud cloud, CancellationToken token)
    {
        Address rollup = cloud.Deployment.Genesis.Rollup;
        ulong head = (await cloud.L1!.Client.GetBlockAsync(BlockTag.Latest, token))!.Number;
        return
        [
            .. (await cloud.L1.Client.GetLogsAsync(new LogFilter(rollup, 0, head), token))
                .Select(RollupEvent.Read).OfType<RollupEvent>(),
        ];
    }
}
