using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Execution.Evm;
using Cloud.Gateway.Eth;
using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>How a trace is wanted (the options of debug_traceTransaction and its relatives, as go-ethereum has them).</summary>
internal sealed record TraceRequest
{
    private const string Names =
        "callTracer, flatCallTracer, prestateTracer, 4byteTracer, erc7562Tracer, keccak256PreimageTracer, muxTracer, "
        + "noopTracer";

    /// <summary>The flat calls of the trace_ methods.</summary>
    public static TraceRequest Parity { get; } = new() { Kind = TracerKind.FlatCalls, IsReth = true };

    /// <summary>flatCallTracer: whether its fields are those of reth's trace_ methods, and not go-ethereum's.</summary>
    public bool IsReth { get; private init; }

    /// <summary>muxTracer: the tracers that it runs.</summary>
    public ImmutableArray<(string Name, TraceRequest Request)> Tracers { get; private init; } = [];

    /// <summary>erc7562Tracer: the opcodes that it does not count; null for its default.</summary>
    public HashSet<Opcode>? IgnoredOpcodes { get; private init; }

    /// <summary>Which tracer; <see cref="TracerKind.Steps"/> where none is named.</summary>
    public TracerKind Kind { get; private init; }

    /// <summary>callTracer: without the calls inside.</summary>
    public bool OnlyTopCall { get; private init; }

    /// <summary>callTracer: with logs.</summary>
    public bool WithLog { get; private init; }

    /// <summary>flatCallTracer: with calls of precompiled contracts.</summary>
    public bool IncludePrecompiles { get; private init; }

    /// <summary>flatCallTracer: errors in Parity's words.</summary>
    public bool ConvertParityErrors { get; private init; }

    /// <summary>prestateTracer: what changed, rather than what was touched.</summary>
    public bool IsDiff { get; private init; }

    /// <summary>prestateTracer: with the accounts that did not exist.</summary>
    public bool IncludeEmpty { get; private init; }

    /// <summary>prestateTracer: without code.</summary>
    public bool DisableCode { get; private init; }

    /// <summary>Without storage.</summary>
    public bool DisableStorage { get; private init; }

    /// <summary>Steps without the stack.</summary>
    public bool DisableStack { get; private init; }

    /// <summary>Steps with the memory.</summary>
    public bool EnableMemory { get; private init; }

    /// <summary>Steps with what the last call returned.</summary>
    public bool EnableReturnData { get; private init; }

    /// <summary>Bytes of steps after which no more follow; 0 for as many as the gateway allows.</summary>
    public ulong Limit { get; private init; }

    /// <summary>How long the trace of one transaction may take; null for as long as the gateway allows.</summary>
    public TimeSpan? Timeout { get; private init; }

    /// <summary>Reads the options.</summary>
    /// <param name="element">The object; undefined or null for the defaults.</param>
    /// <param name="request">The options.</param>
    /// <returns>What is wrong, or null.</returns>
    public static string? TryRead(JsonElement element, out TraceRequest request)
    {
        request = new TraceRequest();
        if (element.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null)
        {
            return null;
        }

        CallRequest.Reader reader = new(element);
        if (reader.Fault is not null)
        {
            return reader.Fault;
        }

        TracerKind kind = TracerKind.Steps;
        if (reader.Has("tracer"u8))
        {
            string? name = RpcValues.Text(element.Field("tracer"u8));
            if (KindOf(name) is not { } named)
            {
                return NotFound(name);
            }

            kind = named;
        }

        JsonElement settings = element.Field("tracerConfig"u8);
        CallRequest.Reader inner = settings.ValueKind == JsonValueKind.Undefined ? reader : new CallRequest.Reader(settings);
        ulong limit = 0;
        if (reader.Has("limit"u8) && !(element.Field("limit"u8) is { ValueKind: JsonValueKind.Number } number && number.TryGetUInt64(out limit)))
        {
            return "limit: a number is expected";
        }

        TimeSpan? timeout = GoDuration.Parse(RpcValues.Text(element.Field("timeout"u8)));
        if (timeout is null && reader.Has("timeout"u8))
        {
            return "timeout: a duration such as \"5s\" or \"300ms\" is expected";
        }

        if (reader.Has("overrides"u8))
        {
            return "overrides: a trace under another chain configuration is not supported";
        }

        // In go-ethereum the options beside tracerConfig are those of the opcode logger alone.
        string? fault = ReadTracer(kind, settings, inner, out request);
        request = request with
        {
            DisableStorage = kind == TracerKind.Steps
                ? reader.Boolean("disableStorage"u8)
                : request.DisableStorage && settings.ValueKind == JsonValueKind.Object,
            DisableStack = reader.Boolean("disableStack"u8),
            EnableMemory = reader.Boolean("enableMemory"u8),
            EnableReturnData = reader.Boolean("enableReturnData"u8),
            Limit = limit,
            Timeout = timeout,
        };
        return fault ?? reader.Fault;
    }

