using System.Text;

namespace Cloud.Protocol.Inputs;

/// <summary>Text files as editors and shells save them, as UTF-8 without a mark: programs on Windows write UTF-16, or a byte-order mark.</summary>
public static class Utf8Text
{
    private static readonly (byte[] Mark, Encoding Encoding)[] Marks =
    [
        ([0xef, 0xbb, 0xbf], Encoding.UTF8),
        ([0xff, 0xfe, 0, 0], Encoding.UTF32),
        ([0xff, 0xfe], Encoding.Unicode),
        ([0xfe, 0xff], Encoding.BigEndianUnicode),
    ];

    /// <summary>Takes the mark off, and makes UTF-8 of what has another one.</summary>
    /// <param name="content">The file's bytes.</param>
    /// <returns>The same bytes where there is no mark.</returns>
    public static ReadOnlyMemory<byte> Of(ReadOnlyMemory<byte> content)
    {
        foreach ((byte[] mark, Encoding encoding) in Marks)
        {
            if (content.Span.StartsWith(mark))
            {
                ReadOnlyMemory<byte> rest = content[mark.Length..];
                return encoding is UTF8Encoding ? rest : Encoding.Convert(encoding, Encoding.UTF8, rest.ToArray());
            }
        }

        return content;
    }
}
