using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Cloud.Gateway.Status;

namespace Cloud.Gateway.Webhooks;

/// <summary>What makes events of two gateways the same event. Their ids, times and counters differ.</summary>
/// <param name="Subject">What the event is about, such as one chunk.</param>
/// <param name="Hash">Of the subject and its state; 0 for an event about the gateway itself, such as health.</param>
/// <param name="Supersedes">Whether it makes the earlier events of its subject obsolete.</param>
internal readonly record struct EventIdentity(string Subject, long Hash, bool Supersedes)
{
    private static readonly Dictionary<string, (string Subject, string State, bool Supersedes)> Fields = new()
    {
        [EventNames.Transaction] =
            ("hash", "state dropped broken.code rung.detail.slot rung.detail.chunk rung.detail.flashblock", true),
        [EventNames.Flashblock] = ("", "slot chunk index hash", true),
        [EventNames.FlashblockWithdrawn] = ("slot chunk", "flashblocks", false),
        [EventNames.Chunk] = ("slot index", "state", true),
        [EventNames.Slot] = ("slot", "phase result checkpoint reorged", true),
        [EventNames.Tip] = ("tip", "from to", true),
        [EventNames.Commit] = ("", "from to", true),
        [EventNames.Checkpoint] = ("slot", "hash state l1Transaction depth", true),
        [EventNames.Reorg] = ("slot", "kind lost chunks", false),
        [EventNames.Broken] = ("transaction", "lost now reason.code", false),
        [EventNames.Evidence] = ("offender", "offence slot chunk flashblock", false),
    };

    /// <summary>Derives it from an event's document.</summary>
    public static EventIdentity Of(LoggedEvent logged)
    {
        if (!Fields.TryGetValue(logged.Name, out (string Subject, string State, bool Supersedes) fields))
        {
            return new EventIdentity(logged.Name, 0, false);
        }

        using JsonDocument document = JsonDocument.Parse(logged.Data);
        string subject = $"{logged.Name} {Values(document.RootElement, fields.Subject)}";
        string state = Values(document.RootElement, fields.State);
        byte[] digest = SHA256.HashData(Encoding.UTF8.GetBytes($"{subject} {state}"));
        return new EventIdentity(subject, BinaryPrimitives.ReadInt64LittleEndian(digest) | 1, fields.Supersedes);
    }

    private static string Values(JsonElement root, string paths) =>
        string.Join(' ', paths.Split(' ').Select(path => path.Split('.').Aggregate(root, Child).ToString()));

    private static JsonElement Child(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out JsonElement one) ? one : default;
}
