using System.Text.Json;
using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Tests.Support;

namespace Cloud.Settlement.Tests.Contracts;

/// <summary>The core and its modules together are one rollup, and apart they are nothing.</summary>
[Collection(AnvilCollection.Name)]
[Trait("Category", "EndToEnd")]
public sealed class ModuleTests(Anvil anvil)
{
    private static readonly RollupPart[] Modules =
    [
        RollupPart.ValidatorModule, RollupPart.InboxModule, RollupPart.ProofModule, RollupPart.EvidenceModule,
        RollupPart.GovernanceModule,
    ];

    /// <summary>They take a quorum's attestations, a hash of blobs, and a signature more than in version 2.</summary>
    private static readonly string[] Changed = ["callForCheckpoint", "slashWithholding", "submitProof"];

    // Zeros decode as the arguments of any function: numbers are 0, and an offset of 0 leads to a length of 0.
    private static readonly byte[] Zeros = new byte[40 * 32];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void Every_module_has_the_storage_layout_of_the_core()
    {
        JsonElement core = Artifact(RollupPart.Rollup).GetProperty("storageLayout");
        Assert.Contains(core.EnumerateArray(), variable => variable.GetProperty("label").GetString() == "_tips");
        Assert.All(Modules, module =>
            Assert.Equal(core.GetRawText(), Artifact(module).GetProperty("storageLayout").GetRawText()));
    }

    [Fact]
    [Trait("Contract", "2")]
    public void The_rollup_has_the_functions_events_and_errors_of_version_2_but_for_the_rules_that_changed()
    {
        string[] present = [.. Entries(Artifact(RollupPart.Rollup)).Select(Describe)];
        string[] released = [.. Entries(ReleasedContracts.Artifact("Rollup", 2)).Select(Describe)];
        Assert.Equal(
            ["EntryIsTrue", "EpochMismatch", "NotBetter", "NotPassedBy", "NotPostedInTime", "NotWithheld", .. Changed],
            released.Except(present).Select(entry => entry.Split(' ')[0]).Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Contract", "2")]
    public async Task Every_function_answers_at_the_rollups_address_as_in_version_2()
    {
        TestRollup present = await TestRollup.DeployAsync(anvil);
        TestRollup released = await TestRollup.DeployAsync(anvil, change: _ => present.Parameters, version: 2);
        await present.GoToSlotAsync(5);
        foreach (string function in Functions(ReleasedContracts.Artifact("Rollup", 2)).Select(NameOf).Except(Changed))
        {
            Bytes data = (byte[])[.. ContractArtifact.Rollup.Selector(function).Span, .. Zeros];
            string expected = function switch
            {
                "VERSION" => $"0x{RollupCalls.Version:x64}",
                "portal" => Bytes.CopyOf(new AbiTuple().Add(present.Contracts.Addresses[RollupPart.Portal]).Encode())
                    .ToString(),
                _ => await AnswerAsync(released.Address, data),
            };
            Assert.Equal((function, expected), (function, await AnswerAsync(present.Address, data)));
        }
    }

    [Fact]
    public async Task A_module_that_is_called_directly_writes_nothing_and_takes_no_ether()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        foreach (RollupPart module in Modules)
        {
            ContractArtifact artifact = ContractArtifact.Of(module);
            Address address = rollup.Contracts.Addresses[module];
            Assert.Equal("reverted 0x", await AnswerAsync(address, default, UInt256.One));
            foreach (JsonElement function in Functions(Artifact(module)))
            {
                Bytes data = (byte[])[.. artifact.Selector(NameOf(function)).Span, .. Zeros];
                Assert.StartsWith("reverted", await AnswerAsync(address, data, UInt256.One), StringComparison.Ordinal);
                if (function.GetProperty("stateMutability").GetString() != "view")
                {
                    Assert.Equal("OnlyThroughRollup()", await ErrorAsync(new L1Call(address, data), module));
                }
            }
        }
    }

    [Fact]
    public async Task Every_function_of_every_module_is_reached_through_the_rollup()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        IEnumerable<string> functions = Modules.SelectMany(module => Functions(Artifact(module))).Select(NameOf);

        // Evidence of zeros names no function of the judge, which refuses it as the router would.
        foreach (string function in functions.Except(["partId", "slash"]))
        {
            Bytes data = (byte[])[.. ContractArtifact.Rollup.Selector(function).Span, .. Zeros];
            Assert.NotEqual((function, "reverted 0x"), (function, await AnswerAsync(rollup.Address, data)));
        }
    }

