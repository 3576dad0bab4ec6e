using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Bridge.Tokens;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;
using Cloud.Execution.Evm.Journal;
using Cloud.Execution.Processing;
using Cloud.Execution.Simulation;
using Cloud.Execution.State;
using Cloud.L1.Abi;

namespace Cloud.Deployment.Genesis;

/// <summary>The contracts that wallets and tools expect at fixed addresses, for the genesis of a new chain.</summary>
/// <remarks>
/// The build takes their code from the npm packages of contracts/predeploys. Their constructors run here, because
/// immutables hold the chain id, domain separators and the addresses of helper contracts. WETH9 and the EntryPoints are
/// under the GPL, and CreateX is under the AGPL, so only a program with the package PreconfCloud.GplContracts has them.
/// </remarks>
public static class Predeploys
{
    // The largest one needs about 5.5 million.
    private const ulong CreationGas = 10_000_000;

    private const string GplAssembly = "Cloud.GplContracts";

    private const string Lack =
        "block 0 lacks WETH9, CreateX and the ERC-4337 EntryPoints 0.6, 0.7 and 0.8, because this program has no "
        + "Cloud.GplContracts.dll; to have them, deploy with a build that has the package PreconfCloud.GplContracts";

    private static readonly JsonNode Code = Load(typeof(Predeploys).Assembly);

    /// <summary>The code to which viem delegates an ordinary account, so that it can send user operations.</summary>
    internal const string Account7702 = "0xe6Cae83BdE06E4c305530e199D7217f42808555B";

    /// <summary>Created through the CREATE2 deployer with their makers' salts, as on Ethereum.</summary>
    private static readonly (string Name, string Salt, string Address)[] Salted =
    [
        ("permit2", "0x0000000000000000000000000000000000000000d3af2663da51c10215000000",
            "0x000000000022D473030F116dDEE9F6B43aC78BA3"),
        ("entryPoint06", "0x0000000000000000000000000000000000000000000000000000000000000000",
            "0x5FF137D4b0FDCD49DcA30c7CF57E578a026d2789"),
        ("entryPoint07", "0x90d8084deab30c2a37c45e8d47f49f2f7965183cb6990a98943ef94940681de3",
            "0x0000000071727De22E5E9d8BAf0edAc6f37da032"),
        ("entryPoint08", "0x0a59dbff790c23c976a548690c27297883cc66b4c67024f9117b0238995e35e9",
            "0x4337084D9E255Ff0702461CF8895CE9E3b5Ff108"),
        ("account7702", "0x0000000000000000000000000000000000000000000000000000000000000000", Account7702),
    ];

    private static readonly Address Weth = Address.Parse("0x4200000000000000000000000000000000000006");
    private static readonly Address GasPriceOracle = Address.Parse("0x420000000000000000000000000000000000000F");
    private static readonly Address SafeFactory = Address.Parse("0x914d7Fec6aaC8cd542e72Bca78B30650d45643d7");

    // CreateX has its address from this account's first transaction, and holds that address as an immutable.
    private static readonly Address CreateXDeployer = Address.Parse("0xeD456e05CaAb11d66C4c797dD6c1D6f9A7F352b5");

    /// <summary>Multicall3, which is the same on every chain.</summary>
    public static GenesisAccount Multicall3 { get; } = new(
        Address.Parse("0xcA11bde05977b3631167028862bE2a173976CA11"),
        UInt256.Zero,
        1,
        Bytes.FromHex(Code["runtime"]!["multicall3"]!.GetValue<string>()));

    /// <summary>Creates the contracts for one chain.</summary>
    /// <param name="chainId">The chain.</param>
    /// <returns>The contracts, and the helper contracts that their constructors create.</returns>
    /// <exception cref="InvalidOperationException">The GPL package is there, and cannot be loaded.</exception>
    public static ImmutableArray<GenesisAccount> Create(ulong chainId) =>
        Create(chainId, FindGplContracts(GplAssembly, AppContext.BaseDirectory));

    /// <summary>A warning if this program has no GPL package, or an error if that cannot be loaded.</summary>
    internal static (string? Warning, string? Error) Check() => Check(GplAssembly, AppContext.BaseDirectory);

    /// <summary>The same for an assembly of a name, in a program's folder.</summary>
    internal static (string? Warning, string? Error) Check(string name, string folder)
    {
        try
        {
            return (FindGplContracts(name, folder) is null ? Lack : null, null);
        }
        catch (InvalidOperationException exception)
        {
            return (null, exception.Message);
        }
    }

