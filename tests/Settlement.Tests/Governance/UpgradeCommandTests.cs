using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Provisioning;
using Cloud.Deployment.Upgrades;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo.Rollups;

namespace Cloud.Settlement.Tests.Governance;

/// <summary><c>cloud govern upgrade</c> on a rollup of version 3 or 4.</summary>
[Collection(OwnAnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
[Trait("Contract", "3")]
public sealed class UpgradeCommandTests(Anvil anvil) : IClassFixture<Anvil>
{
    private const string Upgrade = "upgrade --chain-id 4242";

    private static readonly byte[] OwnerKey = TestRollup.Key("owner who upgrades");
    private static readonly Address Owner = Anvil.AddressOf(OwnerKey);
    private static readonly Address Standby = Anvil.AddressOf(TestRollup.Key("standby"));
    private static readonly Address Council = Anvil.AddressOf(TestRollup.Key("council"));

    private TestRollup _rollup = null!;
    private Governing _governing = null!;
    private GovernTerminal _owner = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_interrupted_upgrade_is_one_change_and_grows_a_ring_that_has_wrapped()
    {
        await StartAsync();
        string command = $"{Upgrade} --proof-window 8 --standby-provers {Standby} --council {Council}";
        L1Call[] all = await _owner.CalldataAsync(command);
        foreach (L1Call creation in all[..3])
        {
            await _governing.SendAsync(creation);
        }

        Assert.Equal(all.Length - 3, (await _owner.CalldataAsync(command)).Length);
        string id = $"{(await _owner.JsonAsync(command)).GetProperty("id")}";
        await _owner.RefusedAsync(command, $"scheduled already, as {id}");
        await _owner.RefusedAsync(Upgrade, "one would undo the other");
        await _owner.RefusedAsync($"schedule provers --prover {Standby}", "could bring them back");
        Assert.Collection(
            Assert.Single((await _governing.StateAsync()).Scheduled).Changes.Select(static part => part.Describe()),
            Says("growRing"),
            Says("portal"),
            Says($"A proof needs 2 of {Anvil.AddressOf(_rollup.ProverKeys[0])},"),
            Says("standby-delay becomes"),
            Says($"1 of {Standby} can take over"),
            Says($"{Council} becomes the council"));

        // The ring has 16 places. Checkpoint 20 is proven, and 21 and 22 are pending.
        for (ulong slot = 0; slot < 22; slot++)
        {
            await PostAsync(slot, provenBy: slot < 20 ? _rollup.Parameters.Verifier : null);
        }

        Bytes[] kept = await HashesAsync();
        await _governing.SendAsync(_governing.Execution((await _governing.StateAsync()).Scheduled.Single()));
        Assert.Equal(kept, await HashesAsync());
        Assert.Equal((UInt256)64UL, await _rollup.NumberAsync("ringSize"));
        Assert.Equal(UInt256.Zero, await _rollup.NumberAsync("provenHash", 4));

        JsonElement shown = await _owner.JsonAsync("show");
        Assert.Equal(
            ("5", "8", $"{Council}", $"{Standby}"),
            ($"{shown.GetProperty("version")}", $"{shown.GetProperty("proofWindow")}",
                $"{shown.GetProperty("council")}", $"{shown.GetProperty("standbyProvers")[0]}"));
        await PostAsync(22, provenBy: Address.Parse($"{shown.GetProperty("verifier")}"));
        Assert.NotEqual(UInt256.Zero, await _rollup.NumberAsync("provenHash", 23));
        await _owner.RefusedAsync(Upgrade, "has this release's code");
        await _owner.RefusedAsync($"{Upgrade} --proof-window 7", "can only grow");

        // A release can differ in the core alone.
        string core = $"0x{(await anvil.Client.GetStorageAsync(
            _rollup.Address, RunningCode.CodeSlot, BlockTag.Latest, Cancel)).ToString()[^40..]}";
        Bytes code = await anvil.Client.GetCodeAsync(Address.Parse(core), BlockTag.Latest, Cancel);
        await anvil.AskAsync("anvil_setCode", core, $"{code}00");
        Assert.NotEmpty(await _owner.CalldataAsync(Upgrade));

        static Action<string> Says(string words) => text => Assert.Contains(words, text, StringComparison.Ordinal);

        async Task<Bytes[]> HashesAsync() =>
        [
            await _rollup.QueryAsync("provenHash", 20),
            await _rollup.QueryAsync("checkpointHash", 21),
            await _rollup.QueryAsync("checkpointHash", 22),
        ];
    }

    [Fact]
    public async Task A_stranger_deploys_the_code_and_a_process_takes_the_upgrade_up_once_it_is_settled()
    {
        await StartAsync();
        byte[] stranger = await _governing.FundAsync(TestRollup.Key("who pays for code"));
        await new GovernTerminal(_rollup, stranger).JsonAsync($"{Upgrade} --code-only");
        await _governing.SendAsync(Assert.Single(await _owner.CalldataAsync(Upgrade)), OwnerKey);
        ScheduledChange change = (await _governing.StateAsync()).Scheduled.Single();
        await anvil.GoToAsync(change.ReadyAt);
        await anvil.AskAsync("anvil_mine", "0xc");
        RollupDeployment known = new(
            Anvil.ChainId, 0, default, default, default, 1, default,
            RollupProvisioner.GenesisOf(
                new RollupPlan { WithPredeploys = false }, _rollup.Address, default, DateTimeOffset.UnixEpoch))
        {
            Governor = _governing.Calls.Governor,
        };
        Assert.Null(await FindAsync());

        await _governing.SendAsync(_governing.Execution(change));
        for (ulong above = 0; above < L1Depth.Settled; above++)
        {
            Assert.Null(await FindAsync());
            await anvil.AskAsync("evm_mine");
        }

        RollupDeployment upgraded = (await FindAsync())!;
        Assert.Equal(5UL, upgraded.Version);

        // An endpoint that shows a shorter window than the process has is not believed.
        known = upgraded with { ProofWindow = upgraded.ProofWindow + 1 };
        Assert.Null(await FindAsync());
        string? fault = UpgradeUptake.FindFault(known, upgraded.Contract, upgraded.ProofWindow);
        Assert.Contains("check the L1 endpoint", fault, StringComparison.Ordinal);

        async Task<RollupDeployment?> FindAsync() => await UpgradeUptake.FindAsync(
            anvil.Client, known, TimeProvider.System, Cancel);
    }

    [Fact]
    public async Task An_upgrade_names_each_period_that_it_lengthens()
    {
        await StartAsync();
        (_, string output, string error) = await _owner.RunAsync($"{Upgrade} --proof-window 2000 --calldata");
        Assert.All(
            ["the proof window grows from", "the close delay grows from", "the exit delay of validators grows from"],
            words => Assert.Contains(words, output + error, StringComparison.Ordinal));

        (_, output, error) = await _owner.RunAsync($"{Upgrade} --calldata");
        Assert.DoesNotContain("the proof window grows", output + error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bad_input_is_refused_by_name_before_anything_is_paid()
    {
        await StartAsync();
        Address prover = Anvil.AddressOf(_rollup.ProverKeys[0]);
        await _owner.RefusedAsync("upgrade", "needs the L2's chain id");
        await _owner.RefusedAsync("upgrade --chain-id 7", "not the chain id");
        await _owner.RefusedAsync($"{Upgrade} --council {Owner}", "is the owner");
        await _owner.RefusedAsync($"{Upgrade} --council {prover}", "is a prover");
        await _owner.RefusedAsync($"{Upgrade} --proof-window 8 --standby-provers {prover}", "shares the key");
        await _owner.RefusedAsync($"{Upgrade} --standby-provers {Standby}", "standby delay is");
        await _owner.RefusedAsync($"schedule eject {Standby}", "version 3 have no");
        await _owner.RefusedAsync("council pause", "version 3 have no council");
        await new GovernTerminal(_rollup, TestRollup.Key("standby")).RefusedAsync(Upgrade, "is not the owner");
    }

    [Fact]
    public async Task A_rollup_that_waits_for_its_smallest_committee_is_not_upgraded()
    {
        await StartAsync(committee: 2);
        await _owner.RefusedAsync(Upgrade, "waits for its first 2 validators");
    }

    [Fact]
    [Trait("Contract", "4")]
    public async Task Version_4_is_upgraded_only_after_a_veto_is_overruled()
    {
        await StartAsync(version: 4);
        await PostAsync(0, provenBy: _rollup.Parameters.Verifier);
        await _rollup.VetoAsync(2, 1);
        await _owner.RefusedAsync($"{Upgrade} --calldata", "no upgrade runs under a veto");

        await _owner.JsonAsync($"schedule overrule {Anvil.AddressOf(_rollup.ProverKeys[2])}");
        await ExecuteAsync();
        await _owner.JsonAsync(Upgrade);
        await ExecuteAsync();
        Assert.Equal("5", $"{(await _owner.JsonAsync("show")).GetProperty("version")}");
        Assert.Null(await _rollup.ErrorOfAsync(ByName.Rollup("releasePayouts", 1)));

        async Task ExecuteAsync()
        {
            ScheduledChange change = (await _governing.StateAsync()).Scheduled.Single();
            await anvil.GoToAsync(change.ReadyAt + 1);
            await _governing.SendAsync(_governing.Execution(change));
        }
    }

    private async Task StartAsync(uint committee = 1, int version = 3)
    {
        _rollup = await TestRollup.DeployAsync(
            anvil, committee, validators: 1,
            change: p => p with { Owner = Owner, MaxPause = 0, MinCommittee = committee, ChallengePeriod = 900 },
            version);
        _governing = await Governing.OfAsync(_rollup);
        _owner = new GovernTerminal(_rollup, await _governing.FundAsync(OwnerKey));
    }

    private async Task PostAsync(ulong slot, Address? provenBy)
    {
        if (slot % _rollup.Parameters.EpochSlots == 0)
        {
            await _rollup.SetUpAtAsync(slot);
        }

        await _rollup.ProposeInAsync(slot);
        if (provenBy is not null)
        {
            byte[] proof = await _rollup.ProofAsync(_rollup.TipNumber, verifier: provenBy);
            await _rollup.SendAsync(_rollup.SubmitProof(_rollup.TipNumber, _rollup.Tip, null, proof));
        }
    }
}
