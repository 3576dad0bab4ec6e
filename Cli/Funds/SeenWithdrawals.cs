using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Verification;
using Cloud.L1.Client;

namespace Cloud.Cli.Funds;

/// <summary>
/// The withdrawals in the blocks that a claim has executed. The state has only their hashes, and a repeated claim
/// executes no block again, so a file beside the state keeps them: one in hex on each line.
/// </summary>
/// <param name="folder">The folder of the rebuilt state.</param>
internal sealed class SeenWithdrawals(string folder)
{
    private readonly string _file = Path.Combine(folder, "withdrawals.txt");

    /// <summary>Notes those of a block.</summary>
    public void Add(VerifiedChunk chunk)
    {
        string[] lines =
        [
            .. chunk.Receipts.SelectMany(receipt => receipt.Logs)
                .Select(log => Withdrawal.Read(new L1Log(log.Address, log.Topics, log.Data, 0, default, default, 0)))
                .OfType<Withdrawal>().Select(withdrawal => withdrawal.ToBytes().ToString()),
        ];
        if (lines.Length > 0)
        {
            // The first line break ends a line that a crash has cut off.
            File.AppendAllLines(_file, ["", .. lines]);
        }
    }

    /// <summary>All that were noted. Some may be repeated, or of blocks that were pruned later.</summary>
    public IEnumerable<Withdrawal> Read() => (File.Exists(_file) ? File.ReadLines(_file) : [])
        .Select(line => Hex.TryDecode(line, out byte[] bytes) ? Withdrawal.Decode(bytes) : null)
        .OfType<Withdrawal>();
}
