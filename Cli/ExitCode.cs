namespace Cloud.Cli;

/// <summary>How a command ends.</summary>
internal static class ExitCode
{
    /// <summary>What was asked is right, or was done.</summary>
    public const int Right = 0;

    /// <summary>What was asked is not right.</summary>
    public const int Wrong = 1;

    /// <summary>It could not be found out: a bad argument, a missing file, an unreachable gateway.</summary>
    public const int Unusable = 2;

    /// <summary>A proof is valid, and its transaction has reverted.</summary>
    public const int Reverted = 3;

    /// <summary>A payment is under way, and is not shown as made. Starting it again would pay twice.</summary>
    public const int Unfinished = 4;
}
