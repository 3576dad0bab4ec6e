using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Reflection;
using System.Text;
using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;

namespace Cloud.L1.Abi;

/// <summary>A contract as it was compiled: creation code, and the selectors of its interface.</summary>
public sealed class ContractArtifact
{
    private static readonly ConcurrentDictionary<(Assembly, string), ContractArtifact?> Loaded = new();

    private readonly FrozenDictionary<string, Bytes> _functions;
    private readonly FrozenDictionary<string, Hash256> _events;
    private readonly FrozenDictionary<string, AbiError> _errors;

    private ContractArtifact(JsonElement json)
    {
        CreationCode = Bytes.FromHex(json.GetProperty("bytecode").GetString());
        Code = Bytes.FromHex(json.GetProperty("deployedBytecode").GetString());
        Dictionary<string, Bytes> functions = new(StringComparer.Ordinal);
        Dictionary<string, Hash256> events = new(StringComparer.Ordinal);
        Dictionary<string, AbiError> errors = new(StringComparer.Ordinal) { [Hex.Encode(AbiError.Message.Selector.Span)] = AbiError.Message, [Hex.Encode(AbiError.Panic.Selector.Span)] = AbiError.Panic };
        foreach (JsonElement entry in json.GetProperty("abi").EnumerateArray())
        {
            string name = entry.TryGetProperty("name", out JsonElement value) ? value.GetString()! : "";
            string signature = $"{name}({Types(entry)})";
            Hash256 hash = Keccak256.Hash(Encoding.ASCII.GetBytes(signature));
            Bytes selector = Bytes.CopyOf(Hash256.AsSpan(in hash)[..4]);
            switch (entry.GetProperty("type").GetString())
            {
                case "function":
                    functions.Add(name, selector);
                    break;
                case "event":
                    events.Add(name, hash);
                    break;
                case "error":
                    (string, string)[] fields = [.. entry.GetProperty("inputs").EnumerateArray().Select(input => (input.GetProperty("name").GetString()!, input.GetProperty("type").GetString()!))];
                    errors[Hex.Encode(selector.Span)] = new AbiError(name, selector, fields);
                    break;
            }
        }

        _functions = functions.ToFrozenDictionary(StringComparer.Ordinal);
        _events = events.ToFrozenDictionary(StringComparer.Ordinal);
        _errors = errors.ToFrozenDictionary(StringComparer.Ordinal);
    }

    /// <summary>The rollup: the code of its core, and the interface of the core and its modules together.</summary>
    public static ContractArtifact Rollup { get; } = Load("Rollup");

    /// <summary>Says what signatures prove.</summary>
    public static ContractArtifact FaultJudge { get; } = Load("FaultJudge");

    /// <summary>Pays who posts checkpoints.</summary>
    public static ContractArtifact PublicationFund { get; } = Load("PublicationFund");

    /// <summary>The verifier of attested epoch proofs.</summary>
    public static ContractArtifact AttestedVerifier { get; } = Load("AttestedVerifier");

    /// <summary>Holds the deposits and pays withdrawals.</summary>
    public static ContractArtifact Portal { get; } = Load("Portal");

    /// <summary>Records messages to L1 on the L2.</summary>
    public static ContractArtifact MessagePasser { get; } = Load("MessagePasser");

    /// <summary>Locks tokens on L1.</summary>
    public static ContractArtifact L1StandardBridge { get; } = Load("L1StandardBridge");

    /// <summary>Mints and burns them on the L2.</summary>
    public static ContractArtifact L2StandardBridge { get; } = Load("L2StandardBridge");

    /// <summary>A token of L1 on the L2.</summary>
    public static ContractArtifact BridgedToken { get; } = Load("BridgedToken");

    /// <summary>The timelock through which a rollup changes.</summary>
    public static ContractArtifact Governor => Load("Governor");

    internal static ContractArtifact RollupCreator => Load("RollupCreator");

    /// <summary>What a creating transaction carries in front of the constructor's arguments.</summary>
    public Bytes CreationCode { get; }

    /// <summary>What an account has that is the contract; complete only where the contract has no immutable values.</summary>
    public Bytes Code { get; }

    /// <summary>The first 4 bytes of calldata.</summary>
    /// <param name="function">The function's name.</param>
    /// <returns>4 bytes.</returns>
    /// <exception cref="KeyNotFoundException">The contract has no such function.</exception>
    public Bytes Selector(string function) => _functions[function];

    /// <summary>The first topic of an event.</summary>
    /// <param name="name">The event's name.</param>
    /// <returns>The hash of its signature.</returns>
    /// <exception cref="KeyNotFoundException">The contract has no such event.</exception>
    public Hash256 Topic(string name) => _events[name];

    /// <summary>Says what a call reverted with.</summary>
    /// <param name="data">The revert data.</param>
    /// <returns>The error with its values; null for data that is none of the contract's errors.</returns>
    public ContractError? Explain(Bytes data) =>
        data.Length >= 4 && _errors.TryGetValue(Hex.Encode(data.Span[..4]), out AbiError? error) ? error.Read(data.Span[4..]) : null;

    internal static ContractArtifact Of(RollupPart part) => Load(NameOf(part));

    internal static string NameOf(RollupPart part) => part switch
    {
        RollupPart.PortalCode => "Portal",
        RollupPart.Core => "Rollup",
        RollupPart.Portal or RollupPart.Rollup => "UpgradeableProxy",
        _ => part.ToString(),
    };

    internal static ContractArtifact Load(string name) => Find(typeof(ContractArtifact).Assembly, name)
        ?? throw new InvalidOperationException($"The assembly lacks contracts/artifacts/{name}.json.");

    /// <summary>An artifact that an assembly embeds; null if it has none of that name.</summary>
    internal static ContractArtifact? Find(Assembly assembly, string name) => Loaded.GetOrAdd((assembly, name), Read);

    private static ContractArtifact? Read((Assembly Assembly, string Name) file)
    {
        using Stream? stream = file.Assembly.GetManifestResourceStream($"{file.Name}.json");
        using JsonDocument? document = stream is null ? null : JsonDocument.Parse(stream);
        return document is null ? null : new ContractArtifact(document.RootElement);
    }

    private static string Types(JsonElement entry) => entry.TryGetProperty("inputs", out JsonElement inputs)
        ? string.Join(',', inputs.EnumerateArray().Select(TypeOf))
        : "";

    private static string TypeOf(JsonElement parameter)
    {
        string type = parameter.GetProperty("type").GetString()!;
        return type.StartsWith("tuple", StringComparison.Ordinal)
            ? $"({string.Join(',', parameter.GetProperty("components").EnumerateArray().Select(TypeOf))}){type["tuple".Length..]}"
            : type;
    }
}
