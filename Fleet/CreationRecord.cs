using System.Text.Json;
using System.Text.Json.Serialization;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>An accepted request to create a rollup. It is on disk before anything is paid.</summary>
/// <param name="Order">Creations run in this order, also after a restart.</param>
/// <param name="Request">The request, with its chain id.</param>
/// <param name="KeyFundsWei">See <see cref="CreationBudget.KeyFunds"/>.</param>
/// <param name="FeeCapWei">See <see cref="CreationBudget.FeeCap"/>.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
internal sealed record CreationRecord(long Order, CreationRequest Request, string KeyFundsWei, string FeeCapWei)
{
    internal const string FileName = "creation.json";

    /// <summary>Decides the default periods. Null in the record of an earlier release.</summary>
    public ulong? L1ChainId { get; init; }

    /// <summary>What <c>cloud deploy</c> would warn of.</summary>
    public IReadOnlyList<string> Risks { get; init; } = [];

    /// <summary>Reads the record of a folder.</summary>
    /// <exception cref="StorageException">It is missing or damaged.</exception>
    internal static CreationRecord Load(string folder)
    {
        string file = Path.Combine(folder, FileName);
        try
        {
            return JsonSerializer.Deserialize<CreationRecord>(DurableFile.Read(file), CreationRequest.Json)
                is { Request.ChainId: not null, KeyFundsWei: not null, FeeCapWei: not null } record
                ? record
                : throw new JsonException("A value is missing.");
        }
        catch (JsonException exception)
        {
            throw new StorageException(
                StorageFault.CorruptFile,
                file,
                $"The record of the creation is damaged: {exception.Message}",
                "Put the original file back, or move the folder away and keep it: its keys may hold ETH.",
                exception);
        }
    }

    internal void Save(string folder) => DurableFile.Write(
        Path.Combine(folder, FileName), JsonSerializer.SerializeToUtf8Bytes(this, CreationRequest.Json));
}
