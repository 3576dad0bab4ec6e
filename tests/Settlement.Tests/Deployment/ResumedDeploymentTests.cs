using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.Protocol.Batches;
using Cloud.Settlement.Joining;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo.Rollups;
using Cloud.Storage;

namespace Cloud.Settlement.Tests.Deployment;

/// <summary>A deployment that is interrupted resumes, and L1 sees each of its steps once.</summary>
[Trait("Category", "EndToEnd")]
public sealed class ResumedDeploymentTests : IAsyncLifetime
{
    private const ulong Ether = 1_000_000_000_000_000_000;

    private static readonly IL1Signer Payer = TestKeys.Signer("payer");

    // Blocks of a minute put genesis far enough ahead for a slow machine.
    private static readonly RollupPlan Plan = RollupPlan.On(TimeSpan.FromMinutes(1)) with
    {
        CommitteeSize = 2,
        ProofWindow = 4,
        Deposits = [(Anvil.Rich, 5UL), (Anvil.Rich, 5UL)],
    };

    private static readonly int Steps = DeploymentStep.Of(Plan).Length;

    private readonly TemporaryFolder _folder = new();
    private Anvil _anvil = null!;
    private RollupKeys _keys = null!;

    public enum Kill
    {
        BeforeSending,
        AfterMining,
        WhilePending,
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _anvil = await Anvil.StartAsync();
        _keys = RollupKeys.LoadOrCreate(Path.Combine(_folder.Path, RollupKeys.FileName), Plan.CommitteeSize);
        await GiveAsync(100);
    }

    public async ValueTask DisposeAsync()
    {
        await _anvil.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(Kill.BeforeSending)]
    [InlineData(Kill.AfterMining)]
    [InlineData(Kill.WhilePending)]
    public async Task A_deployment_that_is_killed_at_every_transaction_pays_for_each_step_once(Kill kill)
    {
        await _anvil.AskAsync("evm_setAutomine", kill != Kill.WhilePending);
        Wire wire = new(_anvil, _folder.Path) { Kill = kill };
        int kills = 0;
        ProvisioningOutcome? outcome = null;
        while (outcome is null && kills <= Steps)
        {
            try
            {
                outcome = await DeployAsync(wire);
            }
            catch (OperationCanceledException) when (!Cancel.IsCancellationRequested)
            {
                kills++;
            }
        }

        Assert.Equal(Steps, kills);
        await AssertWholeAsync(outcome);
    }

