using System.Text.Json.Nodes;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Provisioning;

namespace Cloud.Settlement.Tests.Deployment;

public sealed class DeploymentRecordTests : IDisposable
{
    private static readonly Address Bridge = Address.Parse("0x4200000000000000000000000000000000000010");

    private readonly string _folder = Directory.CreateTempSubdirectory("record-").FullName;

    [Fact]
    public void A_deployment_that_an_earlier_release_began_goes_on_with_the_block_0_of_that_release()
    {
        new DeploymentRecord(1, default).Save(_folder);
        Assert.True(HasCodeAtBridge());

        string file = Path.Combine(_folder, DeploymentRecord.FileName);
        JsonObject earlier = JsonNode.Parse(File.ReadAllText(file))!.AsObject();
        Assert.True(earlier.Remove("fillsReserved") && earlier.Remove("hasAccount7702"));
        File.WriteAllText(file, earlier.ToJsonString());
        Assert.True(HasCodeAtBridge(), "No contract can hold the hash of block 0 before its time is fixed.");

        earlier["genesis"] = 1_800_000_000;
        File.WriteAllText(file, earlier.ToJsonString());
        Assert.False(HasCodeAtBridge());

        DeploymentRecord.Load(_folder)!.Save(_folder);
        Assert.False(HasCodeAtBridge());

        // The 7702 account has come later still, so block 0 has both or neither here.
        bool HasCodeAtBridge()
        {
            Address[] all =
            [
                .. RollupProvisioner
                    .GenesisOf(new(), default, default, DateTimeOffset.UnixEpoch.AddDays(365), Record())
                    .Accounts.Select(static account => account.Address),
            ];
            Assert.Equal(all.Contains(Bridge), all.Contains(Address.Parse(Predeploys.Account7702)));
            return all.Contains(Bridge);
        }

        DeploymentRecord? Record() => DeploymentRecord.Load(_folder);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
