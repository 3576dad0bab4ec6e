using Cloud.Ethereum.Blocks;
using Cloud.Ethereum.Transactions;
using Cloud.Replica.Blocks;
using Cloud.Storage;

namespace Cloud.Replica.Tests.Memory;

public sealed class LogFileTests
{
    [Fact]
    public void New_logs_replace_the_oldest_and_the_end_closes_the_file()
    {
        Receipt[] receipts = [.. Enumerable.Range(1, 7).Select(ReceiptOf)];
        byte[][] logs = [.. receipts.Select(static receipt => receipt.PackedLogs!.Read())];
        LogFile file = new(Path.GetTempPath(), capacity: logs[0].Length * 5 / 2);
        for (int i = 0; i < receipts.Length; i++)
        {
            long newest = Math.Max(0, file.End - logs[0].Length);
            Assert.Equal((true, i < 2), (file.HasRoom(logs[i].Length, newest), file.HasRoom(logs[i].Length, 0)));
            file.Move([receipts[i]]);
            Assert.All([Math.Max(0, i - 1), i], kept => Assert.Equal(logs[kept], receipts[kept].PackedLogs!.Read()));
        }

        Assert.Equal(StorageFault.LimitExceeded, Assert.Throws<StorageException>(receipts[0].PackedLogs!.Read).Fault);
        file.Dispose();
        Assert.Throws<ObjectDisposedException>(receipts[^1].PackedLogs!.Read);
    }

    private static Receipt ReceiptOf(int fill) => new()
    {
        Type = TransactionType.Legacy,
        Succeeded = true,
        CumulativeGasUsed = 1,
        Logs = [new Log(default, [], Enumerable.Repeat((byte)fill, PackedLogs.LeastBytes).ToArray())],
    };
}
