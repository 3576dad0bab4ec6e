namespace Cloud.Protocol.Committees;

/// <summary>How many of a committee must sign.</summary>
public static class Quorum
{
    /// <summary>The smallest number of signers that is a quorum: floor(2n/3) + 1.</summary>
    /// <param name="committeeSize">n, at least 1.</param>
    /// <returns>Any two quorums share more than floor((n-1)/3) members, which is how many may be faulty.</returns>
    public static int Of(int committeeSize)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(committeeSize, 1);
        return (int)((2L * committeeSize / 3) + 1);
    }
}
