using System.Diagnostics;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Watching;
using static System.FormattableString;

namespace Cloud.Load.Operators;

/// <summary>Lets a fault happen to the proposer of a coming slot, and checks what the others make of it.</summary>
internal sealed class FaultScript(
    SharedRollup rollup, PromiseWatch promises, OperatorsOptions options, Claims claims, CancellationToken token)
{
    /// <summary>The middle of the slot's third chunk: two are sealed, and one is open.</summary>
    private static readonly TimeSpan KillAt = TimeSpan.FromSeconds(5);

    /// <summary>A tap must be there before the slot's first flashblock.</summary>
    private static readonly TimeSpan Notice = TimeSpan.FromSeconds(1);

    private DrillL1 L1 => rollup.L1;

    /// <summary>Returns when the chain has recovered, because a committee of four bears one fault at a time.</summary>
    internal async Task RunAsync(OperatorFault fault)
    {
        await (fault switch
        {
            OperatorFault.Kill => KillAsync(),
            OperatorFault.Cut => CutAsync(),
            OperatorFault.WrongRoot => ProposeWrongRootAsync(),
            OperatorFault.Withhold => WithholdAsync(),
            OperatorFault.SignTwice => SignTwiceAsync(),
            _ => throw new UnreachableException(),
        });
        ulong slot = rollup.BuildingSlot;
        await claims.UntilAsync(
            $"L1 has slot {slot} or a later one, and all nodes are ready",
            async () => L1.State.Pending.Record.Slot >= slot && await rollup.AllAsync(rollup.IsReadyAsync));
    }

    private async Task KillAsync()
    {
        (ulong slot, Installation member) = await ReachAsync(KillAt, isAlone: false);
        member.Kill();
        int attested = promises.CountIn(slot);
        claims.Check(attested > 0, $"{member} is killed in its slot {slot}, which has {attested} attested promises");
        await Task.Delay(options.Down, token);
        member.Restart();
        await claims.UntilAsync(
            Invariant($"{member} is ready again, started {options.Down.TotalSeconds} s after the kill"),
            () => rollup.IsReadyAsync(member));
    }

    private async Task CutAsync()
    {
        (ulong slot, Installation member) =
            await ReachAsync(options.CutAt - rollup.Timetable.Timing.Slot, isAlone: true);
        rollup.Links.CutOff = member;
        claims.Say($"{member}, the proposer of slot {slot}, is cut off in slot {rollup.BuildingSlot}");
        await Task.Delay(options.CutFor, token);
        rollup.Links.CutOff = null;
        Installation other = Array.Find(rollup.Members, one => one != member)!;
        ulong attested = await other.ReadTipAsync("attested", token);
        await claims.UntilAsync(
            Invariant($"{member} is back after {options.CutFor.TotalSeconds} s, and has caught up"),
            async () => await member.ReadTipAsync("attested", token) > attested);
    }

    private async Task ProposeWrongRootAsync()
    {
        (ulong slot, Installation member) = await ReachAsync(-Notice, isAlone: true);
        FalseProposer liar = LiarOf(member, slot);
        rollup.Links.Add(liar.WithWrongRoot);
        await claims.UntilAsync($"{member} proposes a wrong state root in slot {slot}", () => liar.HasForged);
        await claims.UntilAsync(
            "each other member has executed that chunk, and raises execution-mismatch",
            () => rollup.AllAsync(async node => node == member || node == rollup.Tower
                || (await node.GetAsync("health", token))["checks"]!.AsArray().Any(IsMismatch)));
        await claims.UntilAsync($"L1 has a slot after {slot}", () => L1.State.Pending.Record.Slot > slot);
        claims.Check(
            liar.Attesters.SequenceEqual([member.Keys.Signers[0].Address]) && !liar.IsCertified
                && promises.CountIn(slot) == 0 && !L1.Checkpoints.ContainsKey(slot),
            $"the wrong state root has no certificate and is not on L1; attestations: {liar.Attesters.Count}, its own");

        static bool IsMismatch(JsonNode? check) =>
            $"{check!["name"]}".StartsWith("execution-mismatch", StringComparison.Ordinal);
    }

    /// <summary>A publisher without ETH sends nothing. The next proposers would post first, so they get none.</summary>
    private async Task WithholdAsync()
    {
        (ulong slot, Installation member) = await ReachAsync(TimeSpan.Zero, isAlone: true);
        await L1.SetBalanceAsync(member.Keys.Publisher.Address, UInt256.Zero);
        await claims.UntilAsync($"L1 has slot {slot - 1}", () => L1.State.Pending.Record.Slot >= slot - 1);
        await FundPublishersAsync(UInt256.Zero);
        claims.Say($"{member} keeps the checkpoint of its slot {slot} from L1, and no member posts it instead");
        await claims.UntilAsync($"L1 has slot {slot}", () => L1.Checkpoints.ContainsKey(slot));
        await FundPublishersAsync(SharedRollup.KeyFunds);
        PostedCheckpoint posted = L1.Checkpoints[slot];
        claims.Check(
            await L1.SenderOfAsync(posted.Transaction) == rollup.TowerKey
                && posted.Timestamp >= (ulong)rollup.Timetable.InclusionEnd(slot).ToUnixTimeSeconds(),
            $"the watchtower has posted the locked checkpoint of slot {slot} after its window");
    }

    private async Task SignTwiceAsync()
    {
        (ulong slot, Installation member) = await ReachAsync(-Notice, isAlone: false);
        rollup.Links.Add(LiarOf(member, slot).WithTwin);
        await claims.UntilAsync(
            $"{member} signs two chunks at one position of slot {slot}, and L1 slashes",
            () => !L1.State.Punishments.IsEmpty);
        Punishment it = L1.State.Punishments[0];
        claims.Check(
            (it.Validator, it.Slot, it.Reporter) == (member.Keys.Signers[0].Address, slot, rollup.TowerKey)
                && !it.Amount.IsZero,
            $"the watchtower has had {member} slashed by {it.Amount} wei");
    }

    private FalseProposer LiarOf(Installation member, ulong slot) =>
        new(member, slot, new SigningDomains(rollup.Deployment.Genesis.Context));

    private Task FundPublishersAsync(UInt256 wei) =>
        Task.WhenAll(rollup.Members.Select(member => L1.SetBalanceAsync(member.Keys.Publisher.Address, wei)));

    /// <summary>Waits for an instant of the next slot that suits.</summary>
    /// <param name="offset">From the start of the slot's frame.</param>
    /// <param name="isAlone">Whether the slot before must have another proposer.</param>
    private async Task<(ulong Slot, Installation Proposer)> ReachAsync(TimeSpan offset, bool isAlone)
    {
        for (ulong slot = rollup.BuildingSlot; ; slot++)
        {
            Installation proposer =
                rollup.ProposerOf(slot) ?? throw new InvalidOperationException($"slot {slot} has no proposer");
            TimeSpan wait = rollup.Timetable.FrameStart(slot) + offset - DateTimeOffset.UtcNow;
            if (wait > TimeSpan.Zero && !(isAlone && rollup.ProposerOf(slot - 1) == proposer))
            {
                await Task.Delay(wait, token);
                return (slot, proposer);
            }
        }
    }
}
