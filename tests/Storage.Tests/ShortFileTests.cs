using System.Buffers.Binary;
using Cloud.Storage.Lmdb;

namespace Cloud.Storage.Tests;

public sealed class ShortFileTests : IDisposable
{
    private static readonly LmdbOptions Options = new() { Format = "test/1", SyncMode = LmdbSyncMode.None };

    private readonly TemporaryFolder _folder = new();

    private string DataFile => _folder.File("data.mdb");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_file_whose_last_pages_are_free_and_were_never_written_opens_and_a_cut_one_does_not()
    {
        using (LmdbEnvironment environment = LmdbEnvironment.Open(_folder.Path, Options))
        {
            LmdbDatabase database = environment.OpenDatabase("records");

            // The later commits reuse free pages, and only then does LMDB leave a freed value unwritten.
            for (byte key = 0; key < 4; key++)
            {
                environment.Write(transaction => transaction.Put(database, [key], [1]));
            }

            environment.Write(transaction =>
            {
                transaction.Put(database, [9], new byte[100_000]);
                Assert.True(transaction.Delete(database, [9]));
            });
        }

        byte[] file = File.ReadAllBytes(DataFile);
        int pageSize = Environment.SystemPageSize;
        long lastPage = Math.Max(LastPageOf(file), LastPageOf(file.AsSpan(pageSize)));
        Assert.True(lastPage >= file.Length / pageSize, "the file has all its pages");
        using (LmdbEnvironment reopened = LmdbEnvironment.Open(_folder.Path, Options))
        {
            Assert.InRange(reopened.CheckRecords(), 4, long.MaxValue);
        }

        File.WriteAllBytes(DataFile, file[..(2 * pageSize)]);
        StorageException damage = Assert.Throws<StorageException>(() => LmdbEnvironment.Open(_folder.Path, Options));
        Assert.Equal(StorageFault.CorruptFile, damage.Fault);

        static long LastPageOf(ReadOnlySpan<byte> meta) => BinaryPrimitives.ReadInt64LittleEndian(meta[136..]);
    }
}
