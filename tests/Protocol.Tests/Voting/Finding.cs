namespace Cloud.Protocol.Tests.Voting;

/// <summary>A broken promise, with the steps that lead to it.</summary>
internal sealed record Finding(Finding.Harm Kind, string Steps)
{
    internal enum Harm
    {
        /// <summary>Two final proposals are not on one chain, or a closed slot grows.</summary>
        Fork,

        /// <summary>A checkpoint is signed off that is not its slot's final one.</summary>
        WrongSignOff,

        /// <summary>An honest member signs two votes or commits of a view, or commits and skips it.</summary>
        Slashable,

        /// <summary>Two honest proposers bring no checkpoint to its sign-off.</summary>
        Halt,
    }

    public override string ToString() => $"{Kind}: {Steps}";
}
