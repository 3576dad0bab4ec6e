using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Unicode;

namespace Cloud.Ethereum.Inputs;

/// <summary>Finds the strings that the JSON parser accepts, and that throw when they are read or written.</summary>
internal static class JsonText
{
    /// <summary>The same element, all of whose names and strings can be read.</summary>
    /// <exception cref="JsonException">One is not UTF-8, or has half of a surrogate pair.</exception>
    public static JsonElement Readable(this JsonElement element)
    {
        ReadOnlySpan<byte> text = JsonMarshal.GetRawUtf8Value(element);
        if (!Utf8.IsValid(text))
        {
            throw new JsonException("A string is not UTF-8.");
        }

        // Few texts have such an escape, and L1's answers can be long.
        Utf8JsonReader reader = new(text);
        for (bool hasEscapes = text.IndexOf("\\u"u8) >= 0; hasEscapes && reader.Read();)
        {
            try
            {
                _ = reader.ValueIsEscaped ? reader.GetString() : null;
            }
            catch (InvalidOperationException half)
            {
                throw new JsonException("A string has half of a surrogate pair.", half);
            }
        }

        return element;
    }
}
