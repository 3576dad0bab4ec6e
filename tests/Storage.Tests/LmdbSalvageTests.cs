using Cloud.Storage.Lmdb;

namespace Cloud.Storage.Tests;

public sealed class LmdbSalvageTests : IDisposable
{
    private const int Records = 300;
    private const int Deleted = 5;

    private readonly TemporaryFolder _folder = new();
    private readonly byte[] _whole;

    public LmdbSalvageTests()
    {
        LmdbOptions options = new() { Format = "test/1", SyncMode = LmdbSyncMode.None, HasChecksums = true };
        using (LmdbEnvironment environment = LmdbEnvironment.Open(_folder.Path, options))
        {
            LmdbDatabase database = environment.OpenDatabase("records");
            environment.Write(transaction =>
            {
                for (int i = 0; i < Records; i++)
                {
                    transaction.Put(database, BitConverter.GetBytes(i), ValueOf(i));
                }
            });
            environment.Write(transaction => transaction.Delete(database, BitConverter.GetBytes(Deleted)));
        }

        _whole = File.ReadAllBytes(_folder.File("data.mdb"));
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_last_commit_is_read_without_its_deleted_and_its_damaged_records()
    {
        byte[] damaged = [.. _whole];
        damaged[damaged.AsSpan().IndexOf(ValueOf(9)) + 5000] ^= 1;

        (int[] committed, int[] all) = Read(damaged);

        Assert.Equal(Enumerable.Range(0, Records).Except([Deleted, 9]), committed);
        Assert.Equal(Enumerable.Range(0, Records).Except([9]), all);
        using LmdbSalvage salvage = new(_folder.Path);
        Assert.True(salvage.HasIntactPages());
    }

    [Fact]
    public void One_record_is_found_unless_it_is_deleted_or_damaged()
    {
        byte[] damaged = [.. _whole];
        damaged[damaged.AsSpan().IndexOf(ValueOf(9)) + 5000] ^= 1;
        File.WriteAllBytes(_folder.File("data.mdb"), damaged);

        using LmdbSalvage salvage = new(_folder.Path);
        Assert.Equal(Enumerable.Range(0, Records).Except([Deleted, 9]), Checked(FindEach(salvage, step: 1)));
        Assert.Equal([BitConverter.GetBytes(0), BitConverter.GetBytes(255)], salvage.FindOuterKeys("records"));
        Assert.Empty(salvage.FindOuterKeys("others"));
    }

    [Fact]
    public void No_damage_gives_a_wrong_record_and_a_flipped_bit_costs_a_scan_one_page_at_most()
    {
        Random random = new(1);
        for (int i = 0; i < 200; i++)
        {
            // Among the header and the offsets of a page.
            int at = (random.Next(_whole.Length) & ~4095) + random.Next(160);
            byte[] damaged = [.. _whole];
            damaged[at] ^= (byte)(1 << random.Next(8));
            Assert.InRange(Read(damaged).All.Length, Records - 100, Records);
            _ = Read(_whole[..at]);
        }

        File.Delete(_folder.File("data.mdb"));
        using LmdbSalvage missing = new(_folder.Path);
        Assert.Empty(missing.ReadAll().Concat(missing.ReadCommitted("records")));
    }

    private static byte[] ValueOf(int number)
    {
        byte[] value = new byte[number switch { 7 => 4096, 9 => 13_000, _ => number % 90 }];
        new Random(number).NextBytes(value);
        return value;
    }

    private static IEnumerable<(byte[] Key, byte[] Value)> FindEach(LmdbSalvage salvage, int step) =>
        from number in Enumerable.Range(0, (Records / step) + 1)
        let key = BitConverter.GetBytes(number * step)
        let value = salvage.Find("records", key)
        where value is not null
        select (key, value);

    /// <summary>The numbers of the records that were read, each with its right value.</summary>
    private static int[] Checked(IEnumerable<(byte[] Key, byte[] Value)> records)
    {
        SortedSet<int> numbers = [];
        foreach ((byte[] key, byte[] value) in records.Where(static record => record.Key.Length == sizeof(int)))
        {
            Assert.True(value.AsSpan().SequenceEqual(ValueOf(BitConverter.ToInt32(key))));
            numbers.Add(BitConverter.ToInt32(key));
        }

        return [.. numbers];
    }

    private (int[] Committed, int[] All) Read(byte[] file)
    {
        File.WriteAllBytes(_folder.File("data.mdb"), file);
        using LmdbSalvage salvage = new(_folder.Path);
        _ = Checked(FindEach(salvage, step: 20));
        return (Checked(salvage.ReadCommitted("records")), Checked(salvage.ReadAll()));
    }
}
