using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Cloud.Grains.Interfaces;

/// <summary>The keys of the grains, each written in one way: the rollup's contract, then what it is of that rollup. A key from outside is parsed here before a grain is asked for.</summary>
public static class GrainKeys
{
    private const char Bar = '/';

    /// <summary>The key of the single grains of a rollup.</summary>
    /// <param name="rollup">The rollup's contract.</param>
    /// <returns>Its address in lower case.</returns>
    public static string Of(in Address rollup) => rollup.ToString();

    /// <summary>The key of a slot or an epoch.</summary>
    /// <param name="rollup">The rollup's contract.</param>
    /// <param name="number">The slot or epoch.</param>
    /// <returns>Such as <c>0x…/12</c>.</returns>
    public static string Of(in Address rollup, ulong number) => string.Create(CultureInfo.InvariantCulture, $"{rollup}{Bar}{number}");

    /// <summary>The key of a chunk position.</summary>
    /// <param name="rollup">The rollup's contract.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="index">Index of the chunk.</param>
    /// <returns>Such as <c>0x…/12/3</c>.</returns>
    public static string Of(in Address rollup, ulong slot, uint index) => string.Create(CultureInfo.InvariantCulture, $"{rollup}{Bar}{slot}{Bar}{index}");

    /// <summary>The key of a validator.</summary>
    /// <param name="rollup">The rollup's contract.</param>
    /// <param name="validator">The validator's address.</param>
    /// <returns>Both addresses in lower case.</returns>
    public static string Of(in Address rollup, in Address validator) => $"{rollup}{Bar}{validator}";

    /// <summary>Reads the key of a slot or an epoch.</summary>
    /// <param name="key">Any text.</param>
    /// <param name="rollup">The rollup's contract.</param>
    /// <param name="number">The slot or epoch.</param>
    /// <returns>False where the text is not exactly what <see cref="Of(in Address, ulong)"/> writes.</returns>
    public static bool TryReadNumber([NotNullWhen(true)] string? key, out Address rollup, out ulong number)
    {
        number = 0;
        return TrySplit(key, out rollup, out string rest)
            && ulong.TryParse(rest, NumberStyles.None, CultureInfo.InvariantCulture, out number)
            && Of(rollup, number) == key;
    }

    /// <summary>Reads the key of a chunk position.</summary>
    /// <param name="key">Any text.</param>
    /// <param name="rollup">The rollup's contract.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="index">Index of the chunk.</param>
    /// <returns>False where the text is not exactly what <see cref="Of(in Address, ulong, uint)"/> writes.</returns>
    public static bool TryReadChunk([NotNullWhen(true)] string? key, out Address rollup, out ulong slot, out uint index)
    {
        (slot, index) = (0, 0);
        return TrySplit(key, out rollup, out string rest)
            && rest.IndexOf(Bar, StringComparison.Ordinal) is > 0 and int bar
            && ulong.TryParse(rest.AsSpan(0, bar), NumberStyles.None, CultureInfo.InvariantCulture, out slot)
            && uint.TryParse(rest.AsSpan(bar + 1), NumberStyles.None, CultureInfo.InvariantCulture, out index)
            && Of(rollup, slot, index) == key;
    }

    /// <summary>Reads the key of a validator.</summary>
    /// <param name="key">Any text.</param>
    /// <param name="rollup">The rollup's contract.</param>
    /// <param name="validator">The validator's address.</param>
    /// <returns>False where the text is not exactly what <see cref="Of(in Address, in Address)"/> writes.</returns>
    public static bool TryReadValidator([NotNullWhen(true)] string? key, out Address rollup, out Address validator)
    {
        validator = default;
        return TrySplit(key, out rollup, out string rest) && Address.TryParse(rest, null, out validator) && Of(rollup, validator) == key;
    }

    private static bool TrySplit([NotNullWhen(true)] string? key, out Address rollup, out string rest)
    {
        int bar = key?.IndexOf(Bar, StringComparison.Ordinal) ?? -1;
        rest = bar > 0 ? key![(bar + 1)..] : "";
        rollup = default;
        return bar > 0 && Address.TryParse(key![..bar], null, out rollup);
    }
}
