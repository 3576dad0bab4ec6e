using Cloud.Ethereum.Inputs;
using Microsoft.Extensions.Options;

namespace Cloud.Silo;

/// <summary>Refuses settings that a silo cannot run with, each by its name and rule.</summary>
public sealed class SiloOptionsValidator : IValidateOptions<SiloOptions>
{
    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, SiloOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        List<string> failures = [];
        Require(failures, !string.IsNullOrWhiteSpace(options.DataFolder), nameof(options.DataFolder), "must name a folder");
        Require(failures, IsName(options.ClusterId), nameof(options.ClusterId), "must have 1 to 63 letters, digits, '-' or '_'");
        Require(failures, IsName(options.ServiceId), nameof(options.ServiceId), "must have 1 to 63 letters, digits, '-' or '_'");
        Require(failures, options.SiloPort is null or (> 0 and <= ushort.MaxValue), nameof(options.SiloPort), "must be from 1 to 65535");
        Require(failures, options.ClientPort is null or (> 0 and <= ushort.MaxValue), nameof(options.ClientPort), "must be from 1 to 65535");
        Require(failures, options.SiloPort is null || options.SiloPort != options.ClientPort, nameof(options.ClientPort), $"must differ from {nameof(options.SiloPort)}");
        Require(
            failures,
            options.AdvertisedAddress is "" || System.Net.IPAddress.TryParse(options.AdvertisedAddress, out _),
            nameof(options.AdvertisedAddress),
            "must be an IP address, or empty for the machine's own");
        Require(
            failures,
            options.ProbeInterval >= TimeSpan.FromMilliseconds(200) && options.ProbeInterval <= TimeSpan.FromMinutes(1),
            nameof(options.ProbeInterval),
            "must be from 00:00:00.2 to 00:01:00");
        Require(
            failures,
            options.StorageTimeout >= TimeSpan.FromSeconds(1) && options.StorageTimeout <= TimeSpan.FromMinutes(1),
            nameof(options.StorageTimeout),
            "must be from 00:00:01 to 00:01:00");
        Require(failures, options.LongestRest >= TimeSpan.Zero && options.LongestRest <= TimeSpan.FromDays(1), nameof(options.LongestRest), "must be from 00:00:00 to 1.00:00:00");
        Require(
            failures, !(options.MaxPostDelay < TimeSpan.Zero), nameof(options.MaxPostDelay), "must not be negative");
        const int Least = Execution.State.WorldStateOptions.MinHistoryBlocks;
        Require(failures, options.BlockHistory is 0 or >= Least, nameof(options.BlockHistory), $"must be at least {Least}, or 0 for all");
        Require(failures, options.StateHistory >= Least, nameof(options.StateHistory), $"must be at least {Least}; Silo:Archive keeps all");
        Require(failures, !options.Archive || options.BlockHistory == 0, nameof(options.BlockHistory), "must be 0 with Silo:Archive");
        Require(failures, options.CheckpointMaxGwei >= 2, nameof(options.CheckpointMaxGwei), "must be at least 2: a tip of 1 gwei has to fit");
        Require(
            failures,
            options.MinTipGwei >= 0.000000001m && options.MinTipGwei <= options.CheckpointMaxGwei / 2m,
            nameof(options.MinTipGwei),
            $"must be from 0.000000001, which is 1 wei, to half of {nameof(options.CheckpointMaxGwei)}");
        Require(
            failures,
            options.MaxTipGwei >= options.MinTipGwei && options.MaxTipGwei <= uint.MaxValue,
            nameof(options.MaxTipGwei),
            $"must be from {nameof(options.MinTipGwei)} to {uint.MaxValue}");
        Require(failures, options.CheckpointMaxBlobGwei >= 1, nameof(options.CheckpointMaxBlobGwei), "must be at least 1");
        Require(
            failures,
            options.PublicationFund is "" || Protocol.Primitives.Address.TryParse(options.PublicationFund, null, out _),
            nameof(options.PublicationFund),
            "must be an address, 0x and 40 hex digits, or empty for none");
        Require(
            failures,
            options.FeeRecipient is ""
                || (Protocol.Primitives.Address.TryParse(options.FeeRecipient, null, out Protocol.Primitives.Address to)
                    && to != default),
            nameof(options.FeeRecipient),
            "must be an address other than zero, 0x and 40 hex digits, or empty for the proposer's key");
        RequireChecksum(failures, options.PublicationFund, nameof(options.PublicationFund));
        RequireChecksum(failures, options.FeeRecipient, nameof(options.FeeRecipient));
        Require(failures, Enum.IsDefined(options.Role), nameof(options.Role), $"must be {string.Join(", ", Enum.GetNames<SiloRole>())}");
        Require(
            failures,
            options.Role == SiloRole.Both || options.IsClustered,
            nameof(options.Role),
            $"{options.Role} is for a cluster, whose {nameof(options.GrainStorage)} is PostgreSql or Azure; leave it out to run all in one process");
        Require(failures, Enum.IsDefined(options.GrainStorage), nameof(options.GrainStorage), $"must be {string.Join(", ", Enum.GetNames<GrainStorageKind>())}");
        Require(
            failures,
            options.GrainStorage is GrainStorageKind.Local or GrainStorageKind.Memory || !string.IsNullOrWhiteSpace(options.StorageConnection),
            nameof(options.StorageConnection),
            $"is required where {nameof(options.GrainStorage)} is {options.GrainStorage}");
        if (options is { GrainStorage: GrainStorageKind.PostgreSql, StorageConnection.Length: > 0 }
            && DatabaseConnection.FindFault(options.StorageConnection) is { } fault)
        {
            failures.Add($"{SiloOptions.Section}:{nameof(options.StorageConnection)} cannot be read: {fault}.");
        }

        return failures.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(failures);
    }

    private static void RequireChecksum(List<string> failures, string address, string option) =>
        Require(failures, !TypedAddress.HasWrongChecksum(address), option, $"is {TypedAddress.WrongChecksum}");

    private static void Require(List<string> failures, bool holds, string option, string rule)
    {
        if (!holds)
        {
            failures.Add($"{SiloOptions.Section}:{option} {rule}.");
        }
    }

    private static bool IsName(string? value) =>
        value is { Length: > 0 and <= 63 } && value.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
}
