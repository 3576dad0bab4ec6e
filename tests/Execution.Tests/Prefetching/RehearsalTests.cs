using System.Runtime.InteropServices;
using Cloud.Ethereum.Crypto;
using Cloud.Execution.Building;
using Cloud.Execution.Prefetching;
using Cloud.Execution.Processing;
using Cloud.Execution.State;
using Cloud.Execution.Tests.Building;
using Cloud.Execution.Tests.Pool;
using Cloud.Execution.Tests.State;
using Microsoft.Win32.SafeHandles;

namespace Cloud.Execution.Tests.Prefetching;

public sealed class RehearsalTests
{
    private const int Entries = 20_000;
    private const int DontNeed = 4;

    private static readonly Wallet[] Wallets = [.. Enumerable.Range(1, 50).Select(static number => new Wallet(number))];
    private static readonly Address Contract = Address.Parse(new string('c', 40));
    private static readonly WorldStateOptions Options = new();

    // Only an execution can know the slot: CALLER CALLVALUE SSTORE
    private static readonly byte[] Storing = [0x33, 0x34, 0x55];

    [Fact]
    public void A_rehearsed_block_is_the_same_and_its_builder_rarely_waits_for_the_disk()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Page faults are counted on Linux only.");
        using TemporaryFolder folder = new();
        Fill(folder.Path);
        (Hash256 plain, long before) = BuildCold(folder.Path, rehearses: false);
        (Hash256 rehearsed, long after) = BuildCold(folder.Path, rehearses: true);
        Assert.Equal(plain, rehearsed);
        Assert.SkipWhen(before < Wallets.Length, "The temporary folder's file system keeps its pages in memory.");
        TestContext.Current.TestOutputHelper!.WriteLine($"major page faults: {before} without, {after} with");
        Assert.InRange(after, 0, before / 10);
    }

    private static void Fill(string folder)
    {
        MemoryLayer genesis = new MemoryLayer().With(Contract, 0, 1, Storing);
        Array.ForEach(Wallets, wallet => genesis.With(wallet.Address, ChunkFixture.Rich));
        StateChanges changes = genesis.ToChanges();
        for (ulong i = 1; i <= Entries; i++)
        {
            changes.For(Address.Parse($"{i << 32:x40}")).After = new Account(1, i, Keccak256.OfEmpty);
            (changes.For(Contract).Storage ??= [])[i] = i;
        }

        using WorldState world = WorldState.Open(folder, Options);
        Assert.True(world.TryFlatten(world.Flattened.TryExtend(changes, 7)!, default));
    }

    private static (Hash256 Block, long Faults) BuildCold(string folder, bool rehearses)
    {
        // Opening reads some pages, so they are evicted afterwards.
        using WorldState world = WorldState.Open(folder, Options);
        foreach (string table in Directory.GetFiles(folder, "*.sst"))
        {
            using SafeFileHandle file = File.OpenHandle(table, share: FileShare.ReadWrite);
            Assert.Equal(0, Advise(file, 0, 0, DontNeed));
        }

        ChunkFixture chain = new(new MemoryLayer());
        chain.Pool.SetHead(chain.Pool.Head with { State = world.Flattened }, [], []);
        (Transaction Signed, Address Sender)[] all =
        [
            .. Wallets.Select(static (from, i) =>
                (from.Send(0, value: (ulong)i + 1, gas: 100_000, to: Contract), from.Address)),
        ];
        if (rehearses)
        {
            using BlockExecution runner = new();
            Rehearsal rehearsal = new(world, chain.Pool, Wallet.ChainId, chain.Time);
            Array.ForEach(all, one => rehearsal.Run(runner, one.Signed, one.Sender));
        }

        long faults = ResourceUse.OfThread().MajorFaults;
        using ChunkExecution block = new(new WorldStateLayer(world.Flattened, 8), chain.Context);
        Assert.All(all, one => Assert.IsType<TransactionResult.Included>(block.Execute(one.Signed, one.Sender)));
        return (block.Close().Hash, ResourceUse.OfThread().MajorFaults - faults);
    }

    [DllImport("libc", EntryPoint = "posix_fadvise")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Advise(SafeFileHandle file, long offset, long length, int advice);
}