    [Fact]
    public async Task The_core_refuses_a_part_of_another_rollup_or_of_another_job_and_takes_its_own_afterwards()
    {
        TestRollup other = await TestRollup.DeployAsync(anvil, committee: 1);
        RollupParameters parameters =
            other.Parameters with { ChainId = TestRollup.L2ChainId + 1, MaxPause = other.Parameters.MaxPause + 1 };
        RollupContracts own = await TestRollup.DeployPartsAsync(anvil, parameters, RollupPart.Core);
        RollupPart[] listed =
            [RollupPart.Portal, RollupPart.AttestationJudge, RollupPart.FaultJudge, RollupPart.Governor, .. Modules];
        foreach (RollupPart part in listed)
        {
            Address otherJob =
                own.Addresses[part == RollupPart.InboxModule ? RollupPart.ProofModule : RollupPart.InboxModule];
            foreach (Address wrong in (Address[])[other.Contracts.Addresses[part], otherJob, Anvil.Rich])
            {
                RollupContracts mixed = own with { Addresses = own.Addresses.SetItem(part, wrong) };
                Assert.Equal($"WrongPart(name: {part})", await CoreErrorAsync(mixed, parameters));
            }
        }

        Assert.Equal(
            "WrongPart(name: ValidatorModule)", await CoreErrorAsync(own, parameters with { GenesisTime = 1 }));
        RollupParameters sooner = parameters with { WithdrawalDelay = 1, GovernanceDelay = parameters.GovernanceDelay };
        Assert.Equal("WrongPart(name: Portal)", await CoreErrorAsync(own, sooner));

        // A creation that fails does not use up the rollup's address.
        L1Call refused = ProxyOf(own, parameters with { GenesisTime = 1 });
        Assert.Equal("BadParameter(name: parameters)", await ErrorAsync(refused, RollupPart.Core));
        Assert.False((await anvil.SendAsync(refused.To, refused.Data)).Succeeded);
        Assert.True((await anvil.SendAsync(refused.To, ProxyOf(own, parameters).Data)).Succeeded);
        Bytes parts = await anvil.CallAsync(new L1Call(own.Rollup, ByName.Rollup("parts")));
        Assert.Equal(
            [own.Rollup, .. listed.Select(part => own.Addresses[part])],
            parts.ToArray().Chunk(32).Select(word => new Address(word.AsSpan(12))));
    }

    [Fact]
    public async Task Only_the_deployer_creates_the_rollup_and_only_once_at_the_address_that_the_parts_know()
    {
        TestRollup deployed = await TestRollup.DeployAsync(anvil, committee: 1);
        RollupParameters parameters = deployed.Parameters;
        Assert.Equal(
            $"AlreadyCreated(rollup: {deployed.Address})",
            await ErrorAsync(ProxyOf(deployed.Contracts, parameters), RollupPart.RollupFactory));
        Bytes again = deployed.Contract.Encode(parameters)
            .EncodeCall(ContractArtifact.Rollup.Selector("initialize").Span);
        Assert.Equal("AlreadyInitialized()", (await deployed.RevertAsync(again)).ToString());

        RollupContracts waiting = await TestRollup.DeployPartsAsync(anvil, parameters, RollupPart.Core);
        Address stranger = Anvil.AddressOf(TestRollup.Key("stranger"));
        L1Call creation = ProxyOf(waiting, parameters);
        Assert.Equal(
            $"NotTheDeployer(caller: {stranger})",
            await ErrorAsync(creation with { From = stranger }, RollupPart.RollupFactory));
        CallOutcome direct =
            await anvil.Client.CallAsync(creation with { To = waiting.Creator }, BlockTag.Latest, Cancel);
        Assert.Equal(
            $"NotTheFactory(caller: {Anvil.Rich})",
            ContractArtifact.RollupCreator.Explain(Assert.IsType<CallOutcome.Reverted>(direct).Data)?.ToString());

        L1Call elsewhere =
            ProxyOf(deployed.Contracts, parameters) with { To = waiting.Addresses[RollupPart.RollupFactory] };
        Assert.Equal("OnlyThroughRollup()", await ErrorAsync(elsewhere, RollupPart.GovernanceModule));
    }

