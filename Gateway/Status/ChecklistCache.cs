using Cloud.Deployment.Checklists;
using Cloud.Protocol.Primitives;

namespace Cloud.Gateway.Status;

/// <summary>Reads the checklist when it is asked for. Anybody may ask, so requests share one reading.</summary>
internal sealed class ChecklistCache(
    Checklist checklist, Address rollup, Func<IReadOnlyCollection<Address>> validators, TimeProvider time)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private Task<object>? _reading;
    private long _begunAt;

    public Task<object> AnswerAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_reading is null || (_reading.IsCompleted && time.GetElapsedTime(_begunAt) > Lifetime))
            {
                (_reading, _begunAt) = (ReadAsync(), time.GetTimestamp());
            }

            return _reading.WaitAsync(cancellationToken);
        }
    }

    private async Task<object> ReadAsync()
    {
        try
        {
            return await checklist.OfAsync(rollup, validators(), CancellationToken.None) is { } items
                ? new Document(items)
                : Problems.NotFound("Contract versions 1 and 2 have none of the checklist's safeguards.");
        }
        catch (IOException failure)
        {
            return Problems.NotReady($"L1 does not answer: {failure.Message}");
        }
    }

    internal sealed record Document(IReadOnlyList<ChecklistItem> Items);
}
