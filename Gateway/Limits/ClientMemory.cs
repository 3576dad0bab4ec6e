using Cloud.Duties.Memory;

namespace Cloud.Gateway.Limits;

/// <summary>Gives each client its share of the memory budget.</summary>
/// <param name="budget">The gateway's budget.</param>
internal sealed class ClientMemory(MemoryBudget budget)
{
    // A filter's or a subscription's own objects, without its addresses, topics and hashes.
    private const int FilterBytes = 1024;

    /// <summary>Why a request, an answer or a push is refused. It fits into a WebSocket's close frame.</summary>
    public static string NoRoom(MemoryLease full) =>
        $"memory limit: this client's requests and unread answers have used up its share of {full.Limit} bytes";

    /// <summary>For one request, answer or queue of pushes.</summary>
    public MemoryLease Lease(in ClientId client) => new(budget[MemoryPart.Answers], client.Partition);

    /// <summary>Counts a filter or a subscription until the result is disposed.</summary>
    /// <param name="client">Its owner.</param>
    /// <param name="itemBytes">The memory of its addresses, topics and hashes.</param>
    /// <param name="refusal">Names the limit, if the result is null.</param>
    public MemoryShare? TryKeepFilter(in ClientId client, long itemBytes, out string refusal)
    {
        MemoryShare share = budget[MemoryPart.Filters].OpenFor(client.Partition);
        if (share.TryResize(FilterBytes + itemBytes))
        {
            refusal = "";
            return share;
        }

        refusal = "memory limit: this client's filters and subscriptions have used up its share; this one needs "
            + $"{FilterBytes + itemBytes} bytes, and {share.Limit} are left";
        share.Dispose();
        return null;
    }
}
