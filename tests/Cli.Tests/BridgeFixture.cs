using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Cli.Funds;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Testing;
using Cloud.Tests;

namespace Cloud.Cli.Tests;

/// <summary>One rollup with a real L1 for all tests of a class, and the contracts of Samples.sol.</summary>
public sealed class BridgeFixture : IAsyncLifetime
{
    private const int Accounts = 12;

    private PreconfCloud? _cloud;
    private HttpJsonRpc? _l1;
    private HttpJsonRpc? _l2;
    private JsonElement _samples;
    private int _lastAccount;

    internal PreconfCloud Cloud
    {
        get
        {
            Assert.SkipWhen(_cloud is null, "solc is not installed: run ./test.sh once");
            return _cloud;
        }
    }

    internal Chain L1 => Chain.L1(_l1!);

    internal Chain L2 => Chain.L2(_l2!);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        string clients = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "../../../../tests/clients"));
        if (!Directory.Exists(Path.Combine(clients, "node_modules", "solc")))
        {
            return;
        }

        // Before the chain starts: the compiler takes a core for some seconds, and slots would be missed.
        _samples = await CompileAsync(clients);
        _cloud = await Realistic.StartAsync(
            new PreconfCloudOptions
            {
                Accounts = Accounts,

                // Like the chains of earlier releases: the first deposit of a token has to create the CREATE2 deployer.
                Plan = Realistic.ShortPlan with
                {
                    WithdrawalDelay = TimeSpan.FromSeconds(2),
                    WithPredeploys = false,
                },
            },
            Cancel);
        _l1 = new HttpJsonRpc(_cloud.L1!.Address, TimeSpan.FromMinutes(1), 1 << 24, TimeProvider.System);
        _l2 = new HttpJsonRpc(_cloud.RpcUrl, TimeSpan.FromMinutes(1), 1 << 24, TimeProvider.System);
    }

    public async ValueTask DisposeAsync()
    {
        _l1?.Dispose();
        _l2?.Dispose();
        if (_cloud is not null)
        {
            await _cloud.DisposeAsync();
        }
    }

    /// <summary>An account that no other test uses, with 100 ETH on L1 and more on the L2.</summary>
    internal async Task<User> NewUserAsync()
    {
        TestAccount account = Cloud.Accounts[Interlocked.Increment(ref _lastAccount)];
        await Cloud.L1!.GiveAsync(account.Address, UInt256.Parse("100000000000000000000"), Cancel);
        return new User(this, account);
    }

    private static async Task<JsonElement> CompileAsync(string clients)
    {
        string source = await File.ReadAllTextAsync(Path.Combine(clients, "..", "Cli.Tests", "Samples.sol"), Cancel);
        JsonNode input = JsonNode.Parse(
            """{"language": "Solidity", "settings": {"outputSelection": {"*": {"*": ["evm.bytecode.object"]}}}}""")!;
        input["sources"] = new JsonObject { ["Samples.sol"] = new JsonObject { ["content"] = source } };
        string output = await Command.OutputAsync(
            clients,
            new Dictionary<string, string?> { ["INPUT"] = input.ToJsonString() },
            "node",
            "--eval",
            "console.log(require('solc').compile(process.env.INPUT))",
            "--input-type=commonjs");
        using JsonDocument document = JsonDocument.Parse(output);
        Assert.True(document.RootElement.TryGetProperty("contracts", out JsonElement contracts), output);
        return contracts.GetProperty("Samples.sol").Clone();
    }

    /// <summary>Somebody at a terminal.</summary>
    internal sealed class User(BridgeFixture bridge, TestAccount account)
    {
        internal Address Address => account.Address;

        internal Dictionary<string, string?> Variables { get; } = new()
        {
            ["PRECONF_L1_KEY"] = account.PrivateKey,
            ["PRECONF_L1"] = bridge.Cloud.L1!.Address.ToString(),
            ["PRECONF_URL"] = bridge.Cloud.Address.ToString(),
            ["PRECONF_API_KEY"] = null,
        };

        internal Task<(int Code, string Output, string Errors)> RunAsync(string command) =>
            CloudProcess.RunAsync(Variables, Split(command));

        internal Task<JsonElement> JsonAsync(string command) => CloudProcess.JsonAsync(Variables, Split(command));

        /// <summary>Runs a command that must be refused, and must send nothing on either chain.</summary>
        internal async Task RefusedAsync(string command, string cause, string remedy)
        {
            (ulong, ulong) before = await NoncesAsync();
            await CloudProcess.RefusedAsync(cause, remedy, Variables, Split(command));
            Assert.Equal(before, await NoncesAsync());
        }

        internal async Task<(ulong L1, ulong L2)> NoncesAsync() => (
            await bridge.L1.Client.GetNonceAsync(Address, BlockTag.Pending, Cancel),
            await bridge.L2.Client.GetNonceAsync(Address, BlockTag.Pending, Cancel));

        internal async Task<Address> DeployAsync(Chain chain, string sample)
        {
            string code = bridge._samples.GetProperty(sample).Field("evm").Field("bytecode").Text("object")!;
            return (await SendAsync(chain, null, Bytes.FromHex(code))).ContractAddress!.Value;
        }

        internal Task CallAsync(Address contractOnL1, string signature, AbiTuple arguments)
        {
            byte[] selector = Keccak256.Hash(Encoding.ASCII.GetBytes(signature)).ToArray()[..4];
            return SendAsync(bridge.L1, contractOnL1, arguments.EncodeCall(selector));
        }

        private async Task<L1Receipt> SendAsync(Chain chain, Address? to, Bytes data)
        {
            IL1Signer key = Assert.IsType<KeyResult.Loaded>(LocalSigner.Create(Hex.Decode(account.PrivateKey))).Signer;
            ulong chainId = await chain.Client.GetChainIdAsync(Cancel);
            (TimeSpan limit, TimeSpan poll) = (TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(100));
            L1Sender sender = new(chain.Client, key, chainId, limit, poll, TimeProvider.System);
            SenderOutcome outcome = await sender.SendAsync(new L1Request(to, data), Cancel);
            return Assert.IsType<SenderOutcome.Mined>(outcome).Receipt;
        }

        private string[] Split(string command) =>
            command.Contains("--rollup", StringComparison.Ordinal)
                || command.Contains("--data", StringComparison.Ordinal)
                ? command.Split(' ')
                : [.. command.Split(' '), "--data", bridge.Cloud.DataFolder];
    }
}
