using System.Text;
using Cloud.Bridge.Tokens;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Tests.Support;
using Cloud.L1.Abi;

namespace Cloud.Gateway.Tests.Eth;

/// <summary>The contracts of a new genesis, called as tools call them.</summary>
public sealed class PredeployTests
{
    private const string Permit2 = "0x000000000022D473030F116dDEE9F6B43aC78BA3";
    private const string EntryPoint06 = "0x5FF137D4b0FDCD49DcA30c7CF57E578a026d2789";
    private const string EntryPoint07 = "0x0000000071727De22E5E9d8BAf0edAc6f37da032";
    private const string EntryPoint08 = "0x4337084D9E255Ff0702461CF8895CE9E3b5Ff108";
    private const string Weth = "0x4200000000000000000000000000000000000006";

    private static readonly Dictionary<Address, GenesisAccount> Accounts =
        Predeploys.Create(TestChain.ChainId).ToDictionary(account => account.Address);

    [Fact]
    public void Contracts_without_immutables_have_the_code_that_they_have_on_Ethereum()
    {
        Assert.Equal(
            "0xd5c15df687b16f2ff992fc8d767b4216323184a2bbc6ee2f9c398c318e770891",
            $"{Keccak256.Hash(CodeAt("0xcA11bde05977b3631167028862bE2a173976CA11").Span)}");
        Bytes deployer = Accounts[TokenBridge.Deployer].Code;
        Assert.Equal(69, deployer.Length);
        Assert.Contains($"{deployer}"[2..], $"{TokenBridge.DeployerTransaction}", StringComparison.Ordinal);
        Assert.Equal(deployer, CodeAt("0x914d7Fec6aaC8cd542e72Bca78B30650d45643d7"));
    }

    [Fact]
    public void CreateX_has_the_hash_that_Hardhat_Ignition_checks() => Assert.Equal(
        "0xbd8a7ea8cfca7b4e5f5041d7d4b17bc317c5ce42cfbc42066a00cf26b43eb53f",
        $"{Keccak256.Hash(CodeAt("0xba5Ed099633D3B313e4D5F7bdc1305d3c28ba5Ed").Span)}");

    [Fact]
    public async Task Constructors_have_run_for_this_chain()
    {
        await using TestChain chain = await TestChain.StartAsync();
        Dictionary<string, object> state = Accounts.Values.ToDictionary(account => $"{account.Address}", Override);

        Assert.Equal($"0x{18:x64}", await CallAsync(Weth, "decimals()"));
        Assert.Contains(
            Convert.ToHexStringLower("WETH"u8), await CallAsync(Weth, "symbol()"), StringComparison.Ordinal);

        // The separator is in the code, so calls do not have to compute it again.
        AbiTuple domain = new AbiTuple()
            .Add(HashOf("EIP712Domain(string name,uint256 chainId,address verifyingContract)"))
            .Add(HashOf("Permit2")).Add(TestChain.ChainId).Add(Address.Parse(Permit2));
        string separator = $"{Keccak256.Hash(domain.Encode())}";
        Assert.Equal(separator, await CallAsync(Permit2, "DOMAIN_SEPARATOR()"));
        Assert.Contains(separator[2..], $"{CodeAt(Permit2)}", StringComparison.Ordinal);
        Assert.Contains(
            (await CallAsync(EntryPoint08, "getDomainSeparatorV4()"))[2..], $"{CodeAt(EntryPoint08)}",
            StringComparison.Ordinal);

        // Each EntryPoint asks its SenderCreator, and reverts with SenderAddressResult.
        foreach (string to in (string[])[EntryPoint06, EntryPoint07, EntryPoint08])
        {
            byte[] selector = HashOf("getSenderAddress(bytes)").ToArray()[..4];
            string data = $"{new AbiTuple().AddBytes(new byte[Address.Length]).EncodeCall(selector)}";
            Assert.StartsWith(
                $"{HashOf("SenderAddressResult(address)")}"[..10],
                (await chain.ErrorAsync("eth_call", new { to, data }, "latest", state)).Data, StringComparison.Ordinal);
        }

        async Task<string> CallAsync(string to, string function) => (await chain.ResultAsync(
            "eth_call", new { to, data = $"{HashOf(function)}"[..10] }, "latest", state)).GetString()!;
    }

    private static object Override(GenesisAccount account) => new
    {
        code = $"{account.Code}",
        state = account.Storage?.ToDictionary(slot => Word(slot.Key), slot => Word(slot.Value)),
    };

    private static string Word(UInt256 value) => $"0x{value.ToQuantity()[2..].PadLeft(64, '0')}";

    private static Bytes CodeAt(string address) => Accounts[Address.Parse(address)].Code;

    private static Hash256 HashOf(string text) => Keccak256.Hash(Encoding.ASCII.GetBytes(text));
}
