using System.Collections.Immutable;
using System.Text.Json;

namespace Cloud.Client;

/// <summary>A transaction's status, as the gateway says it.</summary>
/// <param name="Hash">The transaction.</param>
/// <param name="Status">The highest status that holds now.</param>
/// <param name="BlockNumber">Null until its block is sealed.</param>
/// <param name="Succeeded">Null until it has run.</param>
/// <param name="IsUnderVeto">Whether a prover's veto or dispute stands, which can take the status back.</param>
/// <param name="Dropped">The reason for a drop; null for none.</param>
/// <param name="Broken">Every promise that was ever broken, oldest first.</param>
public sealed record TransactionProgress(
    string Hash, PreconfStatus Status, ulong? BlockNumber, bool? Succeeded, bool IsUnderVeto, string? Dropped,
    ImmutableArray<BrokenPromise> Broken)
{
    /// <summary>Whether a promise is broken now.</summary>
    public bool IsBroken => Broken.Any(static promise => !promise.HasRecovered);

    internal static TransactionProgress Read(string hash, JsonElement document)
    {
        PreconfStatus status = StatusOf(document.Text("state"));
        if (status is PreconfStatus.Proposed or PreconfStatus.Attested && document.Find("committed") is not null)
        {
            status = PreconfStatus.Committed;
        }

        return new(
            hash,
            status,
            document.Find("position")?.Find("block")?.GetProperty("number").GetUInt64(),
            document.Find("receipt") is { } receipt ? receipt.Text("status") == "success" : null,
            document.Find("isUnderVeto")?.GetBoolean() ?? false,
            document.Find("dropped")?.Text("reason"),
            [
                .. from promise in document.GetProperty("broken").EnumerateArray()
                let lost = StatusOf(promise.Text("lost"))
                let reason = promise.GetProperty("reason")
                select new BrokenPromise(lost, reason.Text("code"), reason.Text("message"), status >= lost),
            ]);
    }

    /// <summary>The same once the gateway no longer knows it. A node that has lost its disk reports nothing.</summary>
    internal TransactionProgress Forgotten()
    {
        BrokenPromise lost = new(
            Status, "data-lost", "The gateway no longer knows the transaction. Send it again.", HasRecovered: false);
        ImmutableArray<BrokenPromise> broken = [.. Broken.Select(static one => one with { HasRecovered = false })];
        broken = Status > PreconfStatus.Pending ? broken.Add(lost) : broken;
        return new(Hash, PreconfStatus.Dropped, null, null, IsUnderVeto, Dropped ?? lost.Code, broken);
    }

    internal static string NameOf(PreconfStatus status) => $"{status}".ToLowerInvariant();

    /// <summary>By its name alone: the framework would also take a number, or a list of names.</summary>
    internal static PreconfStatus StatusOf(string name) =>
        Array.FindAll(Enum.GetValues<PreconfStatus>(), status => NameOf(status) == name) is [var known]
            ? known
            : throw new FormatException($"The status \"{name}\" is unknown.");
}

/// <summary>A status that a transaction had, and lost.</summary>
/// <param name="Lost">The status.</param>
/// <param name="Code">The reason, such as <c>l1-reorged</c>.</param>
/// <param name="Message">The reason in words.</param>
/// <param name="HasRecovered">Whether the transaction has that status again.</param>
public sealed record BrokenPromise(PreconfStatus Lost, string Code, string Message, bool HasRecovered);
