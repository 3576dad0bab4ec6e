using Cloud.L1.Contracts;

namespace Cloud.Legacy;

/// <summary>The contract versions before the newest. docs/older-rollups.md says what each can promise.</summary>
public static class OlderContracts
{
    /// <summary>Makes them known to <see cref="ContractVersions"/>. A second call changes nothing.</summary>
    public static void Register() =>
        ContractVersions.Register([new Version4(), new Version3(), new Version2(), new Version1()]);
}
