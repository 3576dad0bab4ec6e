using System.Text.Json.Nodes;

namespace Cloud.Load.Chaos;

/// <summary>Finds a node that accepts transactions, attests nothing, and calls itself healthy.</summary>
internal sealed class StallWatch(Run run, Users users)
{
    /// <summary>A node raises <c>chain-stalled</c> after three slots. The rest is for the polls.</summary>
    private const int StalledSlots = 5;

    /// <summary>Polls a node until it is cancelled.</summary>
    internal async Task WatchAsync(Machine node, CancellationToken token)
    {
        (ulong? tip, DateTimeOffset changed, DateTimeOffset? wanted) = (null, default, null);
        for (; ; await Task.Delay(Run.Slot / 2, token))
        {
            try
            {
                ulong now = await node.Node.ReadTipAsync("attested", token);
                if (now != tip)
                {
                    (tip, changed, wanted) = (now, DateTimeOffset.UtcNow, null);
                }

                wanted ??= users.LastAccepted.GetValueOrDefault(node) > changed ? DateTimeOffset.UtcNow : null;
                if (DateTimeOffset.UtcNow - wanted > Run.Slot * StalledSlots
                    && await node.Node.GetAsync("health", token) is JsonObject health && $"{health["status"]}" == "ok"
                    && await node.Node.ReadTipAsync("attested", token) == tip)
                {
                    run.Fail(Check.Health, $"{node} is healthy, and stands at block {tip} for {StalledSlots} slots");
                }
            }
            catch (Exception exception) when (Run.IsSilence(exception))
            {
                // Its monitor sees that, too.
                tip = null;
            }
        }
    }
}
