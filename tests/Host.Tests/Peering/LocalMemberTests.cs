using System.Net;
using System.Net.Sockets;
using Cloud.Silo.Rollups;
using Cloud.Testing.L1;

namespace Cloud.Host.Tests.Peering;

/// <summary>What somebody needs who tries a member beside the program's own L1.</summary>
public sealed class LocalMemberTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("local-member-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void With_a_short_proof_window_a_stake_unlocks_within_minutes()
    {
        RunCommand command = new();
        RollupPlan plan = command.Read(command.Parse("--proof-window 4")).Plan;
        Assert.Empty(plan.Check());
        Assert.Equal(384UL, plan.ParametersFrom(DateTimeOffset.UnixEpoch.AddDays(365), default).ExitDelay);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "EndToEnd")]
    public async Task The_local_L1_keeps_its_port_unless_that_is_taken(bool isRealistic)
    {
        int port = await StartAsync(isNew: true);
        Assert.Equal(port, await StartAsync(isNew: false));
        using TcpListener other = new(IPAddress.Loopback, port);
        other.Start();
        Assert.NotEqual(port, await StartAsync(isNew: false));

        async Task<int> StartAsync(bool isNew)
        {
            await using DevNetL1 l1 = new() { KeepsPort = true, Habits = isRealistic ? new L1Habits() : null };
            await l1.OpenAsync(_folder, isNew, TestContext.Current.CancellationToken);
            return l1.Address.Port;
        }
    }
}
