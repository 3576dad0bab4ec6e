using System.Collections.Immutable;

namespace Cloud.Parsers.Tests;

/// <summary>A parser of outside input, for the seeded property and for the fuzzer.</summary>
internal abstract class Target : IDisposable
{
    internal static IReadOnlyDictionary<string, Func<Target>> All { get; } = new Dictionary<string, Func<Target>>
    {
        ["rlp"] = () => new RlpTarget(),
        ["transactions"] = () => new TransactionTarget(),
        ["blob-frames"] = () => new BlobFrameTarget(),
        ["blob-bodies"] = () => new BlobBodyTarget(),
        ["flashblocks"] = () => new FlashblockTarget(),
        ["peers"] = () => new PeerTarget(),
        ["json-rpc"] = () => new JsonRpcTarget(),
        ["proofs"] = () => new ProofTarget(),
        ["genesis"] = () => new GenesisTarget(),
        ["backups"] = () => new BackupTarget(),
        ["journal-files"] = () => new JournalFileTarget(),
        ["journal-records"] = () => new JournalRecordTarget(),
    };

    /// <summary>Pieces of JSON that changes of single bytes hardly find.</summary>
    internal static ImmutableArray<string> Tokens { get; } =
    [
        "null", "true", "[]", "{}", "\"\"", "\"0x\"", "-1", "0.5", "1e400", "4294967296", "18446744073709551616",
        "\"0xffffffffffffffff\"", "\"0x10000000000000000\"", "\\u0000", "\\ud800",
    ];

    /// <summary>Well-formed inputs.</summary>
    internal abstract IEnumerable<byte[]> Seeds();

    /// <summary>Says whether the parser accepts the input. Any exception is a finding.</summary>
    internal abstract bool Accepts(byte[] input);

    public virtual void Dispose()
    {
    }
}
