using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Abi;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Testing;

namespace Cloud.Load.Chaos;

/// <summary>An account without stake that wants to stop the chain. It goes on until the seed's end.</summary>
/// <remarks>With <see cref="Item.WrongBody"/> it also gets one proposer's key, and uses that once.</remarks>
internal sealed class Outsider(Run run, PublicL1 l1, Site site)
{
    /// <summary>Its first word names a contract, which gets the rest of the calldata with each bit inverted.</summary>
    private const string WrapperCode = "0x5f5b8060200135198152602001803611600157" + "5f5f602036035f345f355af1"
        + "6025575f5ffd5b00";

    private static readonly Address Wrapper = Address.Parse(new string('7', 40));

    private readonly Random _random = run.Scenario.RandomOf("outsider");
    private readonly L1Account _account = new(l1, TestAccount.Of(25));
    private readonly ConcurrentQueue<Bytes> _pending = [];
    private readonly List<PendingCall> _seen = [];
    private (Address Contract, JsonNode Function)[] _functions = [];

    internal async Task StartAsync()
    {
        await l1.FundAsync(_account.Key.Address);
        await l1.AskAsync("anvil_setCode", $"{Wrapper}", WrapperCode);
        _functions =
        [
            .. FunctionsOf("Rollup", site.Rollup), .. FunctionsOf("Portal", site.Deployment.Portal!.Value),
            .. FunctionsOf("AttestedVerifier", site.Deployment.Verifier),
        ];
        l1.Sent += _pending.Enqueue;
        l1.BeforeBlock = ActAsync;
    }

    /// <summary>Those that change state, and take no tuple or array. Calls with these come from copies.</summary>
    private static IEnumerable<(Address, JsonNode)> FunctionsOf(string name, Address contract) =>
        from entry in JsonNode.Parse(File.ReadAllText(Checkout.PathOf($"contracts/artifacts/{name}.json")))!["abi"]!
            .AsArray()
        where $"{entry!["type"]}" == "function" && $"{entry["stateMutability"]}" is "payable" or "nonpayable"
        where TypesOf(entry).All(static type => type != "tuple" && !type.EndsWith(']'))
        select (contract, entry);

    private static IEnumerable<string> TypesOf(JsonNode function) =>
        function["inputs"]!.AsArray().Select(static input => $"{input!["type"]}");

    private async Task ActAsync()
    {
        while (_pending.TryDequeue(out Bytes raw))
        {
            if (PendingCall.Read(raw) is not { } call)
            {
                continue;
            }

            _seen.Add(call);
            if (run.Has(Item.WrongBody) && site.Faulty is null && call.Calls("propose")
                && Forgeries.WithWrongBody(call, site.Deployment.Genesis, site.Keys.Validators) is var (forged, by))
            {
                site.Faulty = by;
                run.Say($"the proposer {by} posts its header with a wrong body");
                await SendAsync(forged, isWrapped: false);
            }
            else if (run.Has(Item.OutsiderCopies) && (call.Blobs?.Blobs.Length > 1 || _random.Next(3) == 0))
            {
                await CopyAsync(call);
            }
        }

        for (int tries = run.Has(Item.OutsiderCalls) ? 4 : 0; tries > 0; tries--)
        {
            PendingCall call = _seen.Count > 0 && _random.Next(3) == 0 ? _seen[_random.Next(_seen.Count)] : Invent();
            if (await IsAcceptedAsync(call) && _random.Next(3) == 0)
            {
                await SendAsync(call, isWrapped: _random.Next(2) == 0);
            }
        }
    }

    private async Task<bool> IsAcceptedAsync(PendingCall call)
    {
        L1Call trial = new(call.To, call.Data, _account.Key.Address, default, call.Blobs?.VersionedHashes ?? default);
        return await l1.Client.CallAsync(trial, BlockTag.Latest).OrDefaultAsync() is CallOutcome.Returned;
    }

    private PendingCall Invent()
    {
        (Address contract, JsonNode function) = _functions[_random.Next(_functions.Length)];
        Address[] known = [.. site.Deployment.Genesis.Validators, _account.Key.Address, site.Rollup, default];
        AbiTuple arguments = new();
        foreach (string type in TypesOf(function))
        {
            ulong number = _random.Next(3) == 0 ? 100_000 : (ulong)_random.Next(type is "bool" or "uint8" ? 2 : 12);
            _ = type switch
            {
                "address" => arguments.Add(known[_random.Next(known.Length)]),
                "bytes" => arguments.AddBytes(_random.GetItems<byte>([0, 0x40, 0x5b, 0xff], _random.Next(40))),
                _ => arguments.Add(number),
            };
        }

        string signature = $"{function["name"]}({string.Join(',', TypesOf(function))})";
        byte[] selector = Keccak256.Hash(System.Text.Encoding.ASCII.GetBytes(signature)).ToArray()[..4];
        return new PendingCall(contract, arguments.EncodeCall(selector), null);
    }

    private async Task CopyAsync(PendingCall call)
    {
        if (call.Blobs is { Blobs.Length: > 1 } && (call.Calls("propose") || call.Calls("proposeWith")))
        {
            (PendingCall ahead, call) = Forgeries.Split(call);
            await SendAsync(ahead, isWrapped: _random.Next(3) == 0);
        }

        await SendAsync(call, isWrapped: _random.Next(3) > 0);
    }

    private async Task SendAsync(PendingCall call, bool isWrapped)
    {
        byte[] wrapped = [.. new AbiTuple().Add(call.To).Encode(), .. call.Data.ToArray().Select(bits => (byte)~bits)];
        (Address to, Bytes data) = isWrapped ? (Wrapper, wrapped) : (call.To, call.Data);
        Hash256? hash = await _account.SendAsync(to, data, blobs: call.Blobs);
        string name = Hex.Encode(call.Data.Span[..Math.Min(4, call.Data.Length)]);
        run.Say($"the outsider sends {name} with {call.Blobs?.Blobs.Length ?? 0} blobs, wrapped: {isWrapped}, {hash}");
    }
}
