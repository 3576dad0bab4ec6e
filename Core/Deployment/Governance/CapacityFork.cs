using System.Globalization;
using System.Text.RegularExpressions;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Transactions;
using Cloud.Protocol.Checkpoints;

namespace Cloud.Deployment.Governance;

/// <summary>A fork whose name sets the gas target or the data limit, such as <c>gas-75</c>. A consensus rule.</summary>
/// <remarks>The contract has each name once, so a suffix lets a value come back: <c>gas-75-again</c>.</remarks>
/// <param name="IsGas">Whether it sets the gas target.</param>
/// <param name="PerSecond">Million gas, or kilobytes of data, from 1 to 99,999.</param>
internal sealed partial record CapacityFork(bool IsGas, ulong PerSecond)
{
    /// <summary>A slot's deposits may have this much gas, and all of them must fit into its first block.</summary>
    private const ulong LeastGasLimit = 8_000_000;

    /// <summary>In bytes: twice the longest transaction.</summary>
    private const ulong LeastData = 262_144;

    /// <summary>Bytes of transactions that a blob surely holds, beside headers and signatures.</summary>
    private const ulong BlobData = 120_000;

    /// <summary>In bytes: what the 96 blobs of a checkpoint hold.</summary>
    private const ulong MostData = 96 * BlobData;

    /// <summary>The largest number that is exact in JavaScript.</summary>
    private const ulong Most = (1UL << 53) - 1;

    /// <summary>Whether slow gas includes prover gas from then on, for good. Derivation ignores that.</summary>
    /// <remarks>It is a prefix, so that a node without that rule stops. Such a node would ignore a suffix.</remarks>
    internal bool IsWeighed { get; init; }

    /// <summary>Reads a name; null for one that sets no capacity.</summary>
    internal static CapacityFork? Of(string name) => Form().Match(name) is { Success: true, Groups: var parts }
        ? new(parts[1].Value != "data", ulong.Parse(parts[2].Value, CultureInfo.InvariantCulture))
        {
            IsWeighed = parts[1].Value == "weighed-gas",
        }
        : null;

    /// <summary>Gives a genesis the limits of this fork.</summary>
    internal GenesisConfig ApplyTo(GenesisConfig genesis)
    {
        SlotLimits slot = genesis.SlotLimits;
        if (!IsGas)
        {
            ulong bytes = Math.Clamp(Over(genesis.Timing.Slot, perMillisecond: PerSecond), LeastData, MostData);
            int? blobs = slot.Blobs is null ? null : (int)((bytes + BlobData - 1) / BlobData);
            return genesis with { SlotLimits = slot with { DataBytes = bytes, Blobs = blobs } };
        }

        UInt128 gas = (UInt128)PerSecond * 1_000 * genesis.Fees.Elasticity;
        ulong ofBlock = Math.Max(Over(genesis.Timing.Chunk, gas), LeastGasLimit);
        ulong ofSlot = Math.Max(Over(genesis.Timing.Slot, gas), ofBlock);
        return genesis with
        {
            GasLimit = ofBlock,
            WeighsProverGas = genesis.WeighsProverGas || IsWeighed,
            SlotLimits = slot with { Gas = ofSlot, Transactions = ofSlot / IntrinsicGas.Base },
        };

        static ulong Over(TimeSpan span, UInt128 perMillisecond) =>
            (ulong)UInt128.Min(perMillisecond * (ulong)(span.Ticks / TimeSpan.TicksPerMillisecond), Most);
    }

    /// <summary>Such as <c>a gas target of 75 Mgas/s</c>.</summary>
    public override string ToString() => this switch
    {
        { IsWeighed: true } => $"a gas target of {PerSecond} Mgas/s, weighed for second provers",
        { IsGas: true } => $"a gas target of {PerSecond} Mgas/s",
        _ => $"a data limit of {PerSecond} kB/s",
    };

    [GeneratedRegex(@"^(gas|weighed-gas|data)-([1-9][0-9]{0,4})(-[a-z]+)?\z")]
    private static partial Regex Form();
}
