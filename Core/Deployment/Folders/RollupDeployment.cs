using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Genesis;
using Cloud.L1.Contracts;
using Cloud.Protocol.Locks;
using Cloud.Silo.Rollups;
using Cloud.Storage;

namespace Cloud.Deployment.Folders;

/// <summary>A rollup that stands on L1, as a process that runs it remembers it in its data folder: <c>rollup.json</c> and <c>genesis.json</c>.</summary>
/// <param name="L1ChainId">L1's chain id.</param>
/// <param name="DeploymentBlock">Height of the L1 block in which the contract was deployed; from there on it is read.</param>
/// <param name="DeploymentHash">Hash of that block: two development chains may share a chain id, and the contract's address.</param>
/// <param name="Verifier">The contract that judges epoch proofs.</param>
/// <param name="Prover">The folder's own prover key, which need not be one of the verifier's.</param>
/// <param name="ProofWindow">Epochs after its own in which an epoch may be proven.</param>
/// <param name="GenesisStateRoot">State root of block 0.</param>
/// <param name="Genesis">The rollup; <see cref="GenesisConfig.Rollup"/> is the contract.</param>
public sealed record RollupDeployment(ulong L1ChainId, ulong DeploymentBlock, Hash256 DeploymentHash, Address Verifier, Address Prover, uint ProofWindow, Hash256 GenesisStateRoot, GenesisConfig Genesis)
{
    private const string File = "rollup.json";

    /// <summary>The contract that pays withdrawals; null for a rollup that has none.</summary>
    public Address? Portal { get; init; }

    /// <summary>See <see cref="RollupPlan.Owner"/>.</summary>
    public Address? Owner { get; init; }

    /// <summary>See <see cref="RollupPlan.FeeRecipient"/>.</summary>
    public Address? FeeRecipient { get; init; }

    /// <summary>Who gets the tips of this folder's slots on L2; null leaves that to the node's settings.</summary>
    /// <remarks>
    /// Tips that pass the vault and the treasury reach an owner that is a contract of L1 too, and follow a change of
    /// the treasury's recipient. No node empties the vault of a rollup with unbacked ETH.
    /// </remarks>
    internal Address? TipsTo => FeeRecipient
        ?? (Owner is null || RollupPlan.IsDevelopmentChain(L1ChainId) || VaultContract.PaidTreasuryOf(Genesis) is null
            ? Owner
            : VaultContract.Address);

    /// <summary>The timelock through which the rollup changes; null for an immutable rollup.</summary>
    public Address? Governor { get; init; }

    /// <summary>Whether the files came from a peer, so that the folder is a follower's or a joined member's.</summary>
    public bool IsAdopted { get; init; }

    /// <summary>How many validators at the end of the genesis file's list belong to other operators.</summary>
    internal int OtherValidators { get; init; }

    /// <summary>The validators of the genesis file whose keys the founder's installation has.</summary>
    internal ImmutableArray<Address> FoundersValidators => [.. Genesis.Validators.SkipLast(OtherValidators)];

    /// <summary>The contract's version when it was stored. Older files show it by their addresses.</summary>
    public ulong Version
    {
        get => field != 0 ? field : ContractVersions
            .Oldest(one => (Governor is null || one.IsGoverned) && (Portal is null || one.HasPortal)).Version;
        init => field = value != 0 && ContractVersions.Of(value).HasRemedies ? value : 0;
    }

    /// <summary>The port of that version.</summary>
    public IRollupContract Contract => ContractVersions.Of(Version);

    /// <summary>Until when L1 takes a locked checkpoint after its window.</summary>
    public LateInclusion Late => Contract.LateInclusionOf(Genesis.Committee.SlotsPerEpoch, ProofWindow);

    private const string GenesisFileName = "genesis.json";

    /// <summary>The files of a deployment in its data folder.</summary>
    public static IReadOnlyList<string> FileNames { get; } = [File, GenesisFileName];

