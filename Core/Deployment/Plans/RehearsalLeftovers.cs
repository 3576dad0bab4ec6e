using System.Collections.Frozen;
using Cloud.L1.Client;
using Cloud.Silo.Rollups;

namespace Cloud.Deployment.Plans;

/// <summary>What serves in a rehearsal on a local L1 with a public chain id, and loses money on a real one.</summary>
internal static class RehearsalLeftovers
{
    /// <summary>Ethereum and its test networks are far longer, and no rehearsal is.</summary>
    private const ulong LeastRealBlocks = 1_000_000;

    /// <summary>The start of 2026. A node of an <see cref="L1Network"/> with fewer blocks has none as new.</summary>
    private const ulong AllWereLong = 1_767_225_600;

    /// <summary>The first accounts of anvil and Hardhat, whose keys everybody knows.</summary>
    internal static FrozenSet<Address> KnownAccounts { get; } = new[]
    {
        "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266", "0x70997970C51812dc3A010C7d01b50e0d17dc79C8",
        "0x3C44CdDdB6a900fa2b585dd299e03d12FA4293BC", "0x90F79bf6EB2c4f870365E785982E1f101E93b906",
        "0x15d34AAf54267DB7D7c367839AAf71A00a2C6A65", "0x9965507D1a55bcC2695C58ba16FB37d819B0A4dc",
        "0x976EA74026E726554dB657fA54763abd0C3a0aa9", "0x14dC79964da2C08b23698B3D3cc7Ca32193d9955",
        "0x23618e81E3f5cdF7f54C3d65f7FBc0aBf5B21E8f", "0xa0Ee7A142d267C1f36714E4a8F75612F20a79720",
    }.Select(static text => Address.Parse(text)).ToFrozenSet();

    /// <exception cref="IOException">L1 does not answer, or has no newest block.</exception>
    internal static async Task<bool> IsRealAsync(IL1Client l1, CancellationToken token)
    {
        L1Block head = await l1.GetHeadAsync(token).ConfigureAwait(false);
        return head.Number >= LeastRealBlocks || (head.Timestamp < AllWereLong
            && Enum.IsDefined((L1Network)await l1.GetChainIdAsync(token).ConfigureAwait(false)));
    }

    /// <summary>The gate's points for a real L1.</summary>
    internal static IEnumerable<OpenPoint> Check(RollupPlan plan, Deployer deployer)
    {
        RollupSafeguards guards = plan.Safeguards;
        Address[] known =
        [
            .. new[] { plan.Owner, plan.FeeRecipient, guards.Guardian, guards.Council }.OfType<Address>()
                .Concat([.. guards.ProversWith(default).Provers, .. guards.Standby.Provers, .. deployer.Keys.Others])
                .Where(KnownAccounts.Contains).Distinct(),
        ];
        if (known.Length > 0)
        {
            yield return new(
                "known-keys",
                $"Everybody knows the key of {string.Join(", ", known)}, which is an account of anvil and Hardhat.",
                "Send it no ETH. Give the payer and each role an account of your own.");
        }

        // The folder need not exist yet.
        string? folder = deployer.Archive is [_, ..] archive && !archive.Contains("://", StringComparison.Ordinal)
            ? Path.GetFullPath(archive)
            : null;
        while (folder is not null && !Directory.Exists(folder))
        {
            folder = Path.GetDirectoryName(folder);
        }

        if (Directory.Exists(folder) && new DriveInfo(folder).DriveType == DriveType.Ram)
        {
            yield return new(
                "archive",
                "The archive is in memory, so a restart of the machine would lose it.",
                "Give --blobs storage that outlives the machine.");
        }
    }
}
