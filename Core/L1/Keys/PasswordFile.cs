using System.Text;
using Cloud.Protocol.Inputs;

namespace Cloud.Settlement.Keys;

/// <summary>A password as a file holds it.</summary>
/// <param name="Text">The password, without the line end that editors add; empty where there is none.</param>
/// <param name="IsExact">
/// Whether each letter is known. In another encoding than UTF-8 or UTF-16 letters beyond ASCII cannot be told: they become one and the same sign, so that other words open what such a password seals.
/// </param>
public readonly record struct PasswordFile(string Text, bool IsExact)
{
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>What to do about a file whose letters cannot be told.</summary>
    public const string Remedy = "save the file as UTF-8, and try again";

    /// <summary>Reads a password.</summary>
    /// <param name="content">The file's bytes.</param>
    /// <returns>The password.</returns>
    public static PasswordFile Read(ReadOnlyMemory<byte> content)
    {
        ReadOnlySpan<byte> text = Utf8Text.Of(content).Span;
        try
        {
            string exact = KeystoreFile.PasswordIn(Strict.GetString(text));
            return new PasswordFile(exact, !exact.Contains('\0', StringComparison.Ordinal));
        }
        catch (DecoderFallbackException)
        {
            return new PasswordFile(KeystoreFile.PasswordIn(Encoding.UTF8.GetString(text)), IsExact: false);
        }
    }
}
