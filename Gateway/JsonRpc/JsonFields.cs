using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Cloud.Gateway.JsonRpc;

/// <summary>Reads objects as Ethereum's clients do: the letter case of a key does not matter, and null is as good as nothing.</summary>
internal static class JsonFields
{
    /// <summary>Finds a field.</summary>
    /// <param name="element">Any element.</param>
    /// <param name="name">The field's name in ASCII.</param>
    /// <returns>Its value; undefined where there is none, where it is null, and where the element is no object.</returns>
    public static JsonElement Field(this JsonElement element, ReadOnlySpan<byte> name) =>
        element.ValueKind == JsonValueKind.Object && TryFind(element, name, out JsonElement value) && value.ValueKind != JsonValueKind.Null ? value : default;

    /// <summary>Finds a field, also where it is null.</summary>
    /// <param name="element">An object.</param>
    /// <param name="name">The field's name in ASCII.</param>
    /// <param name="value">Its value; undefined where there is none.</param>
    /// <returns>Whether it is there.</returns>
    public static bool TryFind(JsonElement element, ReadOnlySpan<byte> name, out JsonElement value)
    {
        if (element.TryGetProperty(name, out value))
        {
            return true;
        }

        foreach (JsonProperty property in element.EnumerateObject())
        {
            if (Ascii.EqualsIgnoreCase(JsonMarshal.GetRawUtf8PropertyName(property), name))
            {
                value = property.Value;
                return true;
            }
        }

        return false;
    }

    /// <summary>Finds a field that nobody reads.</summary>
    /// <param name="element">An object.</param>
    /// <param name="known">The names that are read.</param>
    /// <returns>What is wrong, or null.</returns>
    public static string? UnknownIn(JsonElement element, params ReadOnlySpan<string> known) =>
        UnknownIn(element, static _ => true, known);

    /// <summary>Finds a field that nobody reads, and whose value matters.</summary>
    /// <param name="element">An object.</param>
    /// <param name="matters">Whether a value asks for anything.</param>
    /// <param name="known">The names that are read.</param>
    /// <returns>What is wrong, or null.</returns>
    public static string? UnknownIn(
        JsonElement element, Func<JsonElement, bool> matters, params ReadOnlySpan<string> known)
    {
        foreach (JsonProperty property in element.EnumerateObject())
        {
            bool isKnown = false;
            foreach (string name in known)
            {
                isKnown |= name.Equals(property.Name, StringComparison.OrdinalIgnoreCase);
            }

            if (!isKnown && matters(property.Value))
            {
                const int MaxShown = 64;
                string shown = property.Name.Length <= MaxShown ? property.Name : property.Name[..MaxShown];
                return $"unknown field \"{shown}\": {string.Join(", ", known)} are taken";
            }
        }

        return null;
    }
}
