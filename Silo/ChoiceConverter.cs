using System.ComponentModel;
using System.Globalization;

namespace Cloud.Silo;

/// <summary>Reads a choice of a configuration by its name, and tells the names where it is none of them.</summary>
/// <typeparam name="T">The choices.</typeparam>
internal sealed class ChoiceConverter<T>() : EnumConverter(typeof(T))
    where T : struct, Enum
{
    /// <summary>Lets everything that reads a configuration in this process read the choice so.</summary>
    public static void Register() => TypeDescriptor.AddAttributes(typeof(T), new TypeConverterAttribute(typeof(ChoiceConverter<T>)));

    /// <inheritdoc/>
    /// <exception cref="FormatException">The text is none of the names.</exception>
    public override object? ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
        value is not string text ? base.ConvertFrom(context, culture, value)
        : Enum.TryParse(text.Trim(), ignoreCase: true, out T choice) && Enum.IsDefined(choice) ? choice
        : throw new FormatException($"'{text}' is none of {string.Join(", ", Enum.GetNames<T>())}.");
}
