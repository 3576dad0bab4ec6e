using Cloud.Execution.Tests.State;
using Cloud.Storage;
using Cloud.Storage.Journals;

namespace Cloud.Parsers.Tests;

/// <summary>The input is a journal's only file.</summary>
internal sealed class JournalFileTarget : Target
{
    private static readonly JournalOptions Options = new() { Format = "test", SegmentLength = 4096 };

    private readonly TemporaryFolder _folder = new();
    private readonly string _file;
    private readonly byte[] _seed;

    public JournalFileTarget()
    {
        WriteAsync().GetAwaiter().GetResult();
        _file = Directory.GetFiles(_folder.Path, "*.journal").Single();
        _seed = [.. File.ReadAllBytes(_file).AsSpan().TrimEnd((byte)0)];
    }

    public override void Dispose()
    {
        _folder.Dispose();
        base.Dispose();
    }

    internal override IEnumerable<byte[]> Seeds() => [_seed];

    internal override bool Accepts(byte[] input)
    {
        File.WriteAllBytes(_file, input);
        Assert.All(Journal.Salvage(_folder.Path), record => Assert.InRange(record.Content.Length, 0, input.Length));
        try
        {
            Journal.Check(_folder.Path, Options);
            return true;
        }
        catch (StorageException)
        {
            return false;
        }
    }

    private async Task WriteAsync()
    {
        await using Journal journal = Journal.Open(_folder.Path, Options, out _);
        for (int i = 1; i <= 4; i++)
        {
            await journal.AppendAsync(Enumerable.Repeat((byte)i, 8 * i).ToArray());
        }
    }
}
