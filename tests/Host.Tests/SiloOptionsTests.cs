using Cloud.Silo;
using Cloud.Silo.Hosting;
using Microsoft.Extensions.Configuration;

namespace Cloud.Host.Tests;

public sealed class SiloOptionsTests
{
    [Fact]
    public void The_defaults_of_a_build_are_accepted_once_storage_is_named()
    {
        SiloOptions options = new() { StorageConnection = "Host=127.0.0.1" };
        Assert.True(new SiloOptionsValidator().Validate(null, options).Succeeded);
    }

    [Theory]
    [InlineData(" ", GrainStorageKind.Local)]
    [InlineData("Host=127.0.0.1;Password=AccountName", GrainStorageKind.PostgreSql)]
    [InlineData("postgres://preconf@127.0.0.1/preconf", GrainStorageKind.PostgreSql)]
    [InlineData("https://name.blob.core.windows.net", GrainStorageKind.Azure)]
    [InlineData("DefaultEndpointsProtocol=https;AccountName=name;AccountKey=a2V5", GrainStorageKind.Azure)]
    [InlineData("UseDevelopmentStorage=true", GrainStorageKind.Azure)]
    public void The_connection_decides_the_kind_of_store(string connection, GrainStorageKind kind) =>
        Assert.Equal(kind, new SiloOptions { StorageConnection = connection }.GrainStorage);

    [Theory]
    [InlineData("Local")]
    [InlineData("Memory")]
    public void A_store_of_one_process_is_refused_beside_a_connection(string kind)
    {
        IConfiguration settings = new ConfigurationBuilder()
            .AddInMemoryCollection([new("Silo:GrainStorage", kind), new("Silo:StorageConnection", "Host=127.0.0.1")])
            .Build();
        RollupStartException refusal = Assert.Throws<RollupStartException>(() => HostConfiguration.ReadSilo(settings));
        Assert.Contains($"Silo:GrainStorage is {kind}", refusal.What, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(63, 64, false, "Silo:BlockHistory must be at least 64")]
    [InlineData(-1, 64, false, "Silo:BlockHistory must be at least 64")]
    [InlineData(0, 0, false, "Silo:StateHistory must be at least 64")]
    [InlineData(64, 64, true, "Silo:BlockHistory must be 0 with Silo:Archive")]
    public void A_history_that_is_too_short_or_contradicts_the_archive_is_refused(int blocks, int state, bool archive, string words)
    {
        SiloOptions options = new() { BlockHistory = blocks, StateHistory = state, Archive = archive };
        Assert.StartsWith(words, new SiloOptionsValidator().Validate(null, options).FailureMessage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(nameof(SiloOptions.DataFolder))]
    [InlineData(nameof(SiloOptions.ClusterId))]
    [InlineData(nameof(SiloOptions.ServiceId))]
    [InlineData(nameof(SiloOptions.SiloPort))]
    [InlineData(nameof(SiloOptions.ClientPort))]
    [InlineData(nameof(SiloOptions.GrainStorage))]
    [InlineData(nameof(SiloOptions.Role))]
    [InlineData(nameof(SiloOptions.FeeRecipient))]
    [InlineData(nameof(SiloOptions.ProbeInterval))]
    [InlineData(nameof(SiloOptions.StorageTimeout))]
    public void A_bad_setting_is_refused_by_its_name(string option)
    {
        SiloOptions options = new() { StorageConnection = "Host=127.0.0.1" };
        switch (option)
        {
            case nameof(SiloOptions.DataFolder):
                options.DataFolder = " ";
                break;
            case nameof(SiloOptions.FeeRecipient):
                options.FeeRecipient = "0x0000000000000000000000000000000000000000";
                break;
            case nameof(SiloOptions.ClusterId):
                options.ClusterId = "a/b";
                break;
            case nameof(SiloOptions.ServiceId):
                options.ServiceId = "";
                break;
            case nameof(SiloOptions.SiloPort):
                options.SiloPort = 0;
                break;
            case nameof(SiloOptions.ClientPort):
                options.ClientPort = options.SiloPort = 11111;
                break;
            case nameof(SiloOptions.Role):
                (options.Role, options.GrainStorage) = (SiloRole.Gateway, GrainStorageKind.Memory);
                break;
            case nameof(SiloOptions.ProbeInterval):
                options.ProbeInterval = TimeSpan.Zero;
                break;
            case nameof(SiloOptions.StorageTimeout):
                options.StorageTimeout = TimeSpan.Zero;
                break;
            default:
                options.GrainStorage = (GrainStorageKind)99;
                break;
        }

        string[] failures = [.. new SiloOptionsValidator().Validate(null, options).Failures!];
        Assert.Contains(failures, failure => failure.StartsWith($"Silo:{option} ", StringComparison.Ordinal));
    }
}
