using System.Collections.Immutable;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Deployment.Plans;
using Cloud.Deployment.Provisioning;
using Cloud.Deployment.Validators;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.Host.Tests.Fleet;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Blobs;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.L1.Transactions;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Testing;
using Cloud.Tests;
using static Cloud.Tests.SafeDeployment;

namespace Cloud.Host.Tests;

/// <summary>What a rollup withstands that has passed the gate.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class SafeRollupTests : IAsyncLifetime
{
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;
    private SafeDeployment _safe = null!;

    private RollupDeployment Deployment => RollupDeployment.Load(_safe.Data)!;

    private Address Rollup => Deployment.Genesis.Rollup;

    private string KeyFile => Path.Combine(_safe.Data, RollupKeys.FileName);

    public async ValueTask InitializeAsync() => _safe = await StartAsync();

    public ValueTask DisposeAsync() => _safe.DisposeAsync();

    [Fact]
    public async Task The_nodes_folder_and_the_payers_key_cannot_make_a_false_state_pay()
    {
        // The least that the gate accepts: the folder has the whole committee, and the only prover of its group.
        await _safe.OutputAsync(
        [
            "deploy", "--data", _safe.Data, "--blobs", _safe.Archive, "--committee", "1", .. Timing,
            "--owner", $"{Owner.Address}", "--second-prover", $"{SecondProvers[0].Address}",
            "--standby-provers", $"{Provers[0].Address}", "--standby-second-prover", $"{SecondProvers[1].Address}",
        ]);
        RollupKeys keys = RollupKeys.Peek(KeyFile, Password)!;
        IL1Signer[] taken = [SignerOf(Payer), keys.Publisher, keys.Keeper, keys.Prover, .. keys.Signers];
        (CheckpointRecord posted, Committee committee, BlobAttestations quorum) = await PostFalseStateAsync(keys);
        Bytes proof = RollupCalls.SubmitProof(1, posted, null, [], committee, quorum);
        Bytes approval = AttestedVerifierAbi.Approve(new Hash256(Assert.IsType<CallOutcome.Returned>(
            await CallAsync(new(Rollup, ByName.Rollup("proofStatement", 1)))).Data.Span));
        GovernanceState state = await ReadGovernanceAsync();
        L1Call change = state.Calls.Encode(new GovernedChange.SetVerifier(state.Standby));

        List<Address> approvers = [];
        foreach (IL1Signer key in taken)
        {
            foreach (Address verifier in (Address[])[Deployment.Verifier, state.Standby])
            {
                if (await CallAsync(new(verifier, approval, key.Address)) is CallOutcome.Returned)
                {
                    await SendAsync(key, new(verifier, approval));
                    approvers.Add(key.Address);
                }
            }

            foreach (L1Call call in (L1Call[])[change, state.Calls.Schedule(change, default, state.Delay)])
            {
                Assert.IsType<CallOutcome.Reverted>(await CallAsync(new(call.To, call.Data, key.Address)));
            }
        }

        Assert.Equal([keys.Prover.Address], approvers);
        Assert.Equal("ProofRefused", await RefusalOfAsync(proof));

        // By now the standby may take over.
        await GoToAsync(state.Time + (ulong)TimeSpan.FromDays(3).TotalSeconds);
        Assert.Equal("ProofRefused", await RefusalOfAsync(proof));

        // Nothing else was missing.
        await _safe.KeystoreOfAsync(SecondProvers[0]);
        await SendAsync(SignerOf(SecondProvers[0]), new(Deployment.Verifier, approval));
        Assert.Null(await RefusalOfAsync(proof));
    }

    [Fact]
    public async Task With_a_prover_key_lost_in_each_group_the_chain_is_proven_and_a_withdrawal_is_paid()
    {
        // The owner is a multisig, which does not exist on L2. Both provers must agree on where its tips go.
        await _safe.L1.AskAsync("anvil_setCode", [$"{Owner.Address}", "0x00"], _token);
        await _safe.OutputAsync([.. _safe.Deploy, "--committee", "1", .. Timing]);
        Assert.Equal((null, VaultContract.Address), (Deployment.FeeRecipient, Deployment.TipsTo));
        Assert.Equal(Payer.Address, (Deployment with { FeeRecipient = Payer.Address }).TipsTo);
        Assert.Equal(Owner.Address, (Deployment with { L1ChainId = 31337 }).TipsTo);
        GenesisConfig funded =
            Deployment.Genesis with { Accounts = [.. Deployment.Genesis.Accounts, new(Payer.Address, 1, 0, default)] };
        Assert.Equal(Owner.Address, (Deployment with { Genesis = funded }).TipsTo);
        Assert.Empty(await RunningGate.ReadAsync(_safe.L1.Client, await ReadGovernanceAsync(), OwnKeys.None, _token));

        // A cluster's process does not begin to speak with a database that it cannot authenticate.
        SiloOptions clustered = new() { StorageConnection = "Host=db;Database=preconf" };
        RollupHostOptions host = new() { DataFolder = _safe.Data, Listen = "", Plan = new(), Payer = SignerOf(Payer) };
        RollupStartException refusal =
            Assert.Throws<RollupStartException>(() => HostConfiguration.CheckCluster(clustered, Deployment, host));
        Assert.Contains("VerifyFull", refusal.Remedy, StringComparison.Ordinal);

        // Nobody runs the first key of either group.
        _safe.Variables["Silo__Keys__Prover"] = await _safe.KeystoreOfAsync(Provers[1]);
        using RunningProgram second = await _safe.StartSecondProverAsync(SecondProvers[1], Rollup);
        using HostProcess node = new(_safe.Data, SiloPorts.FindFree(), _safe.Variables);
        await node.StartedAsync();

        Address receiver = TestAccount.Of(40).Address;
        string[] bridge = ["--wait", "--data", _safe.Data, "--url", $"{node.Address}"];
        await _safe.OutputAsync(["deposit", "2", .. bridge]);
        await _safe.OutputAsync(["withdraw", "--amount", "1", "--to", $"{receiver}", .. bridge])
            .WaitAsync(TimeSpan.FromMinutes(10), _token);

        Assert.Equal(1_000_000_000_000_000_000UL, await _safe.BalanceAsync(receiver));
        using HttpClient http = new() { BaseAddress = node.Address };
        Assert.DoesNotContain(
            "rollup-unsafe", await http.GetStringAsync("api/v1/health", _token), StringComparison.Ordinal);
        node.Terminate();
        await node.EndedAsync();
    }

    [Fact]
    public async Task Validators_of_a_signer_and_of_another_operator_are_registered_and_the_payer_has_one_seat_left()
    {
        (TestAccount remote, TestAccount other) = (TestAccount.Of(41), TestAccount.Of(42));
        await using SignerServer signer = await SignerServer.StartAsync(Hex.Decode(remote.PrivateKey));
        string[] deploy =
        [
            .. _safe.Deploy, .. Timing,
            "--validator", $"{remote.Address}", "--validator", $"{other.Address}", "--signer", signer.Address,
        ];
        (int code, _, string asked) = await _safe.CloudAsync(deploy);
        Assert.Equal((2, null), (code, DeploymentRecord.Load(_safe.Data)!.Genesis));
        string[] command = Regex.Match(asked, "cloud (validator consent .* --key) FILE").Groups[1].Value.Split(' ');
        string consent = await _safe.OutputAsync([.. command, await _safe.KeystoreOfAsync(other)]);
        await _safe.OutputAsync([.. deploy, "--consent", consent.Trim()]);

        RollupKeys keys = RollupKeys.Peek(KeyFile, Password)!;
        Assert.Equal(
            [keys.Signers[0].Address, keys.Signers[1].Address, remote.Address, other.Address],
            Deployment.Genesis.Validators);
        Assert.Equal(1_000_000_000_000_000_000UL, await _safe.BalanceAsync(keys.Prover.Address));
        Assert.Equal([other.Address], Deployment.Genesis.Validators.Except(Deployment.FoundersValidators));
        await RunBothOperatorsAsync(signer, remote, other);
        string registered = await _safe.OutputAsync("validator", "register", "--data", _safe.Data, "--json");
        Assert.Equal($"{Owner.Address}", JsonElement.Parse(registered).GetProperty("withdrawer").GetString());
        (code, _, string refusal) = await _safe.CloudAsync("validator", "register", "--data", _safe.Data);
        Assert.True(code != 0 && refusal.Contains("seat", StringComparison.Ordinal), refusal);
    }

    [Fact]
    public async Task Own_keys_as_provers_a_wrong_password_and_a_poor_payer_are_refused_before_anything_is_paid()
    {
        Directory.CreateDirectory(_safe.Data);
        RollupKeys keys = RollupKeys.LoadOrCreate(KeyFile, 4, Password);
        await _safe.L1.AskAsync("anvil_setBalance", [$"{Payer.Address}", "0x1158e460913d00000"], _token);
        string[] deploy =
            [.. _safe.Deploy, "--prover", $"{keys.Keeper.Address}", "--second-prover", $"{Payer.Address}"];

        (int code, _, string errors) = await _safe.CloudAsync(deploy);
        Assert.Equal(2, code);
        Assert.Contains($"prover key {keys.Keeper.Address}, {Payer.Address}", errors, StringComparison.Ordinal);
        Assert.Contains("has 20 ETH on L1, and the deployment needs 25.", errors, StringComparison.Ordinal);

        _safe.Variables[PasswordVariable] = "another";
        Assert.Contains("Correct the password", (await _safe.CloudAsync(deploy)).Errors, StringComparison.Ordinal);
        Assert.Equal(0UL, await _safe.SentAsync(Payer));
    }

    private static IL1Signer SignerOf(TestAccount account) =>
        ((KeyResult.Loaded)LocalSigner.Create(Hex.Decode(account.PrivateKey))).Signer;

    /// <summary>Runs the founder and the other operator, until both have locked a block.</summary>
    private async Task RunBothOperatorsAsync(SignerServer signer, TestAccount remote, TestAccount other)
    {
        Dictionary<string, string> founders = new(_safe.Variables)
        {
            ["Silo__Keys__Signer"] = signer.Address,
            ["Silo__Keys__Validators"] = $"{remote.Address}",
        };
        using HostProcess founder = new(_safe.Data, SiloPorts.FindFree(), founders);
        await founder.StartedAsync();

        string folder = Path.Combine(_safe.Folder, "member");
        await _safe.OutputAsync("join", $"{founder.Address}", "--rollup", $"{Rollup}", "--data", folder, "--fund", "1");
        Dictionary<string, string> members = new(_safe.Variables)
        {
            ["Silo__Keys__Validators"] = await _safe.KeystoreOfAsync(other),
            ["PRECONF_BLOBS"] = _safe.NewArchive(),
        };
        using HostProcess member = new(folder, SiloPorts.FindFree(), members, "--join", $"{founder.Address}");
        await member.StartedAsync();

        // Without the signer's key, a quorum needs the other operator's.
        signer.IsAway = true;
        using HttpClient http = new() { BaseAddress = founder.Address };
        ulong before = await TipAsync("proposed");
        await HostApi.UntilAsync(async () => await TipAsync("locked") > before, TimeSpan.FromSeconds(1));
        member.Terminate();
        founder.Terminate();
        await Task.WhenAll(member.EndedAsync(), founder.EndedAsync());

        async Task<ulong> TipAsync(string name) => JsonElement.Parse(await http.GetStringAsync("api/v1/tips", _token))
            .GetProperty(name).GetProperty("number").GetUInt64();
    }

    /// <summary>Posts a checkpoint with an invented state, and the attestations of the whole committee.</summary>
    private async Task<(CheckpointRecord, Committee, BlobAttestations)> PostFalseStateAsync(RollupKeys keys)
    {
        (ulong start, ulong chainId) =
            ((ulong)Deployment.Genesis.Timing.Genesis.ToUnixTimeSeconds(), Deployment.Genesis.Chain.ChainId);
        ulong slots = (ulong)Deployment.Genesis.Committee.SlotsPerEpoch;
        await GoToAsync(start + (10 * slots * 6));
        RollupEvent.CommitteeDrawn drawn = (await SendAsync(keys.Keeper, new(Rollup, RollupAbi.SetUpEpoch)))
            .Logs.Select(RollupEvent.Read).OfType<RollupEvent.CommitteeDrawn>().Last();
        Committee committee =
            Assert.IsType<CommitteeResult.Formed>(Committee.Of(drawn.Epoch, drawn.Members, drawn.Seed)).Committee;

        (ulong slot, Hash256 invented) = (drawn.Epoch * slots, Keccak256.Hash("the thief owns all"u8));
        CheckpointRecord genesis = CheckpointRecord.Genesis(default);
        CheckpointHeader header = new(
            slot, genesis.PayloadHash, 1, 1, invented, invented, invented, default, invented, start + (slot * 6),
            Payer.Address, 30_000_000);
        Hash256 digest = new SigningDomains(Deployment.Genesis.Context)
            .Digest(new Statement(Duty.CheckpointAttestation(slot, AttestationKind.Executed), header.Hash));
        BlobAttestations quorum = new(AttestationKind.Executed, UInt128.One, [Sign(digest)]);
        BlobFrame frame = new(quorum, new byte[] { 1 }, 1, BodyCompression.None);
        BlobSidecar sidecar =
            BlobSidecarBuilder.Build(Assert.IsType<BlobResult<ImmutableArray<Bytes>>.Ok>(frame.Encode()).Value);
        Hash256 blobs = CheckpointRecord.HashOfBlobs(sidecar.VersionedHashes.AsSpan());
        Bytes propose = RollupCalls.Propose(
            genesis.BlobsHash,
            Sign(Keccak256.Hash(RollupDigests.Publication(chainId, Rollup, slot, header.Hash, blobs))),
            header.Encode(),
            0,
            new CommitteeTree(committee).ProposerProof(slot));
        await GoToAsync(start + (slot * 6));
        await SendAsync(keys.Publisher, new(Rollup, propose) { Sidecar = sidecar });
        return (new CheckpointRecord(header.Hash, blobs, slot, 0), committee, quorum);

        CompactSignature Sign(Hash256 hash) => CompactSignature.From(Secp256k1.Sign(keys.Validators[0], hash));
    }

    private async Task GoToAsync(ulong time) => await _safe.L1.AskAsync("evm_mine", [time], _token);

    private async Task<GovernanceState> ReadGovernanceAsync() =>
        (await new GovernanceReader(_safe.L1.Client, Rollup).ReadAsync(_token))!;

    private async Task<CallOutcome> CallAsync(L1Call call) =>
        await _safe.L1.Client.CallAsync(call, BlockTag.Latest, _token);

    private async Task<string?> RefusalOfAsync(Bytes call) =>
        await CallAsync(new(Rollup, call, Payer.Address)) is CallOutcome.Reverted reverted
            ? ContractArtifact.Rollup.Explain(reverted.Data)?.Name ?? reverted.Message
            : null;

    private async Task<L1Receipt> SendAsync(IL1Signer key, L1Request request)
    {
        L1Sender sender = new(
            _safe.L1.Client, key, L1ChainId, TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(0.2), TimeProvider.System);
        SenderOutcome outcome = await sender.SendAsync(request, _token);
        Assert.True(outcome is SenderOutcome.Mined, $"{outcome}");
        return ((SenderOutcome.Mined)outcome).Receipt;
    }
}
