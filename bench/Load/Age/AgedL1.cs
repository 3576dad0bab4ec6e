using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.Protocol.Committees;
using Cloud.Testing.L1;
using static System.FormattableString;

namespace Cloud.Load.Age;

/// <summary>Starts an anvil with the real contracts, whose storage is that of a made chain's proven tip.</summary>
internal static class AgedL1
{
    // More than a watcher follows by parent hashes: anvil's first block is no child of the history's last one.
    private const int FirstBlocks = 128;

    // Older messages are of no use to the contract, nor to a node that starts from a new snapshot.
    private const ulong Messages = 1024;

    // Slots in contracts/src/RollupStorage.sol. A node compares the values with the events when it starts.
    private const ulong CommitteesSlot = 7;
    private const ulong DepositCountSlot = 13;
    private const ulong HashesSlot = 14;
    private const ulong PlacesSlot = 15;
    private const ulong TipsSlot = 17;
    private const ulong ProvenSlot = 18;
    private const ulong RingSlot = 19;
    private const ulong ProofsSlot = 23;

    /// <summary>A made chain ends this long before it is made, so that no committee of it is still in office.</summary>
    internal static TimeSpan Pause { get; } = TimeSpan.FromMinutes(5);

    internal static async Task<AnvilProcess> StartAsync(MadeChain chain, L1History history, CancellationToken token)
    {
        long begin = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() - FirstBlocks;
        AnvilProcess anvil = await AnvilProcess.StartAsync(
            [
                "--number", Invariant($"{history.End}"), "--timestamp", Invariant($"{begin}"),
                "--slots-in-an-epoch", "2", "--prune-history", "256",
            ],
            token);
        try
        {
            foreach ((string method, JsonArray parameters) in
                Deployed(chain).Concat(Aged(RollupDeployment.Load(chain.Data)!, history)))
            {
                await anvil.AskAsync(method, parameters, token);
            }

            await anvil.AskAsync("anvil_mine", [FirstBlocks, 1], token);
            await anvil.AskAsync("anvil_setTime", [TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()], token);
            await anvil.AskAsync("evm_setAutomine", [false], token);
            await anvil.AskAsync("evm_setIntervalMining", [(long)ChainMaker.Plan.L1Slot.TotalSeconds], token);
            return anvil;
        }
        catch
        {
            await anvil.DisposeAsync();
            throw;
        }
    }

    /// <summary>The calls that copy the accounts of the deployment, without its blocks and events.</summary>
    private static IEnumerable<(string, JsonArray)> Deployed(MadeChain chain)
    {
        JsonNode state = JsonNode.Parse(File.ReadAllText(chain.DeployedL1))!;
        foreach ((string address, JsonNode? account) in state["accounts"]!.AsObject())
        {
            yield return ("anvil_setNonce", [address, L1History.Quantity((ulong)account!["nonce"]!)]);
            yield return ("anvil_setBalance", [address, $"{account["balance"]}"]);
            yield return ("anvil_setCode", [address, $"{account["code"]}"]);
            foreach ((string slot, JsonNode? value) in account["storage"]!.AsObject())
            {
                yield return ("anvil_setStorageAt", [address, slot, $"{L1History.Word(UInt256.Parse($"{value}"))}"]);
            }
        }
    }

    /// <summary>The calls that give the contracts what the history's transactions would have left.</summary>
    private static IEnumerable<(string, JsonArray)> Aged(RollupDeployment deployment, L1History history)
    {
        UInt256 last = history.Last;
        ulong deposits = history.Inbox.Count;
        uint ringSize = ChainMaker.Plan.ParametersFrom(deployment.Genesis.Timing.Genesis, default).RingSize;
        yield return ("anvil_setBalance", [$"{deployment.Portal}", L1History.Quantity(ChainTraffic.Amount * deposits)]);
        yield return Store(TipsSlot, last + (last << 40) + ((UInt256)deposits << 80) + (last << 120));
        yield return Store(ProvenSlot, last + ((UInt256)deposits << 40) + ((UInt256)history.TimeOf(history.End) << 80));
        yield return Store(At(RingSlot, history.Last % ringSize), Number(history.RecordOf(history.Last).Hash()));

        // One proof whose challenge period is over stands for all.
        UInt256 proof = Number(Keccak256.Hash(new AbiTuple().Add(ProofsSlot).Encode()));
        yield return Store(ProofsSlot, UInt256.One);
        yield return Store(proof, last + ((UInt256)history.TimeOf(history.End) << 40));
        yield return Store(proof + UInt256.One, Number(history.RecordOf(history.Last).Hash()));
        yield return Store(DepositCountSlot, deposits);
        yield return Store(At(PlacesSlot, deposits), Number(history.Inbox.InHash) >> 80 << 80);
        for (ulong count = deposits; count > 0 && count + Messages > deposits; count--)
        {
            yield return Store(At(HashesSlot, count), Number(history.Inbox.HashAt(count)));
        }

        foreach (Committee committee in history.Committees)
        {
            yield return Store(At(CommitteesSlot, committee.Epoch), Number(committee.Commitment()));
        }

        (string, JsonArray) Store(UInt256 slot, UInt256 value) =>
            ("anvil_setStorageAt", [$"{deployment.Genesis.Rollup}", slot.ToQuantity(), $"{L1History.Word(value)}"]);
    }

    private static UInt256 Number(Hash256 word) => UInt256.FromBigEndian(word.ToArray());

    /// <summary>The slot of a mapping's value.</summary>
    private static UInt256 At(ulong mapping, ulong key) =>
        Number(Keccak256.Hash(new AbiTuple().Add(key).Add(mapping).Encode()));
}
