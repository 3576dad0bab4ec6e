using Cloud.L1.JsonRpc;
using Cloud.Traffic;

namespace Cloud.Load.Operators;

/// <summary>The users of one member. They turn to the next member while theirs does not take a transaction.</summary>
/// <param name="members">All members, their own one first.</param>
/// <param name="promises">Is told of each attempt.</param>
internal sealed class MemberClients(Installation[] members, PromiseWatch promises) : ILoadTarget, IDisposable
{
    private const int MaxReplyBytes = 1 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly PersistentTarget[] _targets =
    [
        .. members.Select(static member => new PersistentTarget(
            new HttpJsonRpc(new Uri(member.Url, "rpc"), Timeout, MaxReplyBytes, TimeProvider.System), TimeSpan.Zero)),
    ];

    public async Task<Submission> SubmitAsync(Transaction transaction)
    {
        for (int i = 0; ; i++)
        {
            promises.OnSending(transaction.Hash, members[i]);
            Submission submission = await _targets[i].SubmitAsync(transaction);
            if (submission is Submission.Accepted || i == members.Length - 1)
            {
                return submission;
            }
        }
    }

    public Task<ulong?> NextNonceAsync(Address account) => _targets[0].NextNonceAsync(account);

    public void Dispose() => Array.ForEach(_targets, static target => target.Dispose());
}
