using System.Text.Json;
using Cloud.Cli.Funds;
using static System.FormattableString;

namespace Cloud.Cli.Diagnosis;

/// <summary>Judges whether enough provers run for the next proof. Alarms say so only once a proof is late.</summary>
internal static class ProverFindings
{
    // Provers report in each slot.
    private const int SilentSlots = 3;

    private static readonly TimeSpan LeastSilence = TimeSpan.FromMinutes(1);

    /// <summary>One finding for each group of provers.</summary>
    /// <param name="proving">The answer of <c>/api/v1/proving</c>.</param>
    /// <param name="now">The gateway's time.</param>
    /// <param name="slot">The rollup's slot.</param>
    public static IEnumerable<Finding> Of(JsonElement proving, DateTimeOffset now, TimeSpan slot)
    {
        JsonElement[] roster = [.. proving.GetProperty("roster").EnumerateArray()];
        string? own = proving.Text("ownKey");

        // A process without keys cannot see whether a silo of its cluster is the only prover.
        if (own is null && roster.Length == 1)
        {
            yield break;
        }

        int second = proving.GetProperty("secondThreshold").GetInt32();
        int first = proving.GetProperty("threshold").GetInt32() - second;
        ulong proven = NumberOf(proving.Field("newestProof").Field("to"));
        DateTimeOffset since = now - (slot * SilentSlots > LeastSilence ? slot * SilentSlots : LeastSilence);
        foreach (IGrouping<bool, JsonElement> group in roster.GroupBy(IsSecond))
        {
            (string program, int needed) = group.Key ? ("preconf-prover", second) : ("cloud prove", first);
            string[] silent = [.. group.Where(one => !IsHeard(one)).Select(static one => one.Text("address")!)];
            int running = group.Count() - silent.Length;
            string said = Invariant($"{running} of {group.Count()} run, and a proof needs {needed}");
            string name = group.Key ? "second-provers" : "provers";
            yield return silent.Length == 0 ? new(name, said, null)
                : running >= needed ? new(
                    name,
                    $"{said}; withdrawals wait for the whole challenge period without {string.Join(", ", silent)}",
                    null) { IsWarning = true }
                : new(
                    name,
                    $"{said}; nothing is heard of {string.Join(", ", silent)}",
                    $"start {program} for these keys, with --gateway and this gateway's URL, and read its output");
        }

        // A prover without --gateway shows only on L1. One that has stopped reporting has stopped.
        bool IsHeard(JsonElement prover) => prover.Text("address") == own || prover.Field("report") switch
        {
            { ValueKind: JsonValueKind.Object } report => report.GetProperty("at").GetDateTimeOffset() >= since,
            _ => proven > 0 && NumberOf(prover.Field("endorsed")) >= proven,
        };
    }

    /// <summary>For a rehearsal: an offline standby shows only in this way that its keys and programs work.</summary>
    /// <param name="proving">The answer of <c>/api/v1/proving</c>.</param>
    public static Finding OfStandby(JsonElement proving) =>
        proving.GetProperty("silentStandby").EnumerateArray().ToArray() is [_, ..] silent
            ? new(
                "standby",
                $"nothing shows that the keys {string.Join(", ", silent)} work; have their holders run ./start.sh for "
                    + "some minutes, until silentStandby of /api/v1/proving is empty",
                null) { IsWarning = true }
            : new("standby", "each of its keys has sent a signed report", null);

    private static bool IsSecond(JsonElement prover) => prover.Text("implementation") == "second";

    private static ulong NumberOf(JsonElement value) => value.ValueKind == JsonValueKind.Number ? value.GetUInt64() : 0;
}
