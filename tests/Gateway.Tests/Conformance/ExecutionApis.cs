using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;

namespace Cloud.Gateway.Tests.Conformance;

/// <summary>The tests of ethereum/execution-apis, in a checkout that EXECUTION_APIS_DIR names. They speak of a chain of 54 blocks, which the checkout has too.</summary>
internal sealed class ExecutionApis
{
    private readonly string _folder;

    private ExecutionApis(string folder)
    {
        _folder = folder;
        byte[] chain = File.ReadAllBytes(Path.Combine(folder, "tests", "chain.rlp"));
        ImmutableArray<RecordedBlock>.Builder blocks = ImmutableArray.CreateBuilder<RecordedBlock>();
        RlpReader reader = new(chain);
        while (!reader.IsAtEnd)
        {
            blocks.Add(RecordedBlock.Read(ref reader));
        }

        Blocks = blocks.ToImmutable();
    }

    /// <summary>Blocks 1 to 54.</summary>
    public ImmutableArray<RecordedBlock> Blocks { get; }

    /// <summary>Name of block 0.</summary>
    public string GenesisHash => Find("eth_getBlockByNumber/get-genesis").Answer.GetProperty("result").GetProperty("hash").GetString()!;

    public ulong ChainId => Json("tests/genesis.json").GetProperty("config").GetProperty("chainId").GetUInt64();

    /// <summary>Key of the account that sends all of their transactions.</summary>
    public byte[] SenderKey => Bytes.FromHex(Json("tools/chain/accounts.json").GetProperty("0x7435ed30a8b4aeb0877cef0c6e8cffe834eb865f").GetProperty("key").GetString()!).Span.ToArray();

    /// <summary>The accounts of block 0.</summary>
    public ImmutableArray<GenesisAccount> Genesis => Accounts(Json("tests/genesis.json").GetProperty("alloc"));

    /// <summary>The accounts after block 54.</summary>
    public ImmutableArray<GenesisAccount> Head => Accounts(Json("tools/chain/headstate.json").GetProperty("accounts"));

    /// <summary>All exchanges, by name.</summary>
    public IEnumerable<Exchange> Exchanges => Directory.EnumerateFiles(Path.Combine(_folder, "tests"), "*.io", SearchOption.AllDirectories)
        .Order(StringComparer.Ordinal)
        .SelectMany(Exchange.Read);

    /// <summary>Opens the checkout; skips the calling test without one.</summary>
    public static ExecutionApis Open()
    {
        if (Environment.GetEnvironmentVariable("EXECUTION_APIS_DIR") is not { Length: > 0 } folder)
        {
            Assert.Skip("No tests of ethereum/execution-apis: set EXECUTION_APIS_DIR to a checkout of it.");
            return null!;
        }

        return Directory.Exists(Path.Combine(folder, "tests"))
            ? new ExecutionApis(folder)
            : throw new DirectoryNotFoundException($"EXECUTION_APIS_DIR names no checkout of ethereum/execution-apis: {folder} has no folder tests.");
    }

    public Exchange Find(string name) => Exchanges.Single(exchange => exchange.Name == name);

    private static ImmutableArray<GenesisAccount> Accounts(JsonElement accounts) =>
    [
        .. accounts.EnumerateObject().Select(account => new GenesisAccount(
            Address.Parse(WithPrefix(account.Name)),
            account.Value.TryGetProperty("balance", out JsonElement balance) ? Number(balance) : UInt256.Zero,
            account.Value.TryGetProperty("nonce", out JsonElement nonce) ? (ulong)Number(nonce) : 0,
            account.Value.TryGetProperty("code", out JsonElement code) ? Bytes.FromHex(WithPrefix(code.GetString()!)) : default,
            account.Value.TryGetProperty("storage", out JsonElement storage)
                ? storage.EnumerateObject().ToImmutableDictionary(slot => Word(slot.Name), slot => Word(slot.Value.GetString()!))
                : null)),
    ];

    // Balances are decimal in a state that go-ethereum dumps, and hexadecimal in a genesis file.
    private static UInt256 Number(JsonElement value) =>
        value.ValueKind == JsonValueKind.Number ? value.GetUInt64() : UInt256.Parse(value.GetString()!);

    private static UInt256 Word(string hex) => UInt256.FromBigEndian(Bytes.FromHex(WithPrefix(hex)).Span);

    private static string WithPrefix(string hex) => hex.StartsWith("0x", StringComparison.Ordinal) ? hex : string.Create(CultureInfo.InvariantCulture, $"0x{hex}");

    private JsonElement Json(string path)
    {
        using JsonDocument document = JsonDocument.Parse(File.ReadAllBytes(Path.Combine(_folder, path)));
        return document.RootElement.Clone();
    }
}
