using System.Text.Json;
using System.Text.Json.Serialization;
using Cloud.Storage;

namespace Cloud.Cli.Sites;

/// <summary>What a prover's folder says about itself, so that it works on another machine without the plan.</summary>
/// <param name="RollupName">For the names of services.</param>
/// <param name="Rollup">The rollup's contract.</param>
/// <param name="Role">A <see cref="ProverRole.Name"/>.</param>
/// <param name="Address">The prover's key.</param>
/// <param name="Gateway">Where it reports; null if the rollup has no public address.</param>
internal sealed record Party(string RollupName, string Rollup, string Role, string Address, string? Gateway)
{
    public const string FileName = "party.json";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    [JsonIgnore]
    public string Folder { get; init; } = "";

    [JsonIgnore]
    public ProverRole Group => ProverRole.All.Single(role => role.Name == Role);

    /// <summary>False once the key has gone to its party, or if the party has made its own.</summary>
    [JsonIgnore]
    public bool HasKey => File.Exists(Path.Combine(Folder, Site.KeyName));

    /// <summary>Null for a folder of no party.</summary>
    /// <exception cref="SettingException">Its file is damaged.</exception>
    public static Party? Load(string folder)
    {
        string file = Path.Combine(folder, FileName);
        try
        {
            return !File.Exists(file) ? null
                : JsonSerializer.Deserialize<Party>(DurableFile.Read(file), Json) is { } party
                    && Array.Exists(ProverRole.All, role => role.Name == party.Role)
                    ? party with { Folder = folder }
                    : throw new JsonException("It names no role of a prover.");
        }
        catch (JsonException damage)
        {
            throw new SettingException(
                $"{file} is damaged: {damage.Message}", "delete it, and have cloud services write it again");
        }
    }

    public void Save() => Site.Write(Path.Combine(Folder, FileName), JsonSerializer.Serialize(this, Json) + "\n");
}
