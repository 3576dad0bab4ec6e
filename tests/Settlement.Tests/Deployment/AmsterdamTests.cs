using System.Collections.Immutable;
using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Provisioning;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Deposits;
using Cloud.Protocol.Locks;
using Cloud.Protocol.Messages;
using Cloud.Settlement.Tests.Contracts;
using Cloud.Settlement.Tests.Support;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;
using Replayed = Cloud.Settlement.Tests.Support.AmsterdamReplay.Replayed;

namespace Cloud.Settlement.Tests.Deployment;

/// <summary>
/// What the product sends to L1 succeeds under Amsterdam's rules, with the limit that it would sign there.
/// </summary>
[Trait("Category", "EndToEnd")]
public sealed class AmsterdamTests
{
    private const ulong CloseDelay = 100_000;

    private static readonly (string Name, Bytes Selector)[] Functions =
    [
        .. Named(
            ContractArtifact.Rollup, "register", "requestExit", "withdrawStake", "setUpEpoch", "warmRing", "deposit",
            "depositTransaction", "propose", "proposeWith", "postBlobs", "multicall", "invalidate", "submitProof",
            "proposeBatch", "prune", "close", "slashEquivocation", "slash", "callForCheckpoint",
            "slashWithholding"),
        .. Named(
            ContractArtifact.Portal, "proposeOutput", "proveWithdrawalTransaction", "finalizeWithdrawalTransaction",
            "redirectWithdrawal", "claimBalance", "refundDeposit"),
        .. Named(ContractArtifact.L1StandardBridge, "bridgeERC20To", "claimTokens"),
        .. Named(ContractArtifact.PublicationFund, "claim"),
    ];

    private readonly ITestOutputHelper _output;

    /// <summary>Transactions that the publisher sends ahead of their slot, with the table's limit.</summary>
    private readonly Dictionary<Hash256, ulong> _table = [];