    /// <summary>Reads what a folder holds.</summary>
    /// <param name="folder">The data folder.</param>
    /// <returns>The deployment; null where the folder has none.</returns>
    /// <exception cref="StorageException">A file cannot be read, or is damaged.</exception>
    public static RollupDeployment? Load(string folder)
    {
        string file = Path.Combine(folder, File);
        if (!System.IO.File.Exists(file))
        {
            return null;
        }

        string genesisFile = Path.Combine(folder, GenesisFileName);
        GenesisReading reading = GenesisFile.Parse(DurableFile.Read(genesisFile));
        if (reading is not GenesisReading.Read { Genesis: var genesis })
        {
            throw Damaged(genesisFile, string.Join(" ", ((GenesisReading.Refused)reading).Faults));
        }

        try
        {
            JsonObject json = JsonNode.Parse(DurableFile.Read(file)) as JsonObject
                ?? throw new FormatException("It is no JSON object.");
            return new RollupDeployment(
                Field(json, "l1ChainId", value => value.GetValue<ulong>()),
                Field(json, "deploymentBlock", value => value.GetValue<ulong>()),
                Field(json, "deploymentHash", value => Hash256.Parse(value.GetValue<string>())),
                Field(json, "verifier", value => Address.Parse(value.GetValue<string>())),
                Field(json, "prover", value => Address.Parse(value.GetValue<string>())),
                Field(json, "proofWindow", value => value.GetValue<uint>()),
                Field(json, "genesisStateRoot", value => Hash256.Parse(value.GetValue<string>())),
                genesis)
            {
                Portal = OptionalAddress(json, "portal"),
                Owner = OptionalAddress(json, "owner"),
                FeeRecipient = OptionalAddress(json, "feeRecipient"),
                Governor = OptionalAddress(json, "governor"),
                Version = json["version"] is null ? 0 : Field(json, "version", value => value.GetValue<ulong>()),
                OtherValidators = json["otherValidators"] is null
                    ? 0
                    : Field(json, "otherValidators", value => value.GetValue<int>()),
                IsAdopted = json["adopted"] is not null && Field(json, "adopted", value => value.GetValue<bool>()),
            };
        }
        catch (Exception exception) when (exception is JsonException or FormatException or ArgumentException)
        {
            throw Damaged(file, exception.Message);
        }
    }

    /// <summary>Whether the state of block 0 is that with which the rollup was deployed: with another one a process would build what no other accepts. Takes some hundredths of a second.</summary>
    /// <param name="folder">The data folder that it was read from.</param>
    /// <exception cref="StorageException">It is another one.</exception>
    public void CheckGenesis(string folder)
    {
        if (GenesisWorld.RootOf(Genesis) != GenesisStateRoot)
        {
            throw Damaged(Path.Combine(folder, GenesisFileName), $"its accounts are not those with which {Genesis.Rollup} was deployed.");
        }
    }

    /// <summary>Writes the deployment. It is there as a whole or not at all.</summary>
    /// <param name="folder">The data folder.</param>
    /// <exception cref="StorageException">A file cannot be written.</exception>
    public void Save(string folder)
    {
        DurableFile.Write(Path.Combine(folder, GenesisFileName), System.Text.Encoding.UTF8.GetBytes(GenesisFile.Write(Genesis)));
        SaveWithoutGenesis(folder);
    }

    /// <summary>Writes <c>rollup.json</c> alone. Users compare the checksum of the other file.</summary>
    internal void SaveWithoutGenesis(string folder)
    {
        JsonObject json = new()
        {
            ["l1ChainId"] = L1ChainId,
            ["deploymentBlock"] = DeploymentBlock,
            ["deploymentHash"] = DeploymentHash.ToString(),
            ["rollup"] = Genesis.Rollup.ToString(),
            ["portal"] = Portal?.ToString(),
            ["verifier"] = Verifier.ToString(),
            ["prover"] = Prover.ToString(),
            ["proofWindow"] = ProofWindow,
            ["genesisStateRoot"] = GenesisStateRoot.ToString(),
        };
        if (OtherValidators > 0)
        {
            json["otherValidators"] = OtherValidators;
        }

        (string, Address?)[] optional = [("owner", Owner), ("feeRecipient", FeeRecipient), ("governor", Governor)];
        foreach ((string name, Address? address) in optional)
        {
            if (address is not null)
            {
                json[name] = address.ToString();
            }
        }

        if (Contract.HasRemedies)
        {
            json["version"] = Version;
        }

        if (IsAdopted)
        {
            json["adopted"] = true;
        }

        DurableFile.Write(Path.Combine(folder, File), JsonSerializer.SerializeToUtf8Bytes(json));
    }

    private static Address? OptionalAddress(JsonObject json, string name) =>
        json[name] is null ? null : Field(json, name, value => Address.Parse(value.GetValue<string>()));

    private static T Field<T>(JsonObject json, string name, Func<JsonNode, T> read)
    {
        JsonNode value = json[name] ?? throw new FormatException($"{name} is missing.");
        try
        {
            return read(value);
        }
        catch (Exception exception) when (exception is FormatException or InvalidOperationException)
        {
            throw new FormatException($"{name} has the invalid value {value.ToJsonString()}.", exception);
        }
    }

    private static StorageException Damaged(string file, string why) =>
        new(StorageFault.CorruptFile, file, $"The file does not describe a rollup: {why}", "Put the original file back, or start with another data folder.");
}
