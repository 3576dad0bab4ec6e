using Cloud.Replica.Ingress;
using Cloud.Replica.Node;
using Cloud.Traffic;

namespace Cloud.Load;

/// <summary>The chain of this process, without a gateway between.</summary>
internal sealed class ReplicaTarget(ReplicaNode replica) : ILoadTarget
{
    public async Task<Submission> SubmitAsync(Transaction transaction) => await replica.SubmitAsync(transaction.Raw.Memory) switch
    {
        SubmitOutcome.Accepted => new Submission.Accepted(IsShown: false),
        SubmitOutcome.Refused refused => new Submission.Refused(refused.Reason.Message),
        var refused => new Submission.Refused($"{refused}"),
    };

    public Task<ulong?> NextNonceAsync(Address account) => Task.FromResult<ulong?>(replica.Pool.NextNonce(in account));
}
