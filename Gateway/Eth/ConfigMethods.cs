using System.Buffers.Binary;
using System.Text.Json;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Gateway.JsonRpc;
using Cloud.Replica.Views;

namespace Cloud.Gateway.Eth;

/// <summary>eth_config (EIP-7910) and eth_capabilities: by which rules the chain runs, and how far back this node can tell of it.</summary>
/// <param name="chain">The chain.</param>
internal sealed class ConfigMethods(ChainReader chain)
{
    // Block 0 itself leaves the history some day.
    private readonly Lazy<Hash256> _genesisHash = new(() => GenesisBlock.HeaderOf(chain.Genesis, StateRoot.Of(GenesisBlock.ChangesOf(chain.Genesis))).ComputeHash());

    private ChainConfig Rules => chain.Rules.Chain;

    /// <summary>The methods.</summary>
    /// <returns>One for each name.</returns>
    public IEnumerable<RpcMethod> All() => [new("eth_config", 0, WriteConfig), new("eth_capabilities", 0, WriteCapabilities)];

    private ValueTask<RpcError?> WriteCapabilities(RpcCall call)
    {
        ReplicaView view = chain.View;
        Utf8JsonWriter writer = call.Result;
        writer.WriteStartObject();
        writer.WriteStartObject("head"u8);
        writer.WriteQuantity("number"u8, view.Latest.Number);
        writer.WriteHash("hash"u8, view.Latest.Hash);
        writer.WriteEndObject();
        foreach (string resource in (ReadOnlySpan<string>)["state", "tx", "logs", "receipts", "blocks", "stateproofs"])
        {
            writer.WriteStartObject(resource);
            writer.WriteBoolean("disabled"u8, false);
            bool isState = resource.StartsWith("state", StringComparison.Ordinal);
            writer.WriteQuantity("oldestBlock"u8, isState ? view.OldestState : view.Oldest);
            int kept = isState ? chain.Node.Options.State.HistoryBlocks : chain.Node.Options.BlockHistory;
            if (kept is not (0 or Execution.State.WorldStateOptions.AllBlocks))
            {
                writer.WriteStartObject("deleteStrategy"u8);
                writer.WriteString("type"u8, "window"u8);
                writer.WriteQuantity("retentionBlocks"u8, (ulong)kept);
                writer.WriteEndObject();
            }

            writer.WriteEndObject();
        }

        writer.WriteEndObject();
        return default;
    }

    private ValueTask<RpcError?> WriteConfig(RpcCall call)
    {
        ulong now = chain.View.Latest.Header.Timestamp;
        List<(Fork Fork, ulong Time)> forks = [(Fork.Cancun, 0)];
        Add(Fork.Prague, Rules.PragueTime);
        Add(Fork.Osaka, Rules.OsakaTime);
        int current = forks.FindLastIndex(fork => fork.Time <= now);
        call.Result.WriteStartObject();
        Write("current", current);
        Write("next", current + 1);
        Write("last", current + 1 < forks.Count ? forks.Count - 1 : forks.Count);
        call.Result.WriteEndObject();
        return default;

        void Add(Fork fork, ulong? time)
        {
            if (time is { } start)
            {
                // Forks of the same time are one.
                forks.RemoveAll(earlier => earlier.Time == start);
                forks.Add((fork, start));
            }
        }

        void Write(string name, int index)
        {
            call.Result.WritePropertyName(name);
            if (index < forks.Count)
            {
                WriteFork(call.Result, forks[index], ForkIdOf(forks.Take(index + 1)));
            }
            else
            {
                call.Result.WriteNullValue();
            }
        }
    }

    private void WriteFork(Utf8JsonWriter writer, (Fork Fork, ulong Time) fork, uint forkId)
    {
        writer.WriteStartObject();
        writer.WriteNumber("activationTime"u8, fork.Time);

        // The chain takes no blobs.
        writer.WriteStartObject("blobSchedule"u8);
        writer.WriteNumber("target"u8, 0);
        writer.WriteNumber("max"u8, 0);
        writer.WriteNumber("baseFeeUpdateFraction"u8, 0);
        writer.WriteEndObject();
        writer.WriteQuantity("chainId"u8, Rules.ChainId);
        Span<byte> id = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(id, forkId);
        writer.WriteHex("forkId"u8, id);
        writer.WriteStartObject("precompiles"u8);
        foreach ((string name, Address address) in Execution.Evm.ForkRules.Of(fork.Fork).Precompiles.OrderBy(precompile => precompile.Key, StringComparer.Ordinal))
        {
            writer.WriteString(name, address.ToString());
        }

        writer.WriteEndObject();
        writer.WriteStartObject("systemContracts"u8);
        writer.WriteAddress("BEACON_ROOTS_ADDRESS"u8, SystemContracts.BeaconRoots);
        if (fork.Fork >= Fork.Prague)
        {
            writer.WriteAddress("HISTORY_STORAGE_ADDRESS"u8, SystemContracts.BlockHashHistory);
        }

        writer.WriteEndObject();
        writer.WriteEndObject();
    }

    /// <summary>FORK_HASH of EIP-6122: CRC-32 of the genesis hash and the times of the forks that began after it.</summary>
    private uint ForkIdOf(IEnumerable<(Fork Fork, ulong Time)> forks)
    {
        Hash256 genesis = _genesisHash.Value;
        uint crc = Crc32(uint.MaxValue, Hash256.AsSpan(in genesis));
        Span<byte> time = stackalloc byte[sizeof(ulong)];
        foreach ((_, ulong start) in forks.Where(fork => fork.Time > 0))
        {
            BinaryPrimitives.WriteUInt64BigEndian(time, start);
            crc = Crc32(crc, time);
        }

        return ~crc;
    }

    // The framework has Castagnoli's polynomial only.
    private static uint Crc32(uint crc, ReadOnlySpan<byte> bytes)
    {
        const uint Polynomial = 0xedb88320;
        foreach (byte next in bytes)
        {
            crc ^= next;
            for (int bit = 0; bit < 8; bit++)
            {
                crc = (crc >> 1) ^ (Polynomial & (uint)-(int)(crc & 1));
            }
        }

        return crc;
    }
}
