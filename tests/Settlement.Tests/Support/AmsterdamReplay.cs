using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.Sending;

namespace Cloud.Settlement.Tests.Support;

/// <summary>Runs the transactions of an anvil again in @ethereumjs/vm under Amsterdam's rules.</summary>
internal static class AmsterdamReplay
{
    private const ulong BlockGasLimit = 60_000_000;

    private static readonly string Folder = Path.Combine(Checkout.Root, "tests", "amsterdam");

    /// <summary>Why no replay can run; null where one can.</summary>
    public static string? Missing => Directory.Exists(Path.Combine(Folder, "node_modules"))
        ? null
        : "the packages of tests/amsterdam are not installed; run npm ci there";

    /// <summary>Replays a chain from its first block. Its state must come from transactions alone.</summary>
    /// <param name="anvil">Where the chain is.</param>
    /// <param name="limits">Limits by transaction. The others get an estimate with the product's margin.</param>
    /// <param name="cancellationToken">Ends it.</param>
    public static async Task<ImmutableArray<Replayed>> RunAsync(
        Uri anvil, IReadOnlyDictionary<Hash256, ulong> limits, CancellationToken cancellationToken)
    {
        ProcessStartInfo start = new("node", ["replay.mjs", anvil.ToString()])
        {
            WorkingDirectory = Folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using Process script = Process.Start(start) ?? throw new InvalidOperationException("node did not start.");
        try
        {
            Task<string> errors = script.StandardError.ReadToEndAsync(cancellationToken);
            ImmutableArray<Replayed>.Builder replayed = ImmutableArray.CreateBuilder<Replayed>();
            while (await ReadAsync().ConfigureAwait(false) is { } next)
            {
                Hash256 hash = Hash256.Parse(next.GetProperty("hash").GetString()!);
                ulong estimate = next.GetProperty("estimate").GetUInt64();
                bool isCreation = next.GetProperty("to").GetString() is null;
                ulong limit = estimate == 0 ? BlockGasLimit
                    : limits.TryGetValue(hash, out ulong given) ? given
                    : GasLimits.WithMargin(estimate, isCreation, L1Fork.Amsterdam, BlockGasLimit);
                await script.StandardInput.WriteLineAsync(limit.ToString(CultureInfo.InvariantCulture))
                    .ConfigureAwait(false);
                if (await ReadAsync().ConfigureAwait(false) is { } result)
                {
                    replayed.Add(new Replayed(
                        hash, Bytes.FromHex(next.GetProperty("data").GetString()),
                        next.GetProperty("osakaGas").GetUInt64(),
                        result.GetProperty("gas").GetUInt64(), estimate, limit,
                        result.GetProperty("error").GetString()));
                }
            }

            await script.WaitForExitAsync(cancellationToken).ConfigureAwait(false);
            return script.ExitCode == 0
                ? replayed.DrainToImmutable()
                : throw new InvalidOperationException($"The replay failed: {await errors.ConfigureAwait(false)}");
        }
        finally
        {
            script.Kill();
        }

        async Task<JsonElement?> ReadAsync() =>
            await script.StandardOutput.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } line
                ? JsonElement.Parse(line)
                : null;
    }

    /// <summary>A transaction under both forks.</summary>
    /// <param name="Hash">Its hash on anvil.</param>
    /// <param name="Data">Its calldata.</param>
    /// <param name="OsakaGas">Gas that it used on anvil.</param>
    /// <param name="Gas">Gas that it used under Amsterdam.</param>
    /// <param name="Estimate">The least limit with which it succeeds there, to 1.5 %; zero for none.</param>
    /// <param name="Limit">The limit that it ran with.</param>
    /// <param name="Error">Why it failed; null where it succeeded.</param>
    internal sealed record Replayed(
        Hash256 Hash, Bytes Data, ulong OsakaGas, ulong Gas, ulong Estimate, ulong Limit, string? Error);
}
