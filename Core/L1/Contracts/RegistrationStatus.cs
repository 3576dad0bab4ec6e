namespace Cloud.L1.Contracts;

/// <summary>How far a validator's registration is, by the contract's numbers.</summary>
public enum RegistrationStatus
{
    /// <summary>Not registered, or its stake is withdrawn.</summary>
    None = 0,

    /// <summary>Registered; it joins the set with the first committee that is drawn in a later epoch.</summary>
    Queued = 1,

    /// <summary>In the set: committees are drawn from it.</summary>
    Active = 2,

    /// <summary>It asked to leave, or was slashed. It keeps its seats for epochs after it has left the set.</summary>
    Exiting = 3,
}
