namespace Cloud.Duties;

/// <summary>Whoever starts duties and can end before the runner does.</summary>
internal interface IDutyOwner
{
    /// <summary>Whether it has ended. An exception is then how its duties stop, and no failure.</summary>
    bool IsEnded { get; }
}