    [Fact]
    public async Task A_step_that_a_reorganisation_has_removed_ends_the_deployment_before_any_stake()
    {
        string? before = null;
        ProvisioningOutcome outcome = await DeployAsync(progress: line =>
        {
            if (before?.Contains("treasury", StringComparison.OrdinalIgnoreCase) == true)
            {
                Task.Run(() => _anvil.AskAsync("anvil_rollback", 1), Cancel).GetAwaiter().GetResult();
            }

            before = line;
        });

        Assert.Matches("(?i)treasury.*no receipt", Assert.IsType<ProvisioningOutcome.Failed>(outcome).What);
        Assert.DoesNotContain("registering", before, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_payer_that_runs_dry_is_told_so_and_goes_on_when_it_has_ether()
    {
        await GiveAsync(32);
        ProvisioningOutcome.Failed dry = Assert.IsType<ProvisioningOutcome.Failed>(await DeployAsync());
        Assert.Contains("'registering validator 2' was not sent", dry.What, StringComparison.Ordinal);
        Assert.Contains($"{Payer.Address} has ETH on L1", dry.Remedy, StringComparison.Ordinal);
        DeploymentQuote rest = await DeploymentQuote.ReadAsync(_anvil.Client, Plan, _folder.Path, Cancel);
        Assert.Equal(("registering validator 2", (UInt256)Ether + 10UL), (rest.Steps[0].Name, rest.Value));

        await GiveAsync(2);
        await AssertWholeAsync(await DeployAsync());
    }

    [Theory]
    [InlineData("deploying InboxModule")]
    [InlineData("registering validator 2")]
    public async Task A_deployment_that_resumes_after_genesis_still_ends_with_a_committee(string step)
    {
        await StopBeforeAsync(step);

        // The payer's nonce moves too, which must not change where the core is created.
        Assert.True((await _anvil.SendAsync(TestRollup.Key("payer"), Anvil.Rich, default, 1UL, gas: 21_000)).Succeeded);
        await _anvil.GoToAsync((await _anvil.HeadAsync()).Timestamp + (24 * 3600));
        await AssertWholeAsync(await DeployAsync(), otherTransactions: 1);
    }

    [Fact]
    [Trait("Contract", "3")]
    public async Task A_deployment_whose_record_names_no_version_is_finished_as_version_3()
    {
        await Assert.ThrowsAsync<OperationCanceledException>(() => DeployAsync(
            plan: Plan with { Version = 3 },
            progress: static line => _ = line.StartsWith("deploying ProofModule", StringComparison.Ordinal)
                ? throw new OperationCanceledException()
                : line));
        string file = Path.Combine(_folder.Path, DeploymentRecord.FileName);
        JsonObject record = JsonNode.Parse(await File.ReadAllTextAsync(file, Cancel))!.AsObject();
        Assert.True(record.Remove("version"));
        await File.WriteAllTextAsync(file, record.ToJsonString(), Cancel);

        // Version 3 publishes no genesis file.
        await AssertWholeAsync(await DeployAsync(), otherTransactions: -1);
        RollupDeployment saved = RollupDeployment.Load(_folder.Path)!;
        Bytes version = await _anvil.CallAsync(new L1Call(saved.Genesis.Rollup, ByName.Rollup("VERSION")));
        Assert.Equal((3UL, 3UL), (saved.Version, new AbiReader(version.Span).UInt64()));
    }

    [Fact]
    public async Task A_standby_and_a_council_are_deployed_unless_the_council_is_the_payer()
    {
        RollupPlan plan = Plan with { ProofWindow = 8, Safeguards = new() { StandbyProvers = [Anvil.Rich] } };
        ProvisioningOutcome refused =
            await DeployAsync(plan: plan with { Safeguards = plan.Safeguards with { Council = Payer.Address } });
        Assert.Contains(
            "is the owner", Assert.IsType<ProvisioningOutcome.Failed>(refused).What, StringComparison.Ordinal);
        Assert.Equal(0UL, await NonceAsync(Payer.Address));

        Address council = TestKeys.Signer("council").Address;
        Assert.IsType<ProvisioningOutcome.Deployed>(
            await DeployAsync(plan: plan with { Safeguards = plan.Safeguards with { Council = council } }));
        RollupDeployment saved = RollupDeployment.Load(_folder.Path)!;
        GovernanceReader reader = new(_anvil.Client, saved.Genesis.Rollup);
        GovernanceState state = (await reader.ReadAsync(Cancel))!;
        ProverSet standby = (await reader.ReadDetailsAsync(state.Block, Cancel)).StandbyProvers!;
        Assert.Equal((5UL, council, Anvil.Rich), (saved.Version, state.Council, standby.Provers.Single()));
    }

    [Fact]
    public async Task A_deployment_that_resumes_after_the_publication_keeps_the_BLS_keys_that_it_has_published()
    {
        RollupPlan plan = Plan with { Ingest = IngestMode.Certified, BatchScheme = BatchScheme.Bls };
        await StopBeforeAsync("drawing the first committees", plan);
        ImmutableArray<BlsKey> published = DeploymentRecord.Load(_folder.Path)!.BlsKeys;
        Assert.Equal(Plan.CommitteeSize, published.Length);

        await AssertWholeAsync(await DeployAsync(plan: plan));
        Assert.Equal(published, RollupDeployment.Load(_folder.Path)!.Genesis.Batches!.BlsKeys);
    }

    [Fact]
    public async Task Committees_that_somebody_else_has_drawn_count()
    {
        await StopBeforeAsync("drawing the first committees");
        await _anvil.GoToAsync((ulong)DeploymentRecord.Load(_folder.Path)!.Genesis!.Value);
        JsonElement logs = await _anvil.AskAsync("eth_getLogs", new JsonObject { ["fromBlock"] = "0x0" });
        Address rollup = Address.Parse(logs.EnumerateArray().Last().GetProperty("address").GetString()!);
        Assert.True((await _anvil.SendAsync(rollup, RollupAbi.SetUpEpoch)).Succeeded);
        await AssertWholeAsync(await DeployAsync(), otherTransactions: -1);
    }

    [Fact]
    public async Task A_run_that_does_not_fit_the_unfinished_deployment_is_refused_and_pays_nothing()
    {
        JsonElement empty = await _anvil.AskAsync("evm_snapshot");
        await StopBeforeAsync("deploying Rollup");
        ulong nonce = await NonceAsync(Payer.Address);
        Refused("other options", await DeployAsync(plan: Plan with { EpochSlots = 8 }));
        Refused($"begun by {Payer.Address}", await DeployAsync(payer: TestKeys.Signer("other")));
        Refused("begun on L1 chain 31337", await DeployAsync(chainId: 1));
        await _anvil.GoToAsync((await _anvil.HeadAsync()).Timestamp + (31 * 24 * 3600));
        Refused("anybody may close the rollup", await DeployAsync());
        Assert.Equal(nonce, await NonceAsync(Payer.Address));

        await _anvil.AskAsync("evm_revert", empty.GetString());
        Refused("does not know", await DeployAsync());
        string record = Path.Combine(_folder.Path, DeploymentRecord.FileName);
        await File.WriteAllTextAsync(record, "{}", Cancel);
        Assert.Equal(record, (await Assert.ThrowsAsync<StorageException>(() => DeployAsync())).File);
        Assert.Equal(0UL, await NonceAsync(Payer.Address));

        File.Delete(record);
        await AssertWholeAsync(await DeployAsync());

        static void Refused(string cause, ProvisioningOutcome outcome) =>
            Assert.Contains(cause, Assert.IsType<ProvisioningOutcome.Failed>(outcome).What, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_key_funds_are_refused_after_the_first_payment_and_fund_no_key_twice()
    {
        Wire killed = new(_anvil, _folder.Path) { Kill = Kill.AfterMining };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => DeployAsync(killed));

        ProvisioningOutcome outcome = await DeployAsync(plan: Plan with { KeyFunds = Ether });

        Assert.Equal(Plan.KeyFunds, await BalanceAsync(_keys.Publisher.Address));
        Assert.Contains("10 ETH", Assert.IsType<ProvisioningOutcome.Failed>(outcome).What, StringComparison.Ordinal);
        await AssertWholeAsync(await DeployAsync());
    }

    [Fact]
    public async Task A_mined_step_whose_journal_entry_or_receipt_is_missing_is_not_sent_again()
    {
        await StopBeforeAsync("registering validator 2");
        ulong nonce = await NonceAsync(Payer.Address);
        string journal = Path.Combine(_folder.Path, DeploymentRecord.JournalFileName);
        File.Move(journal, $"{journal}.aside");
        Assert.Contains("lacks the transaction", Assert.IsType<ProvisioningOutcome.Failed>(await DeployAsync()).What);

        File.Move($"{journal}.aside", journal);
        Wire pruned = new(_anvil, _folder.Path) { OnlyReceipt = DeploymentRecord.Load(_folder.Path)!.LastMined };
        Assert.Contains("gives no receipt", Assert.IsType<ProvisioningOutcome.Failed>(await DeployAsync(pruned)).What);
        Assert.Equal(nonce, await NonceAsync(Payer.Address));
        await AssertWholeAsync(await DeployAsync());
    }

    [Fact]
    public async Task A_payer_that_could_pay_for_nothing_leaves_the_folder_to_another()
    {
        Assert.IsType<ProvisioningOutcome.Failed>(await DeployAsync(payer: TestKeys.Signer("poor")));
        await AssertWholeAsync(await DeployAsync());
    }

    private Task<ProvisioningOutcome> DeployAsync(
        Wire? wire = null, RollupPlan? plan = null, IL1Signer? payer = null, ulong chainId = Anvil.ChainId,
        Action<string>? progress = null)
    {
        wire ??= new Wire(_anvil, _folder.Path);
        RollupProvisioner provisioner =
            new(new L1Client(wire), chainId, payer ?? Payer, TimeSpan.FromMilliseconds(2), TimeProvider.System);
        return provisioner.DeployIntoAsync(_folder.Path, plan ?? Plan, _keys, progress ?? wire.OnProgress, Cancel);
    }

    private Task<OperationCanceledException> StopBeforeAsync(string step, RollupPlan? plan = null) =>
        Assert.ThrowsAsync<OperationCanceledException>(() => DeployAsync(plan: plan, progress: line =>
        {
            if (line.StartsWith($"{step} (", StringComparison.Ordinal))
            {
                throw new OperationCanceledException();
            }
        }));

    private async Task AssertWholeAsync(ProvisioningOutcome? outcome, int otherTransactions = 0)
    {
        Assert.True(outcome is ProvisioningOutcome.Deployed, $"{outcome}");
        RollupDeployment saved = RollupDeployment.Load(_folder.Path)!;
        ulong sent = await NonceAsync(Payer.Address) + await NonceAsync(_keys.Keeper.Address);
        Assert.Equal(Steps + otherTransactions, (int)sent);
        Assert.Equal((UInt256)Ether * 10UL, await BalanceAsync(_keys.Publisher.Address));
        Assert.Equal((UInt256)Ether * 2UL, await BalanceAsync(saved.Genesis.Rollup));
        Assert.Equal((UInt256)10UL, await BalanceAsync(saved.Portal!.Value));
        Assert.Equal((UInt256)(ulong)saved.Genesis.Timing.Genesis.ToUnixTimeSeconds(), await AskAsync("genesisTime"));
        Assert.NotEqual(UInt256.Zero, await AskAsync("committees", (ulong)await AskAsync("currentEpoch")));
        Assert.Empty(Directory.GetFiles(_folder.Path, "deploying*"));
        if (saved.Contract.HasRemedies)
        {
            Adoption fromL1 = await new RollupAdopter(_anvil.Client).AdoptFromL1Async(saved.Genesis.Rollup, Cancel);
            RollupDeployment read = Assert.IsType<Adoption.Adopted>(fromL1).Deployment;
            Assert.Equal(GenesisFile.Write(saved.Genesis), GenesisFile.Write(read.Genesis));
            Assert.Equal(saved with { Genesis = read.Genesis, Prover = default, IsAdopted = true }, read);
        }

        async Task<UInt256> AskAsync(string function, ulong? argument = null) => UInt256.FromBigEndian(
            (await _anvil.CallAsync(new L1Call(saved.Genesis.Rollup, ByName.Rollup(function, argument)))).Span);
    }

    private async Task GiveAsync(ulong ether) =>
        await _anvil.AskAsync("anvil_setBalance", Payer.Address.ToString(), ((UInt256)Ether * ether).ToQuantity());

    private async Task<ulong> NonceAsync(Address account) =>
        await _anvil.Client.GetNonceAsync(account, BlockTag.Latest, Cancel);

    private async Task<UInt256> BalanceAsync(Address account) =>
        await _anvil.Client.GetBalanceAsync(account, BlockTag.Latest, Cancel);

    /// <summary>
    /// The way to anvil. It ends the run at each new transaction, and moves L1 on where the run waits.
    /// </summary>
    private sealed class Wire(Anvil anvil, string folder) : IJsonRpc
    {
        private const int PollsPerBlock = 3;

        private readonly HashSet<string> _seen = [];
        private bool _waitsForTime;
        private int _polls;

        public Kill? Kill { get; init; }

        public Hash256? OnlyReceipt { get; init; }

        public string Endpoint => "anvil";

        public void OnProgress(string line) => _waitsForTime |= line.StartsWith("drawing", StringComparison.Ordinal);

        public async Task<JsonElement> CallAsync(
            string method, JsonArray parameters, CancellationToken cancellationToken = default)
        {
            if (method == "eth_sendRawTransaction" && Kill is { } kill && _seen.Add(parameters[0]!.ToString()))
            {
                if (kill != ResumedDeploymentTests.Kill.BeforeSending)
                {
                    await anvil.Rpc.CallAsync(method, parameters, cancellationToken);
                }

                throw new OperationCanceledException();
            }

            if (method == "eth_getTransactionReceipt" && OnlyReceipt is { } only && $"{parameters[0]}" != $"{only}")
            {
                return JsonElement.Parse("null");
            }

            // A run that asks for nothing but the head, or for a receipt in vain, is waiting.
            _polls = method is "eth_getBlockByNumber" ? _polls + 1 : method is "eth_getTransactionReceipt" ? _polls : 0;
            if (_polls == PollsPerBlock)
            {
                _polls = 0;
                ulong head = (await anvil.HeadAsync()).Timestamp;
                ulong genesis = (ulong)(DeploymentRecord.Load(folder)?.Genesis ?? 0);
                ulong later = Math.Max(genesis, head + (ulong)Plan.Slot.TotalSeconds);
                bool isPending = (await anvil.AskAsync("txpool_status")).GetProperty("pending").GetString() != "0x0";
                await (_waitsForTime && !isPending ? anvil.GoToAsync(later) : anvil.AskAsync("evm_mine"));
            }

            return await anvil.Rpc.CallAsync(method, parameters, cancellationToken);
        }
    }
}
