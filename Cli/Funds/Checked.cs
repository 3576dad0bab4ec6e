using System.Diagnostics.CodeAnalysis;

namespace Cloud.Cli.Funds;

/// <summary>A value, or the refusal that stands in its place.</summary>
/// <typeparam name="T">The value.</typeparam>
internal readonly struct Checked<T>
{
    private readonly T? _value;
    private readonly Refusal? _refusal;

    private Checked(T? value, Refusal? refusal) => (_value, _refusal) = (value, refusal);

    public static implicit operator Checked<T>(T value) => new(value, null);

    public static implicit operator Checked<T>(Refusal refusal) => new(default, refusal);

    /// <summary>Splits the result.</summary>
    /// <returns>Whether there is a value.</returns>
    public bool TryGet([MaybeNullWhen(false)] out T value, [NotNullWhen(false)] out Refusal? refusal)
    {
        (value, refusal) = (_value!, _refusal);
        return refusal is null;
    }
}
