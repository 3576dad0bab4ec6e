using System.ComponentModel;
using System.Globalization;
using Cloud.Protocol.Time;

namespace Cloud.Gateway;

/// <summary>Reads durations of a configuration: 200ms, 12s, 2m, 1h, or 00:00:12. The framework takes a bare 5 for five days.</summary>
public sealed class DurationConverter : TimeSpanConverter
{
    /// <summary>Lets everything that reads a configuration in this process read durations so.</summary>
    public static void Register() => TypeDescriptor.AddAttributes(typeof(TimeSpan), new TypeConverterAttribute(typeof(DurationConverter)));

    /// <inheritdoc/>
    /// <exception cref="FormatException">The text is no duration, or has no unit.</exception>
    public override object? ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
        value is not string text ? base.ConvertFrom(context, culture, value)
        : Durations.Parse(text) is { } duration ? duration
        : throw new FormatException($"'{text}' is not a duration; write one with its unit, such as 200ms, 12s or 00:00:12.");
}