    private static string? ReadTracer(
        TracerKind kind, JsonElement settings, CallRequest.Reader reader, out TraceRequest request)
    {
        request = new TraceRequest
        {
            Kind = kind,
            OnlyTopCall = reader.Boolean("onlyTopCall"u8),
            WithLog = reader.Boolean("withLog"u8),
            IncludePrecompiles = reader.Boolean("includePrecompiles"u8),
            ConvertParityErrors = reader.Boolean("convertParityErrors"u8),
            IsDiff = reader.Boolean("diffMode"u8),
            IncludeEmpty = reader.Boolean("includeEmpty"u8),
            DisableCode = reader.Boolean("disableCode"u8),
            DisableStorage = reader.Boolean("disableStorage"u8),
        };
        if (request is { Kind: TracerKind.Prestate, IsDiff: true, IncludeEmpty: true })
        {
            return "cannot use diffMode with includeEmpty";
        }

        if (kind == TracerKind.Erc7562 && settings.ValueKind == JsonValueKind.Object && reader.Has("ignoredOpcodes"u8))
        {
            request = request with { IgnoredOpcodes = ReadOpcodes(settings.Field("ignoredOpcodes"u8)) };
            return request.IgnoredOpcodes is null ? "ignoredOpcodes: an array of 0x0 to 0xff is expected" : reader.Fault;
        }

        if (kind != TracerKind.Several || settings.ValueKind != JsonValueKind.Object)
        {
            return reader.Fault;
        }

        foreach (JsonProperty named in settings.EnumerateObject())
        {
            if (KindOf(named.Name) is not { } innerKind || innerKind == TracerKind.Steps)
            {
                return NotFound(named.Name);
            }

            if (innerKind == TracerKind.Several || request.Tracers.Any(known => known.Name == named.Name))
            {
                return "tracerConfig: muxTracer takes each other tracer once at most";
            }

            TraceRequest inner = new() { Kind = innerKind };
            if (named.Value.ValueKind != JsonValueKind.Null
                && ReadTracer(innerKind, named.Value, new CallRequest.Reader(named.Value), out inner) is { } fault)
            {
                return $"{named.Name}: {fault}";
            }

            request = request with { Tracers = request.Tracers.Add((named.Name, inner)) };
        }

        return null;
    }

    private static HashSet<Opcode>? ReadOpcodes(JsonElement array)
    {
        if (array.ValueKind != JsonValueKind.Array)
        {
            return null;
        }

        HashSet<Opcode> opcodes = [];
        foreach (JsonElement element in array.EnumerateArray())
        {
            if (RpcValues.TryReadUInt64(element, out ulong value) is not null || value > byte.MaxValue)
            {
                return null;
            }

            opcodes.Add((Opcode)value);
        }

        return opcodes;
    }

    private static string NotFound(string? name) =>
        $"tracer {(name is { Length: <= 64 } ? $"\"{name}\" " : "")}not found: {Names} are there";

    private static TracerKind? KindOf(string? name) => name switch
    {
        "" => TracerKind.Steps,
        "callTracer" => TracerKind.Calls,
        "flatCallTracer" => TracerKind.FlatCalls,
        "prestateTracer" => TracerKind.Prestate,
        "4byteTracer" => TracerKind.Selectors,
        "erc7562Tracer" => TracerKind.Erc7562,
        "keccak256PreimageTracer" => TracerKind.Preimages,
        "muxTracer" => TracerKind.Several,
        "noopTracer" => TracerKind.Nothing,
        _ => null,
    };
}
