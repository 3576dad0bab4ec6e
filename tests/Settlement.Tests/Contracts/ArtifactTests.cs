using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cloud.Harness;

namespace Cloud.Settlement.Tests.Contracts;

public sealed partial class ArtifactTests
{
    private static readonly string Folder = Path.Combine(Checkout.Root, "contracts");

    public static TheoryData<string> Contracts { get; } =
    [
        .. Directory.GetFiles(Path.Combine(Folder, "artifacts"), "*.json").Select(Path.GetFileNameWithoutExtension).OfType<string>(),
    ];

    [Theory]
    [MemberData(nameof(Contracts))]
    public void An_artifact_names_the_digest_of_its_source_and_of_all_that_it_imports(string contract)
    {
        using JsonDocument artifact = JsonDocument.Parse(File.ReadAllText(Path.Combine(Folder, "artifacts", $"{contract}.json")));
        Dictionary<string, string> recorded = artifact.RootElement.GetProperty("sources").EnumerateObject().ToDictionary(source => source.Name, source => source.Value.GetString()!);
        Assert.Contains($"{contract}.sol", recorded);

        // The lockfile pins the libraries, whose names begin with @.
        Assert.All(recorded.Where(source => !source.Key.StartsWith('@')), source =>
        {
            string file = Path.Combine(Folder, "src", source.Key);
            Assert.Equal(Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(file))), source.Value);
            Assert.All(Import().Matches(File.ReadAllText(file)), import => Assert.Contains(import.Groups[1].Value, recorded));
        });
    }

    [Fact]
    public void Every_function_has_its_own_name_and_no_other_than_these_write()
    {
        using JsonDocument artifact = JsonDocument.Parse(File.ReadAllText(Path.Combine(Folder, "artifacts", "Rollup.json")));
        string[] writing =
        [
            .. artifact.RootElement.GetProperty("abi").EnumerateArray()
                .Where(entry => entry.GetProperty("type").GetString() == "function" && entry.GetProperty("stateMutability").GetString() is "nonpayable" or "payable")
                .Select(entry => entry.GetProperty("name").GetString()!)
                .Order(StringComparer.Ordinal),
        ];
        Assert.Equal(
            [
                "callForCheckpoint", "close", "confirmProof", "deposit", "depositFrom", "depositTransaction", "drop",
                "eject", "growRing", "initialize", "invalidate", "judgeProof", "liftVeto", "liftVetoAt",
                "limitSeats", "mend", "multicall", "pause", "postBlobs", "propose", "proposeBatch",
                "proposeWith", "prune", "publishGenesis", "register", "releasePayouts", "removeAbsent", "requestExit",
                "revokeProofs", "rollBack", "rollCall", "setAdmitted", "setCouncil", "setFork", "setGuardian",
                "setSeats", "setStandby", "setTerm", "setUpEpoch", "setVerifier", "slash", "slashEquivocation",
                "slashWithholding", "submitProof", "unpause", "upgradeCore", "upgradePortal", "veto", "vetoAt",
                "warmRing", "withdrawStake",
            ],
            writing);
    }

    [Theory]
    [MemberData(nameof(Contracts))]
    public void Every_error_of_a_contract_is_expected_by_a_test(string contract)
    {
        using JsonDocument artifact = JsonDocument.Parse(File.ReadAllText(Path.Combine(Folder, "artifacts", $"{contract}.json")));
        string tests = string.Concat(
            Directory.GetFiles(Path.Combine(Checkout.Root, "tests", "Settlement.Tests", "Contracts"), "*.cs").Where(file => !file.EndsWith("ArtifactTests.cs", StringComparison.Ordinal)).Select(File.ReadAllText));
        string ours = string.Concat(Directory.GetFiles(Path.Combine(Folder, "src"), "*.sol").Select(File.ReadAllText));
        string[] missing =
        [
            .. artifact.RootElement.GetProperty("abi").EnumerateArray()
                .Where(entry => entry.GetProperty("type").GetString() == "error")
                .Select(entry => entry.GetProperty("name").GetString()!)
                .Where(error => ours.Contains($"error {error}(", StringComparison.Ordinal))
                .Where(error => !tests.Contains($"\"{error}", StringComparison.Ordinal)),
        ];
        Assert.Empty(missing);
    }

    [GeneratedRegex("""^import .*"\./(.+)";$""", RegexOptions.Multiline)]
    private static partial Regex Import();
}
