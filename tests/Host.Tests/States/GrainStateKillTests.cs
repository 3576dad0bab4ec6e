using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using Cloud.Grains.Faults;
using Cloud.Silo.States;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;

namespace Cloud.Host.Tests.States;

/// <summary>A process is killed while sixteen grains write their states; a version that was reported as written must be there afterwards. GRAIN_STATE_KILLS sets how often (default 4).</summary>
[Trait("Category", "EndToEnd")]
public sealed class GrainStateKillTests
{
    private const string FolderVariable = "GRAIN_STATE_FOLDER";
    private const int Grains = 16;

    private static readonly int Kills = int.Parse(Environment.GetEnvironmentVariable("GRAIN_STATE_KILLS") ?? "4", CultureInfo.InvariantCulture);

    [ModuleInitializer]
    internal static void WriteWhereAsked()
    {
        // Before any test framework starts: the process that a test starts and kills is this program again.
        if (Environment.GetEnvironmentVariable(FolderVariable) is { } folder)
        {
            WriteForever(folder);
        }
    }

    [Fact]
    public async Task A_state_that_was_reported_as_written_survives_a_kill_under_load()
    {
        string folder = Directory.CreateTempSubdirectory("grain-kills").FullName;
        try
        {
            using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
            for (int kill = 0; kill < Kills; kill++)
            {
                ulong[] reported = RunAndKill(folder, kill);
                using LmdbGrainStorage storage = Open(folder, services);
                for (int grain = 0; grain < Grains; grain++)
                {
                    GrainState<SlasherState> read = new();
                    await storage.ReadStateAsync("s", IdOf(grain), read);
                    Assert.True(read.State!.Oldest >= reported[grain], $"kill {kill}, grain {grain}: {reported[grain]} reported, {read.State.Oldest} found");
                }
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    // Lines come one a write: reading a given number of them is the random moment, without a clock.
    private static ulong[] RunAndKill(string folder, int seed)
    {
        string[] program = Path.GetFileNameWithoutExtension(Environment.ProcessPath!) == "dotnet" ? [typeof(GrainStateKillTests).Assembly.Location] : [];
        using Process child = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, program) { RedirectStandardOutput = true, Environment = { [FolderVariable] = folder } })!;
        ulong[] reported = new ulong[Grains];
        int lines = new Random(seed).Next(1, 2000);
        for (int i = 0; i < lines; i++)
        {
            Note(child.StandardOutput.ReadLine() ?? throw new InvalidOperationException("The child ended by itself."));
        }

        child.Kill();
        string[] rest = child.StandardOutput.ReadToEnd().Split('\n');

        // What follows the last line end may be cut.
        foreach (string line in rest[..^1])
        {
            Note(line);
        }

        child.WaitForExit();
        return reported;

        void Note(string line)
        {
            string[] parts = line.Split(' ');
            reported[int.Parse(parts[0], CultureInfo.InvariantCulture)] = ulong.Parse(parts[1], CultureInfo.InvariantCulture);
        }
    }

    // On this one thread, and with a state of another assembly: no other thread enters this one before its initializer has ended, which it never does.
    private static void WriteForever(string folder)
    {
        using ServiceProvider services = new ServiceCollection().AddSerializer().BuildServiceProvider();
        using LmdbGrainStorage storage = Open(folder, services);
        GrainState<SlasherState>[] states = [.. Enumerable.Range(0, Grains).Select(_ => new GrainState<SlasherState>())];
        Task[] writes = new Task[Grains];
        for (int grain = 0; grain < Grains; grain++)
        {
            storage.ReadStateAsync("s", IdOf(grain), states[grain]).Wait();
            writes[grain] = Write(grain);
        }

        while (true)
        {
            int written = Task.WaitAny(writes);
            writes[written].Wait();
            Console.Out.WriteLine($"{written} {states[written].State!.Oldest}");
            writes[written] = Write(written);
        }

        Task Write(int grain)
        {
            states[grain].State = new SlasherState { Oldest = states[grain].State!.Oldest + 1, Evidence = [new byte[500]] };
            return storage.WriteStateAsync("s", IdOf(grain), states[grain]);
        }
    }

    private static GrainId IdOf(int grain) => GrainId.Create("account", grain.ToString(CultureInfo.InvariantCulture));

    private static LmdbGrainStorage Open(string folder, IServiceProvider services) => new(
        "test", new LmdbGrainStorageOptions { Directory = folder }, services.GetRequiredService<Serializer>(), services.GetRequiredService<IActivatorProvider>());
}
