namespace Cloud.Cli.Sites;

/// <summary>One of the four groups of provers.</summary>
/// <param name="Name">How the folders of its parties begin.</param>
/// <param name="Field">Its list in a plan.</param>
/// <param name="Threshold">The field with how many of them a proof needs.</param>
/// <param name="IsSecond">Whether they run <c>preconf-prover</c>.</param>
/// <param name="IsStandby">Whether they prove only once proofs have stopped.</param>
internal sealed record ProverRole(string Name, string Field, string Threshold, bool IsSecond, bool IsStandby)
{
    public static ProverRole[] All { get; } =
    [
        new("prover", "provers", "threshold", IsSecond: false, IsStandby: false),
        new("second-prover", "secondProvers", "secondThreshold", IsSecond: true, IsStandby: false),
        new("standby-prover", "standbyProvers", "standbyThreshold", IsSecond: false, IsStandby: true),
        new("standby-second-prover", "standbySecondProvers", "standbySecondThreshold", IsSecond: true, IsStandby: true),
    ];

    /// <summary>How many keys a new plan has. One is enough for a proof, and the standby follows the last.</summary>
    public int DefaultCount => IsStandby ? 1 : 2;
}
