using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Execution.Processing;
using Cloud.Grains.Signing;
using Cloud.Grains.State;
using Cloud.Protocol.Time;
using Cloud.Silo.Repair;
using Cloud.Silo.Rollups;
using Cloud.Silo.States;
using Cloud.Storage.Lmdb;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using SiloBuilderExtensions = Cloud.Silo.Providers.SiloBuilderExtensions;

namespace Cloud.Host.Tests.Repair;

public sealed class SalvagedFoldersTests : IDisposable
{
    private const ulong SignedSlot = 100;

    private static readonly byte[] LedgerKey = GrainRecord.KeyOf(GrainStates.Ledger, GrainId.Create("validator", "a"));
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(50);
    private static readonly ConsensusTiming Timing = new RollupPlan().TimingFrom(Now.AddDays(-1));
    private static readonly LmdbOptions Options = new() { Format = GrainRecord.FileFormat, HasChecksums = true };
    private static readonly string States = GrainRecord.DatabaseOf(SiloBuilderExtensions.StateStorage);

    private readonly string _folder = Directory.CreateTempSubdirectory("salvage-").FullName;

    public SalvagedFoldersTests()
    {
        GenesisConfig genesis = new()
        {
            Chain = new ChainConfig { ChainId = 5, PragueTime = 0 },
            Rollup = default,
            Timing = Timing,
        };
        new RollupDeployment(1, 0, default, default, default, 30, default, genesis).Save(_folder);
        Directory.CreateDirectory(Target);
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        Serializer serializer = services.GetRequiredService<Serializer>();
        LedgerState ledger = new() { Signed = [new LedgerEntry { Slot = SignedSlot }] };
        using (LmdbEnvironment environment = LmdbEnvironment.Open(Grains, Options))
        {
            LmdbDatabase states = environment.OpenDatabase(States);
            environment.Write(write =>
            {
                write.Put(states, "one"u8, "an intact state"u8);
                write.Put(states, "two"u8, "a damaged state"u8);
                write.Put(states, LedgerKey, GrainRecord.Of(serializer, ledger, Guid.NewGuid()));
            });
        }

        string file = Path.Combine(Grains, "data.mdb");
        byte[] bytes = File.ReadAllBytes(file);
        bytes[bytes.AsSpan().IndexOf("a damaged state"u8)] ^= 1;
        File.WriteAllBytes(file, bytes);
    }

    private string Grains => Path.Combine(_folder, "grains");

    private string Target => Path.Combine(_folder, "aside");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Intact_states_are_kept_and_the_keys_sit_out_also_if_a_crash_interrupted_the_copy(bool wasInterrupted)
    {
        if (wasInterrupted)
        {
            Directory.Move(Grains, Path.Combine(Target, "grains"));
            string draft = Directory.CreateDirectory(Path.Combine(Target, "grains.new")).FullName;
            File.WriteAllText(Path.Combine(draft, "data.mdb"), "half a file");
        }

        SalvagedFolders.Replace(_folder, "grains", Target, Now, static _ => { });

        // After a crash before the log was saved, and with a clock that was set back.
        SalvagedFolders.Replace(_folder, "grains", Target, Now.AddHours(-1), static _ => { });

        Assert.Equal(
            ConsensusTimetable.Create(Timing).OrThrow().FirstUnsignedSlotAt(Now), RollupBackup.SignFrom(_folder));
        using LmdbEnvironment copy = LmdbEnvironment.Open(Grains, Options);
        LmdbDatabase states = copy.OpenDatabase(States);
        using LmdbReadTransaction read = copy.BeginRead();
        Assert.True(read.TryGet(states, "one"u8, out ReadOnlySpan<byte> kept));
        Assert.Equal("an intact state"u8, kept);
        Assert.Equal(2, read.Count(states));
    }

    [Fact]
    public void The_keys_sit_out_what_a_readable_record_shows_if_the_clock_was_set_back()
    {
        SalvagedFolders.Replace(_folder, "grains", Target, Timing.Genesis, static _ => { });

        Assert.Equal(SignedSlot + 2, RollupBackup.SignFrom(_folder));
    }

    [Fact]
    public void After_damage_to_the_pages_only_the_committees_states_are_kept_since_any_state_may_be_old()
    {
        // The magic number of the older meta page.
        string file = Path.Combine(Grains, "data.mdb");
        byte[] bytes = File.ReadAllBytes(file);
        int second = Environment.SystemPageSize;
        bytes[16 + (BitConverter.ToUInt64(bytes, 144) > BitConverter.ToUInt64(bytes, second + 144) ? second : 0)] ^= 1;
        File.WriteAllBytes(file, bytes);
        List<string> said = [];

        SalvagedFolders.Replace(_folder, "grains", Target, Now, said.Add);

        Assert.StartsWith("kept 1 grain states, and lost all except", Assert.Single(said), StringComparison.Ordinal);
        using LmdbSalvage copy = new(Grains);
        Assert.Equal(LedgerKey, Assert.Single(copy.ReadCommitted(States)).Key);
    }
}
