using System.Globalization;
using System.Text;

namespace Cloud.Cli;

/// <summary>Makes text from contracts and servers safe for a terminal.</summary>
internal static class PlainText
{
    /// <summary>Spells out characters that move the cursor, start an escape sequence or reorder a line.</summary>
    /// <param name="text">Any text.</param>
    /// <param name="limit">Most characters to keep; three dots stand for the rest.</param>
    /// <returns>One line, with <c>\u001b</c> in place of ESC.</returns>
    public static string Of(string text, int limit = int.MaxValue)
    {
        StringBuilder plain = new();
        foreach (Rune rune in text.EnumerateRunes())
        {
            if (limit-- == 0)
            {
                return plain.Append("...").ToString();
            }

            bool isHidden = Rune.GetUnicodeCategory(rune) is UnicodeCategory.Control or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
            plain.Append(isHidden ? @"\u" + rune.Value.ToString("x4", CultureInfo.InvariantCulture) : rune.ToString());
        }

        return plain.ToString();
    }
}
