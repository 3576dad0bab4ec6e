using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Contracts;
using Cloud.Settlement.Proving;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Load.Chaos;

/// <summary>What L1 and its providers do to the rollup.</summary>
internal sealed class L1Faults(Run run, PublicL1 l1, Site site, Mishaps mishaps)
{
    private ProofReader Proofs => new(l1.Client, site.Rollup);

    internal Task RunAsync(Item item, Random random) => item switch
    {
        Item.Outage when random.Next(3) == 0 => mishaps.LastAsync("L1 halts", random, isOn => l1.IsHalted = isOn),
        Item.Outage => mishaps.LastAsync(
            "both providers are down",
            random,
            isOn => (l1.Providers[0].IsDead, l1.Providers[1].IsUnavailable) = (isOn, isOn)),
        Item.FeeSpike => SpikeAsync(random),
        Item.DisplacedDeposit => DisplaceDepositAsync(random),
        Item.StaleEndpoint => GoStaleAsync(),
        Item.MuteEndpoint => GoMuteAsync(),
        Item.FlakyEndpoint => mishaps.LastAsync(
            "the providers fail one request in five",
            random,
            isOn => Array.ForEach(l1.Providers, provider => provider.IsHealthy = !isOn)),
        Item.StandingVeto => VetoUnjudgedAsync(),
        Item.FalseVeto => VetoFalselyAsync(),
        Item.UnknownFork => l1.ForkAsync(),
        Item.NoFinality => HoldFinalityAsync(),
        _ => Task.CompletedTask,
    };

    /// <summary>It outlasts the 128 blocks whose state a provider keeps, and after which a block is firm.</summary>
    private Task HoldFinalityAsync()
    {
        const int Slots = 24;
        run.Say($"L1 finalizes nothing for {Slots} slots");
        return l1.HoldFinalityAsync(run.WaitAsync(Slots));
    }

    /// <summary>The higher of the two prices is above what a node pays by default.</summary>
    private async Task SpikeAsync(Random random)
    {
        ulong gwei = random.Next(2) == 0 ? 60UL : 3_000UL;
        await mishaps.LastAsync($"L1's base fee is {gwei} gwei", random, _ => l1.BaseFee = L1Account.Gwei * gwei);
        l1.BaseFee = L1Account.Gwei;
    }

    /// <summary>The first provider never recovers. The second one is enough, so this fault has no end.</summary>
    private async Task GoStaleAsync()
    {
        L1FaultProxy first = l1.Providers[0];
        first.NewestBlock = await l1.HeightAsync();
        run.Say($"the first provider stays at block {first.NewestBlock}");
    }

    /// <summary>This fault has no end either.</summary>
    private Task GoMuteAsync()
    {
        l1.Providers[0].IsMute = true;
        run.Say("the first provider takes transactions, and passes none on");
        return Task.CompletedTask;
    }

    /// <summary>L1 loses a deposit that the rollup may have executed. The keeper replaces it if no user does.</summary>
    private async Task DisplaceDepositAsync(Random random)
    {
        L1Account sender = new(l1, TestAccount.Of(24));
        await l1.FundAsync(sender.Key.Address);
        Bytes deposit = RollupCalls.Deposit(sender.Key.Address, 100_000, []);
        if (await sender.TransactAsync(run, site.Rollup, deposit, L1Account.Ether) is { } receipt)
        {
            // Less than the 16 blocks after which a block is final.
            await Task.Delay(Run.L1Slot * random.Next(1, 12), run.Token);
            await l1.ReorganiseAsync(receipt.BlockNumber, run.Token);
            run.Say($"L1 has replaced its blocks from {receipt.BlockNumber} to {await l1.HeightAsync()}");
            if (random.Next(2) == 0)
            {
                await sender.SendAsync(site.Rollup, deposit, L1Account.Ether * 2);
            }
        }
    }

    /// <summary>A prover vetoes a good proof while the standby is away. The fault ends with the revocation.</summary>
    private async Task VetoUnjudgedAsync()
    {
        // The first proof stays, so that the chain goes back to a state that is not genesis. After some 20 checkpoints
        // a node that prunes has lost the state of block 0, and must go back to a later one of its own.
        await VetoAsync(above: run.Has(Item.Pruning) ? 22UL : 1);
        await run.RequireAsync(
            Check.Liveness, 2 * Site.CloseSlots, "a keeper has revoked the vetoed proofs",
            async () => (await Proofs.ReadVetoesAsync(run.Token)).IsEmpty);
    }

    /// <summary>The veto is never lifted, so the standby has to uphold every later proof too.</summary>
    private async Task VetoFalselyAsync()
    {
        ulong vetoed = await VetoAsync(above: 0);
        await run.RequireAsync(
            Check.Liveness, Verdict.ProofSlots, "the standby has upheld the vetoed proof",
            async () => await Proofs.FindProofAsync(vetoed, run.Token) is { IsVetoed: false }
                && !(await Proofs.ReadVetoesAsync(run.Token)).IsEmpty);
    }

    /// <returns>The first checkpoint of the vetoed proof.</returns>
    private async Task<ulong> VetoAsync(ulong above)
    {
        await l1.FundAsync(Site.IdleProver.Address);
        AcceptedProof? last = null;
        await run.RequireAsync(Check.Errands, 2 * Verdict.ProofSlots, "a proof is vetoed", async () =>
        {
            if (await Proofs.FindProofAsync((last?.To ?? 0) + 1, run.Token) is not { } proof)
            {
                return false;
            }

            last = proof;
            return proof.From > above && await new L1Account(l1, Site.IdleProver)
                .TransactAsync(run, site.Rollup, ByName.Rollup("veto", proof.From)) is { Succeeded: true };
        });
        return last!.From;
    }
}
