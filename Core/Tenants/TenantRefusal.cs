namespace Cloud.Tenants;

/// <summary>Why a command changed nothing.</summary>
internal enum TenantRefusal
{
    /// <summary>Another key or webhook has the name.</summary>
    NameTaken,

    /// <summary>The rollup has as many as it may have.</summary>
    TooMany,

    /// <summary>The API key has as many as it may have.</summary>
    TooManyOfOwner,

    /// <summary>The API key that asks was deleted a moment ago.</summary>
    Revoked,

    /// <summary>Another request has changed it a moment ago.</summary>
    Outdated,

    /// <summary>The API key's budget for gas does not cover it.</summary>
    OverBudget,
}
