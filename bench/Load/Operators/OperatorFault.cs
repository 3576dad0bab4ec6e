namespace Cloud.Load.Operators;

/// <summary>What can happen to an installation, in the order in which the drill lets it happen.</summary>
internal enum OperatorFault
{
    Kill,
    Cut,
    WrongRoot,
    Withhold,

    /// <summary>It comes last, because a slashed validator leaves the committees that L1 draws afterwards.</summary>
    SignTwice,
}