    [Fact]
    public async Task The_fault_judges_getter_is_no_evidence()
    {
        TestRollup rollup = await TestRollup.StartAsync(anvil, committee: 1);
        Bytes slash = new AbiTuple().AddBytes(ContractArtifact.FaultJudge.Selector("partId").Span)
            .EncodeCall(ContractArtifact.Rollup.Selector("slash").Span);
        Assert.Equal("reverted 0x", await AnswerAsync(rollup.Address, slash));
    }

    /// <summary>
    /// The addresses of a bridge and its tokens follow from this code, and the message passer is in genesis.
    /// </summary>
    [Fact]
    [Trait("Contract", "2")]
    public void The_code_that_rollups_in_use_depend_on_is_that_of_version_2()
    {
        TokenBridge bridge = new(Anvil.Rich, ContractVersions.Of(2));
        Assert.Equal(ReleasedContracts.CreationCode("L1StandardBridge", 2).Span, bridge.CreationOnL1.Span[32..^32]);
        Assert.Equal(ReleasedContracts.CreationCode("L2StandardBridge", 2).Span, bridge.CreationOnL2.Span[32..^32]);
        Assert.Equal(ReleasedContracts.CreationCode("MessagePasser", 2), ContractArtifact.MessagePasser.CreationCode);
    }

    private static L1Call ProxyOf(RollupContracts contracts, RollupParameters parameters)
    {
        (Address? factory, Bytes data) = contracts.Creation(RollupPart.Rollup, parameters);
        return new L1Call(factory!.Value, data, Anvil.Rich);
    }

    private static JsonElement Artifact(RollupPart part)
    {
        string file = Path.Combine(Checkout.Root, "contracts", "artifacts", $"{part}.json");
        using JsonDocument artifact = JsonDocument.Parse(File.ReadAllText(file));
        return artifact.RootElement.Clone();
    }

    private static IEnumerable<JsonElement> Entries(JsonElement artifact) =>
        artifact.GetProperty("abi").EnumerateArray().Where(entry => entry.TryGetProperty("name", out _));

    private static IEnumerable<JsonElement> Functions(JsonElement artifact) =>
        Entries(artifact).Where(entry => entry.GetProperty("type").GetString() == "function");

    private static string NameOf(JsonElement entry) => entry.GetProperty("name").GetString()!;

    /// <summary>What of an entry of the ABI shows on the wire.</summary>
    private static string Describe(JsonElement entry)
    {
        return $"{NameOf(entry)} {Field(entry, "type")} {Field(entry, "stateMutability")} "
            + $"{Types(entry, "inputs")} {Types(entry, "outputs")}";

        static string Field(JsonElement of, string name) =>
            of.TryGetProperty(name, out JsonElement value) ? $"{value}" : "";

        static string Types(JsonElement of, string name) => of.TryGetProperty(name, out JsonElement list)
            ? $"({string.Join(',', list.EnumerateArray().Select(Type))})"
            : "";

        static string Type(JsonElement of) => $"{Field(of, "type")}{Types(of, "components")}{Field(of, "indexed")}";
    }

    /// <summary>What the core's constructor says. An unused factory runs it, since a call needs a receiver.</summary>
    private Task<string?> CoreErrorAsync(RollupContracts contracts, RollupParameters parameters)
    {
        Bytes create = new AbiTuple().AddBytes(contracts.Creation(RollupPart.Core, parameters).Data.Span)
            .EncodeCall(ContractArtifact.Of(RollupPart.RollupFactory).Selector("create").Span);
        L1Call call = new(contracts.Addresses[RollupPart.RollupFactory], create, Anvil.Rich);
        return ErrorAsync(call, RollupPart.Core);
    }

    private async Task<string> AnswerAsync(Address contract, Bytes data, UInt256 value = default) =>
        (await anvil.Client.CallAsync(new L1Call(contract, data, Anvil.Rich, value), BlockTag.Latest, Cancel)) switch
        {
            CallOutcome.Returned returned => returned.Data.ToString(),
            CallOutcome other => $"reverted {Assert.IsType<CallOutcome.Reverted>(other).Data}",
        };

    private async Task<string?> ErrorAsync(L1Call call, RollupPart part)
    {
        CallOutcome outcome = await anvil.Client.CallAsync(call, BlockTag.Latest, Cancel);
        return ContractArtifact.Of(part).Explain(Assert.IsType<CallOutcome.Reverted>(outcome).Data)?.ToString();
    }
}
