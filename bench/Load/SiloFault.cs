namespace Cloud.Load;

/// <summary>What happens to a silo under load.</summary>
internal enum SiloFault
{
    /// <summary>It is killed with -9, and started again.</summary>
    Kill,

    /// <summary>It stands still for longer than the others wait, and goes on.</summary>
    Freeze,

    /// <summary>It is told to end, and started again when it has.</summary>
    Restart,
}
