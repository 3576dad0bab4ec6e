using System.Buffers.Binary;
using Cloud.Storage.Lmdb;

namespace Cloud.Storage.Tests;

public sealed class LmdbChecksumTests : IDisposable
{
    private const int Records = 300;

    private static readonly LmdbOptions Plain = new() { Format = "test/1", SyncMode = LmdbSyncMode.None };
    private static readonly LmdbOptions Checked = Plain with { HasChecksums = true };

    private readonly TemporaryFolder _folder = new();

    private string DataFile => _folder.File("data.mdb");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_flipped_bit_anywhere_in_the_file_is_reported_or_changes_no_answer()
    {
        Fill(Checked);
        byte[] whole = File.ReadAllBytes(DataFile);
        Random random = new(1);
        int reported = 0;
        using IDisposable watch = StorageDamage.Watch(_folder.Path, _ => reported++);
        int refused = 0;
        for (int i = 0; i < 400; i++)
        {
            // Every second flip is among the header and the offsets of a page.
            int at = random.Next(whole.Length);
            at = i % 2 == 0 ? at : (at & ~4095) + random.Next(160);
            byte[] damaged = [.. whole];
            damaged[at] ^= (byte)(1 << random.Next(8));
            File.WriteAllBytes(DataFile, damaged);
            try
            {
                ReadAll(Checked);
            }
            catch (StorageException damage)
            {
                Assert.Equal(StorageFault.CorruptFile, damage.Fault);
                refused++;
            }
        }

        Assert.Equal(refused, reported);
        Assert.InRange(refused, 50, 399);
    }

    [Fact]
    public void A_damaged_key_that_keeps_the_order_does_not_pass_for_a_missing_record()
    {
        Fill(Checked);
        byte[] file = File.ReadAllBytes(DataFile);
        byte[] record = KeyOf(100);
        for (int at; (at = file.AsSpan().IndexOf(record)) >= 0;)
        {
            file[at + record.Length - 1] ^= 1;
        }

        File.WriteAllBytes(DataFile, file);
        using LmdbEnvironment environment = LmdbEnvironment.Open(_folder.Path, Checked);
        LmdbDatabase database = environment.OpenDatabase("records");
        using LmdbReadTransaction reading = environment.BeginRead();
        Assert.Contains(
            "checksum",
            Assert.Throws<StorageException>(() => reading.TryGet(database, record, out _)).Rule,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_without_checksums_is_refused_where_they_are_needed_and_keeps_its_records()
    {
        Fill(Plain);
        Assert.Equal(StorageFault.VersionMismatch, Assert.Throws<StorageException>(() => ReadAll(Checked)).Fault);
        ReadAll(Plain);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_flipped_commit_id_never_opens_the_commit_before(int more)
    {
        Fill(Checked);
        for (int i = 0; i < more; i++)
        {
            Fill(Checked);
        }

        byte[] whole = File.ReadAllBytes(DataFile);
        int[] ids = [144, Environment.SystemPageSize + 144];
        foreach (int at in ids)
        {
            byte[] damaged = [.. whole];
            damaged[at] ^= 2;
            File.WriteAllBytes(DataFile, damaged);
            Assert.Equal(StorageFault.CorruptFile, Assert.Throws<StorageException>(() => ReadAll(Checked)).Fault);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deleted_or_emptied_file_does_not_open_as_a_new_one(bool isDeleted)
    {
        Fill(Checked);
        File.Delete(DataFile);
        if (!isDeleted)
        {
            File.WriteAllBytes(DataFile, []);
        }

        Assert.Equal(StorageFault.CorruptFile, Assert.Throws<StorageException>(() => ReadAll(Checked)).Fault);
    }

    [Fact]
    public void The_page_check_accepts_whatever_LMDB_writes()
    {
        Random random = new(2);
        for (int round = 0; round < 40; round++)
        {
            using LmdbEnvironment environment = LmdbEnvironment.Open(_folder.Path, Checked);
            LmdbDatabase database = environment.OpenDatabase($"records {round % 3}");

            // An open reader makes the list of free pages long.
            using LmdbReadTransaction? reader = round % 4 == 0 ? environment.BeginRead() : null;
            for (int commit = 0; commit < 20; commit++)
            {
                environment.Write(transaction =>
                {
                    for (int i = random.Next(100); i > 0; i--)
                    {
                        byte[] key = [.. KeyOf(random.Next(2000)), .. new byte[random.Next(2) * 201]];
                        if (random.Next(3) == 0)
                        {
                            transaction.Delete(database, key);
                        }
                        else
                        {
                            transaction.Put(database, key, new byte[random.Next(i % 10 == 0 ? 20_000 : 100)]);
                        }
                    }

                    if (random.Next(60) == 0)
                    {
                        transaction.Clear(database);
                    }
                });
            }

            Assert.True(environment.CheckRecords() >= 2);
        }
    }

    private static byte[] KeyOf(int number)
    {
        byte[] key = [.. "key "u8, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(4), number * 4);
        return key;
    }

    private static byte[] ValueOf(int number)
    {
        byte[] value = new byte[number switch { 7 => 4096, 8 => 4097, 9 => 13_000, _ => number % 90 }];
        new Random(number).NextBytes(value);
        return value;
    }

    private void Fill(LmdbOptions options)
    {
        using LmdbEnvironment environment = LmdbEnvironment.Open(_folder.Path, options);
        LmdbDatabase database = environment.OpenDatabase("records");
        environment.Write(transaction =>
        {
            for (int i = 0; i < Records; i++)
            {
                transaction.Put(database, KeyOf(i), ValueOf(i));
            }
        });
    }

    private void ReadAll(LmdbOptions options)
    {
        using LmdbEnvironment environment = LmdbEnvironment.Open(_folder.Path, options);
        LmdbDatabase database = environment.OpenDatabase("records");
        using LmdbReadTransaction reading = environment.BeginRead();
        for (int i = 0; i < Records; i++)
        {
            Assert.True(reading.TryGet(database, KeyOf(i), out ReadOnlySpan<byte> value));
            Assert.True(value.SequenceEqual(ValueOf(i)));
        }

        Assert.False(reading.TryGet(database, KeyOf(Records), out _));
    }
}
