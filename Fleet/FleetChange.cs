namespace Cloud.Fleet;

/// <summary>What came of adding or removing a rollup.</summary>
internal abstract record FleetChange
{
    private FleetChange()
    {
    }

    /// <summary>It is done.</summary>
    /// <param name="Name">The rollup's name.</param>
    public sealed record Done(string Name) : FleetChange;

    /// <summary>The rollup was taken out. Its folder is kept beside the others, where nothing starts it.</summary>
    /// <param name="Backup">Its keys, deployment and tenants' data, with which another process can go on.</param>
    public sealed record Removed(byte[] Backup) : FleetChange;

    /// <summary>A dry run has passed every check, and nothing was changed.</summary>
    /// <param name="Record">What would be stored.</param>
    /// <param name="Budget">How the budget would be divided.</param>
    public sealed record Quoted(CreationRecord Record, CreationBudget Budget) : FleetChange;

    /// <summary>There is no such rollup.</summary>
    /// <param name="Name">The name.</param>
    public sealed record Unknown(string Name) : FleetChange;

    /// <summary>A field of the request is wrong, and nothing was changed.</summary>
    /// <param name="Field">The field.</param>
    /// <param name="Why">The cause and the remedy.</param>
    public sealed record Invalid(string Field, string Why) : FleetChange;

    /// <summary>L1 or the disk failed, and nothing was changed. The same request may succeed later.</summary>
    /// <param name="Why">The cause.</param>
    public sealed record Unavailable(string Why) : FleetChange;

    /// <summary>Nothing was changed.</summary>
    /// <param name="What">What is wrong, a sentence.</param>
    /// <param name="Remedy">What to do, a sentence.</param>
    public sealed record Refused(string What, string Remedy) : FleetChange
    {
        /// <summary>Whether the chain moved between the drain and the stop, so that another drain may succeed.</summary>
        public bool WasOvertaken { get; init; }
    }
}