    /// <summary>Creates them with the code of that assembly, or without the contracts under the GPL.</summary>
    internal static ImmutableArray<GenesisAccount> Create(ulong chainId, Assembly? gplContracts)
    {
        Dictionary<string, Bytes> creation = ((JsonNode[])(gplContracts is null ? [Code] : [Code, Load(gplContracts)]))
            .SelectMany(static file => file["creation"]!.AsObject())
            .ToDictionary(static code => code.Key, static code => Bytes.FromHex(code.Value!.GetValue<string>()));
        BlockContext block = new()
        {
            ChainId = chainId,
            Number = 0,
            Timestamp = 0,
            Coinbase = default,
            GasLimit = CreationGas,
            BaseFee = UInt256.Zero,
        };
        using BlockExecution execution = new();

        // These have no immutables, so they work at any address. Safe's factory is a copy of the CREATE2 deployer.
        GenesisAccount factory = Run(EmptyState.Instance, null, creation["factory"]).Single();
        GenesisAccount[] weth = creation.TryGetValue("weth", out Bytes code)
            ? [Run(EmptyState.Instance, null, code).Single() with { Address = Weth }]
            : [];
        List<GenesisAccount> accounts =
        [
            factory with { Address = TokenBridge.Deployer },
            factory with { Address = SafeFactory },
            .. weth,
            Multicall3,
            new(GasPriceOracle, UInt256.Zero, 1, ContractArtifact.Load(nameof(GasPriceOracle)).Code),
        ];
        if (creation.TryGetValue("createX", out code))
        {
            accounts.AddRange(Run(EmptyState.Instance, null, code, CreateXDeployer));
        }

        StateChanges deployer = new();
        Hash256 codeHash = Keccak256.Hash(factory.Code.Span);
        deployer.For(TokenBridge.Deployer).After = new Account(1, UInt256.Zero, codeHash);
        deployer.Code[codeHash] = factory.Code.Memory;
        foreach ((string name, string salt, string address) in Salted.Where(entry => creation.ContainsKey(entry.Name)))
        {
            byte[] call = [.. Hex.Decode(salt), .. creation[name].Span];
            accounts.AddRange(Run(new OverlaidState(EmptyState.Instance, deployer), TokenBridge.Deployer, call));
            if (!accounts.Exists(account => account.Address == Address.Parse(address)))
            {
                throw new InvalidOperationException($"The code of {name} does not give its address {address}.");
            }
        }

        return [.. accounts];

        IEnumerable<GenesisAccount> Run(IStateReader state, Address? to, Bytes data, Address from = default)
        {
            execution.Open(state, ForkRules.Osaka, block);
            TransactionFields call = new() { To = to, Data = data, GasLimit = CreationGas };
            TransactionResult result = execution.Simulate(call, from, keep: true);
            return result is TransactionResult.Included { Receipt.Succeeded: true }
                ? CreatedIn(execution.TakeChanges())
                : throw new InvalidOperationException($"The constructor of a predeploy failed: {result}");
        }
    }

    /// <summary>Adds code that reverts at each of the <see cref="ReservedAddresses"/> that has no account.</summary>
    /// <param name="accounts">The other accounts of a new genesis.</param>
    /// <returns>All its accounts.</returns>
    public static ImmutableArray<GenesisAccount> FillReserved(ImmutableArray<GenesisAccount> accounts) =>
    [
        .. accounts,
        .. ReservedAddresses.All.Except(accounts.Select(static account => account.Address))
            .Select(static address => new GenesisAccount(address, UInt256.Zero, 1, ReservedAddresses.RevertingCode)),
    ];

    private static List<GenesisAccount> CreatedIn(StateChanges changes)
    {
        List<GenesisAccount> created = [];
        foreach ((Address address, AccountChange change) in changes.Accounts)
        {
            if (change.After is { } account
                && changes.Code.TryGetValue(account.CodeHash, out ReadOnlyMemory<byte> code))
            {
                created.Add(new GenesisAccount(
                    address, UInt256.Zero, account.Nonce, code.ToArray(), change.Storage?.ToImmutableDictionary()));
            }
        }

        return created;
    }

    private static Assembly? FindGplContracts(string name, string folder)
    {
        string file = Path.Combine(folder, $"{name}.dll");
        try
        {
            Assembly assembly = Assembly.Load(name);
            _ = Load(assembly);
            return assembly;
        }
        catch (FileNotFoundException) when (!File.Exists(file))
        {
            // The program's maker has left the package out.
            return null;
        }
        catch (Exception exception) when (exception is IOException or BadImageFormatException or JsonException)
        {
            throw new InvalidOperationException(
                $"{file} has the GPL contracts for block 0, and cannot be loaded: {exception.Message.Trim()}",
                exception);
        }
    }

    private static JsonNode Load(Assembly assembly)
    {
        using Stream stream = assembly.GetManifestResourceStream("predeploys.json")
            ?? throw new BadImageFormatException("It holds no bytecode.");
        return JsonNode.Parse(stream)!;
    }
}