    public AmsterdamTests(ITestOutputHelper output)
    {
        Assert.SkipWhen(AmsterdamReplay.Missing is not null, AmsterdamReplay.Missing ?? "");
        _output = output;
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task No_transaction_of_a_deployment_is_above_30_million_gas_and_the_quote_is_near_what_each_uses()
    {
        await using Anvil anvil = await Anvil.StartAsync();
        using TemporaryFolder folder = new();
        RollupPlan plan = RollupPlan.On(RollupPlan.EthereumSlot) with { CommitteeSize = 8 };
        RollupKeys keys = RollupKeys.LoadOrCreate(Path.Combine(folder.Path, RollupKeys.FileName), plan.CommitteeSize);
        plan = plan with { Deposits = [(Anvil.Rich, 5UL), (Anvil.Rich, 7UL)] };
        RollupProvisioner provisioner =
            new(anvil.Client, Anvil.ChainId, LocalL1.Rich, TimeSpan.FromMilliseconds(2), TimeProvider.System);
        DateTimeOffset genesis =
            DateTimeOffset.FromUnixTimeSeconds((long)(await anvil.HeadAsync()).Timestamp).AddDays(1);
        Assert.IsType<ProvisioningOutcome.Deployed>(await provisioner.DeployAsync(
            plan, keys, genesis, (time, _) => anvil.GoToAsync((ulong)time.ToUnixTimeSeconds()), null, Cancel));

        ImmutableArray<Replayed> replayed = await ReplayAsync(anvil);
        ImmutableArray<DeploymentStep> steps = DeploymentStep.Of(plan);
        Assert.Equal(steps.Length, replayed.Length);
        Assert.All(replayed, transaction => Assert.InRange(transaction.Limit, 1UL, 30_000_000UL));
        Assert.All(steps.Zip(replayed), pair =>
        {
            AssertNear(DeploymentGas.Of(L1Fork.Osaka).For(pair.First, plan), pair.Second.OsakaGas);
            AssertNear(DeploymentGas.Of(L1Fork.Amsterdam).For(pair.First, plan), pair.Second.Gas);
        });

        static void AssertNear(ulong quoted, ulong used) => Assert.InRange((double)quoted / used, 0.9, 1.1);
    }

    [Fact]
    public async Task Propose_with_a_committee_of_48_costs_at_most_80000_gas_in_a_ring_that_is_in_use()
    {
        await using Anvil anvil = await Anvil.StartAsync();
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 48);
        await rollup.SendAsync(RollupAbi.WarmRing(0, rollup.Parameters.RingSize));
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 100_000, [1]), 5UL);
        await rollup.ProposeInAsync(1);
        await rollup.GoToSlotAsync(2);
        Hash256 inHash = new((await rollup.QueryAsync("inHashOf", 1)).Span);
        await rollup.ProposeAsync(rollup.Header(2, inHash: inHash), Sidecars.Three, deposits: 1);

        Replayed[] proposals = [.. (await ReplayAsync(anvil)).Where(transaction => NameOf(transaction) == "propose")];
        Assert.Equal(2, proposals.Length);
        Assert.All(proposals, transaction => Assert.InRange(transaction.Gas, 21_000UL, 80_000UL));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Checkpoints_of_the_largest_committee_fit_the_table_with_a_quarter_to_spare()
    {
        await using Anvil anvil = await Anvil.StartAsync();

        // The ring is cold, and each checkpoint writes a new place: the dearest case.
        TestRollup rollup =
            await TestRollup.StartAsync(anvil, committee: 128, change: p => p with { ForcedAfter = 100 });
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 100_000, [1]), 5UL);
        await rollup.GoToSlotAsync(1);
        CheckpointHeader consuming =
            rollup.Header(1, inHash: new Hash256((await rollup.QueryAsync("inHashOf", 1)).Span));
        ByTable(await rollup.ProposeAsync(consuming, Sidecars.Three, deposits: 1));

        // Nothing was proven in time, so this one prunes first. Its last attestation is bad.
        await rollup.SetUpAtAsync(8);
        rollup.Records.RemoveAt(1);
        CheckpointHeader bad = rollup.Header(8);
        BlobSidecar badBlobs = Sidecars.With(BadAttestations.Of(rollup, bad, "last signature"));
        ByTable(await rollup.ProposeAsync(bad, badBlobs));
        Bytes invalidation = RollupCalls.Invalidate(rollup.Accuse(1, badBlobs));
        rollup.Records.RemoveAt(1);
        await rollup.GoToSlotAsync(9);
        Bytes replacement = RollupAbi.Multicall([invalidation, rollup.ProposeData(rollup.Header(9), Sidecars.One)]);
        ByTable(await rollup.SendAsync(replacement, sidecar: Sidecars.One), invalidates: true);
        rollup.Remember(rollup.Header(9), Sidecars.One);

        await rollup.GoToSlotAsync(10);
        BlobSidecar six = Sidecars.Of([.. Sidecars.Three.Blobs, .. Sidecars.Three.Blobs]);
        ByTable(await rollup.SendAsync(RollupAbi.PostBlobs, sidecar: six));
        Hash256[] all = [.. Sidecars.One.VersionedHashes, .. six.VersionedHashes];
        CheckpointHeader large = rollup.Header(10);
        byte[] proposer = rollup.KeyOf(rollup.CommitteeOf(10).ProposerAt(10));
        Bytes withPart = rollup.ProposeWith(large, all, proposer, parts: [six.VersionedHashes]);
        ByTable(await rollup.SendAsync(withPart, sidecar: Sidecars.One), parts: 1);
        rollup.Records.Add(new CheckpointRecord(large.Hash, CheckpointRecord.HashOfBlobs(all), 10, 0));

        // A late checkpoint can be estimated.
        await rollup.GoToSlotAsync(12);
        await PostLateAsync(rollup, rollup.Header(11));

        // A batch behind a posting in flight cannot.
        await rollup.GoToSlotAsync(13);
        CheckpointHeader first = rollup.Header(12);
        LockedBatch batch =
            new([new(first, 0), new(rollup.Header(13, first.Hash), 0)], new(Sidecars.One.VersionedHashes));
        _table[(await rollup.ProposeBatchAsync(batch, Sidecars.One)).TransactionHash] =
            GasLimits.Amsterdam.ForLocked(checkpoints: 2, members: 128, parts: 0);

        Replayed[] tabled = [.. (await ReplayAsync(anvil)).Where(transaction => _table.ContainsKey(transaction.Hash))];
        Assert.Equal(6, tabled.Length);
        Assert.All(tabled, transaction => Assert.InRange(transaction.Estimate * 5 / 4, 1UL, transaction.Limit));
    }

    [Fact]
    public async Task Every_kind_of_transaction_in_the_life_of_a_rollup_succeeds()
    {
        await using TwoChains chains =
            await TwoChains.StartAsync(p => p with { CloseDelay = CloseDelay, CallWindow = 1 });
        TestRollup rollup = chains.Rollup;
        await rollup.SendAsync(RollupAbi.WarmRing(0, 4));
        TokenBridge bridge = new(rollup.Address);
        (Address token, Address tokenOnL2) = await CrossAsync(chains, bridge);
        await RewardAsync(chains);
        (ImmutableArray<Bytes> ofToken, ImmutableArray<Bytes> ofHolder) =
            await chains.ProveAsync(tokenOnL2, bridge.BalanceSlot(token, Anvil.Rich));
        ImmutableArray<Bytes> ofAccount = (await chains.ProveAsync(Anvil.Rich)).Account;
        CheckpointRecord last = rollup.Tip;
        await PunishAsync(chains);

        // The end of the chain. Each payment goes to a new account, which costs most.
        await rollup.SendAsync(RollupCalls.Deposit(Anvil.Rich, 30_000, []), 70UL);
        await OnL1Async(chains, bridge.OnL1, TokenBridge.Send(token, tokenOnL2, Anvil.Rich, 40));
        await chains.L1.GoToAsync((await chains.L1.HeadAsync()).Timestamp + CloseDelay);
        await rollup.SendAsync(RollupAbi.Prune);
        await rollup.CloseAsync();
        ImmutableArray<InboxMessage> inbox = await chains.ReadInboxAsync();
        await chains.PortalAsync(PortalCalls.ClaimBalance(NewAccount("balance"), last, chains.Header, ofAccount));
        await chains.PortalAsync(PortalCalls.RefundDeposit(NewAccount("refund"), last, inbox[^2]));
        await OnL1Async(chains, bridge.OnL1, TokenBridge.Refund(last, inbox[^1], bridge.ReadDeposit(inbox[^1])!));
        await OnL1Async(
            chains, bridge.OnL1,
            TokenBridge.Claim(token, tokenOnL2, NewAccount("tokens"), last, chains.Header, ofToken, ofHolder));

        await rollup.SetUpAsync();
        await chains.L1.GoToAsync((await chains.L1.HeadAsync()).Timestamp + rollup.Parameters.ExitDelay);
        await rollup.SendAsync(RollupAbi.WithdrawStake(Anvil.AddressOf(rollup.ValidatorKeys[0])));

        // The test of the table has these three.
        IEnumerable<string> sent = (await ReplayAsync(chains.L1)).Select(NameOf);
        Assert.Equal(
            ["postBlobs", "multicall", "proposeBatch"], Functions.Select(function => function.Name).Except(sent));
    }

    /// <summary>Opens the token bridge, and takes ether and tokens to the L2 and back.</summary>
    private static async Task<(Address Token, Address TokenOnL2)> CrossAsync(TwoChains chains, TokenBridge bridge)
    {
        Address user = Anvil.Rich;
        Bytes description = TokenBridge.CreateToken(default, "Token", "TOK", 6);
        Bytes creation = (byte[])[.. ContractArtifact.BridgedToken.CreationCode.Span, .. description.Span[4..]];
        Address token = (await OnL1Async(chains, null, creation)).ContractAddress!.Value;
        Address tokenOnL2 = bridge.TokenOnL2(token, "Token", "TOK", 6);
        await OnL1Async(chains, token, TokenCall("mint", user));
        await OnL1Async(chains, token, TokenCall("approve", bridge.OnL1));
        await OnL1Async(chains, TokenBridge.Deployer, bridge.CreationOnL1);
        L1Receipt opening = await chains.ActAsync(user, TokenBridge.Deployer, bridge.CreationOnL2);
        await chains.ActAsync(user, bridge.OnL2, TokenBridge.CreateToken(token, "Token", "TOK", 6));
        await chains.CheckpointAsync();
        Assert.True((await chains.PayAsync(opening)).Succeeded);

        // The L2's balance of the user is what it deposits, so that the portal can pay it out in the end.
        await chains.L2.AskAsync("anvil_setBalance", user.ToString(), "0x0");
        await chains.Rollup.SendAsync(RollupCalls.Deposit(user, 30_000, []), 1_000UL);
        await chains.Rollup.SendAsync(RollupCalls.Force(user, 1UL, 30_000, []));
        await OnL1Async(chains, bridge.OnL1, TokenBridge.Send(token, tokenOnL2, user, 300));
        await chains.TakeMessagesAsync();
        Bytes withdrawal = Withdrawal.Initiate(NewAccount("ether"), 100_000, []);
        L1Receipt ether = await chains.ActAsync(user, Withdrawal.MessagePasser, withdrawal, 100UL);
        L1Receipt tokens =
            await chains.ActAsync(user, bridge.OnL2, TokenBridge.Send(tokenOnL2, token, NewAccount("holder"), 100));
        L1Receipt refused =
            await chains.ActAsync(user, Withdrawal.MessagePasser, Withdrawal.Initiate(token, 100_000, []), 9UL);
        await chains.CheckpointAsync();
        Assert.True((await chains.PayAsync(ether)).Succeeded);
        Assert.True((await chains.PayAsync(tokens)).Succeeded);

        // The token contract takes no ether.
        Withdrawal stuck = refused.Logs.Select(Withdrawal.Read).OfType<Withdrawal>().Single();
        WithdrawalWay way = await chains.Guide.FindWayAsync(stuck, refused.BlockNumber, Cancel);
        ulong output = Assert.IsType<WithdrawalStage.Provable>(way.Stage).Output;
        await chains.PortalAsync(await chains.Guide.ProveAsync(stuck, output, Cancel));
        await chains.L1.GoToAsync((await chains.L1.HeadAsync()).Timestamp + (2 * TwoChains.Delay));
        await chains.PortalAsync(PortalCalls.Redirect(stuck, NewAccount("redirected")));
        return (token, tokenOnL2);

        static Bytes TokenCall(string function, Address account) =>
            new AbiTuple().Add(account).Add(1_000UL).EncodeCall(ContractArtifact.BridgedToken.Selector(function).Span);
    }

    private static async Task RewardAsync(TwoChains chains)
    {
        TestRollup rollup = chains.Rollup;
        Bytes creation = PublicationFundCalls.Creation(rollup.Address, 10UL, 5_000);
        Address fund = (await OnL1Async(chains, null, creation)).ContractAddress!.Value;
        await chains.L1.SendAsync(fund, default, 100UL);
        await OnL1Async(chains, fund, PublicationFundCalls.Claim(1, rollup.Records[1], rollup.CommitteeOf(1)));
    }

    /// <summary>Each kind of evidence, and an exit. It leaves one checkpoint that is not proven.</summary>
    private static async Task PunishAsync(TwoChains chains)
    {
        TestRollup rollup = chains.Rollup;
        (CheckpointRecord proven, ulong deposits) = (rollup.Tip, chains.Taken);
        await rollup.SendAsync(RollupAbi.RequestExit(Anvil.AddressOf(rollup.ValidatorKeys[0])));
        await rollup.RegisterAsync(TestRollup.Key("joins after genesis"));

        byte[] liar = rollup.ValidatorKeys[1];
        Duty duty = Duty.Flashblock(1, 2, 3);
        await rollup.SendAsync(RollupCalls.SlashEquivocation(EquivocationPosition.Of(duty), Message(1), Message(2)));

        await rollup.SendAsync(SkippedCommitContractTests.Slash(rollup, 5, 2));

        await rollup.GoToSlotAsync(6);
        CheckpointHeader withheld = rollup.Header(5, inHash: chains.Header.InHash);
        LockCertificate locked = rollup.Lock(withheld);
        await rollup.SendAsync(
            SlashingCalls.CallForCheckpoint(proven.BlobsHash, deposits, locked, rollup.CommitteeOf(5)));
        await rollup.GoToSlotAsync(8);
        await rollup.ProposeAsync(rollup.Header(8, inHash: chains.Header.InHash), Sidecars.One, deposits);
        Signature hadData = Secp256k1.Sign(
            rollup.KeyOf(rollup.CommitteeOf(8).ProposerAt(8)),
            locked.Data!.Blobs.MessageOf(rollup.Context, withheld.Slot, withheld.Hash).Digest);
        await rollup.SendAsync(SlashingCalls.SlashWithholding(withheld.Hash, CompactSignature.From(hadData)));
        await rollup.SendAsync(RollupCalls.Invalidate(rollup.Accuse(rollup.TipNumber, Sidecars.One)));
        rollup.Records.RemoveAt(rollup.Records.Count - 1);
        await PostLateAsync(rollup, withheld, deposits);

        Signature Sign(Statement statement) => Secp256k1.Sign(liar, rollup.Domains.Digest(statement));

        EquivocatingMessage Message(byte payload) =>
            new(Keccak256.Hash([payload]), CompactSignature.From(Sign(new Statement(duty, Keccak256.Hash([payload])))));
    }

    private static async Task PostLateAsync(TestRollup rollup, CheckpointHeader header, ulong deposits = 0)
    {
        Committee committee = rollup.CommitteeOf(header.Slot);
        Hash256 blobs = CheckpointRecord.HashOfBlobs(Sidecars.One.VersionedHashes.AsSpan());
        byte[] message =
            RollupDigests.Publication(TestRollup.L2ChainId, rollup.Address, header.Slot, header.Hash, blobs);
        Bytes data = RollupCalls.ProposeWith(
            rollup.Tip.BlobsHash,
            CompactSignature.From(Secp256k1.Sign(rollup.ValidatorKeys[2], Keccak256.Hash(message))),
            header.Encode(), deposits, new CommitteeTree(committee).ProposerProof(header.Slot), [],
            CheckpointLock.Of(rollup.Lock(header), committee));
        await rollup.SendAsync(data, sidecar: Sidecars.One);
        rollup.Remember(header, Sidecars.One, deposits);
    }

    private static async Task<L1Receipt> OnL1Async(TwoChains chains, Address? to, Bytes data)
    {
        L1Receipt receipt = await chains.L1.SendAsync(to, data);
        Assert.True(receipt.Succeeded);
        return receipt;
    }

    private static Address NewAccount(string name) => Anvil.AddressOf(TestRollup.Key(name));

    private static string NameOf(Replayed transaction) =>
        Functions.FirstOrDefault(function => transaction.Data.Span.StartsWith(function.Selector.Span)).Name
        ?? $"{transaction.Data.Length} bytes";

    private static (string Name, Bytes Selector)[] Named(ContractArtifact contract, params string[] names) =>
        [.. names.Select(name => (name, contract.Selector(name)))];

    private void ByTable(L1Receipt receipt, int parts = 0, bool invalidates = false) =>
        _table[receipt.TransactionHash] = GasLimits.Amsterdam.ForCheckpoint(parts, invalidates);

    /// <summary>Replays the chain; every transaction must succeed.</summary>
    private async Task<ImmutableArray<Replayed>> ReplayAsync(Anvil anvil)
    {
        ImmutableArray<Replayed> replayed = await AmsterdamReplay.RunAsync(anvil.Address, _table, Cancel);
        foreach (Replayed one in replayed.DistinctBy(transaction => (NameOf(transaction), transaction.Gas / 1000)))
        {
            _output.WriteLine(
                $"{NameOf(one)}: Osaka {one.OsakaGas}, Amsterdam {one.Gas}, needs {one.Estimate} of {one.Limit}");
        }

        Assert.Empty(replayed.Where(one => one.Error is not null).Select(one => $"{NameOf(one)}: {one.Error}"));
        return replayed;
    }
}
