using Cloud.L1.Client;

namespace Cloud.Settlement.Proving;

/// <summary>Says when what rarely changes on L1 is read again: after 10 blocks, or 2 minutes of L1's time.</summary>
internal static class SlowPoll
{
    private const ulong Blocks = 10;
    private const ulong Seconds = 120;

    public static bool IsDue(L1Block? readAt, L1Block head) =>
        readAt is null || head.Number < readAt.Number || head.Number >= readAt.Number + Blocks
        || head.Timestamp >= readAt.Timestamp + Seconds;
}
