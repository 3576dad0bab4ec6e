namespace Cloud.Gateway.Tests.Support;

/// <summary>Damages a store's only file in place. The store maps it, so a running gateway sees the change.</summary>
internal static class MappedFile
{
    /// <summary>Flips a bit in the last byte of every occurrence of some bytes.</summary>
    public static void Flip(string folder, byte[] content, string pattern = "data.mdb")
    {
        using FileStream stream =
            new(Directory.GetFiles(folder, pattern).Single(), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        byte[] bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        for (int at = 0; bytes.AsSpan(at).IndexOf(content) is >= 0 and var next; at += next + 1)
        {
            stream.Position = at + next + content.Length - 1;
            stream.WriteByte((byte)(content[^1] ^ 1));
        }
    }
}
