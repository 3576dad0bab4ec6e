using System.Collections.Immutable;
using System.Globalization;
using System.Reflection;
using Cloud.Builder;
using Cloud.Ethereum.Inputs;
using Cloud.Gateway;
using Cloud.Silo.Keys;
using Cloud.Silo.Peering;
using Cloud.Silo.Runtime;
using Microsoft.Extensions.Configuration;

namespace Cloud.Silo.Hosting;

/// <summary>All settings of a process's silo and gateway, by the properties that they are bound to.</summary>
public static class HostSettings
{
    /// <summary>The sections at the top.</summary>
    public static ImmutableArray<string> Sections { get; } = [SiloOptions.Section, GatewaySettings.Section];

    /// <summary>Every setting with its default.</summary>
    public static ImmutableArray<HostSetting> Defaults { get; } = ValuesIn(new ConfigurationBuilder().Build());

    /// <summary>Every setting with its value in a configuration.</summary>
    /// <param name="configuration">The configuration, which has to be without faults.</param>
    /// <returns>The settings in the order of their classes.</returns>
    public static ImmutableArray<HostSetting> ValuesIn(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        DurationConverter.Register();
        ImmutableArray<HostSetting>.Builder settings = ImmutableArray.CreateBuilder<HostSetting>();
        (string, object)[] sections =
        [
            (SiloOptions.Section, new SiloOptions()),
            (KeySettings.Section, new KeySettings()),
            (PeerSettings.Section, new PeerSettings()),
            (BuilderSettings.Section, new BuilderSettings()),
            (RuntimeOptions.Section, new RuntimeOptions()),
            .. GatewaySettings.NewOptions(),
        ];
        foreach ((string section, object options) in sections)
        {
            configuration.GetSection(section).Bind(options);

            // The data folder is the program's option.
            foreach (PropertyInfo property in options.GetType().GetProperties().Where(static property => property.CanWrite && property.Name != nameof(SiloOptions.DataFolder)))
            {
                settings.Add(new HostSetting($"{section}:{property.Name}", TextOf(property.GetValue(options))));
            }
        }

        return settings.ToImmutable();
    }

    /// <summary>Finds a setting of silo or gateway that there is not: it would be ignored.</summary>
    /// <param name="configuration">A configuration that holds nothing but settings of this product.</param>
    /// <returns>A sentence that names it, and the one that was probably meant; null where all are known.</returns>
    public static string? FindUnknown(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        string[] known = [.. Defaults.Select(static setting => setting.Name), .. Lists];
        foreach ((string name, string? value) in Sections.SelectMany(section => configuration.GetSection(section).AsEnumerable()))
        {
            string place = PlaceOf(name);
            if (value is not null && !known.Contains(place, StringComparer.OrdinalIgnoreCase))
            {
                return $"{name} is no setting{(Spelling.Nearest(place, known) is { } meant ? $"; {meant} is" : "")}.";
            }
        }

        return null;
    }

    /// <summary>Whether a setting is bound from an array of values. Other lists are one text with commas.</summary>
    internal static bool IsArray(string name) => Lists.Contains($"{PlaceOf(name)}:0", StringComparer.OrdinalIgnoreCase);

    /// <summary>Settings of which there may be several, each by the name of its first.</summary>
    private static ImmutableArray<string> Lists { get; } =
    [
        .. GatewaySettings.NewOptions().SelectMany(static options => options.Options.GetType().GetProperties()
            .Where(static property => ElementOf(property) is not null).SelectMany(property => NamesIn($"{options.Section}:{property.Name}:0", ElementOf(property)!))),
    ];

    private static string PlaceOf(string name) =>
        string.Join(':', name.Split(':').Select(static part => part.All(char.IsAsciiDigit) ? "0" : part));

    private static IEnumerable<string> NamesIn(string name, Type element) => element == typeof(string) || element.IsValueType
        ? [name]
        : element.GetProperties().SelectMany(property => ElementOf(property) is { } inner ? NamesIn($"{name}:{property.Name}:0", inner) : [$"{name}:{property.Name}"]);

    private static Type? ElementOf(PropertyInfo property) => property.PropertyType is { IsGenericType: true } type && type.IsAssignableTo(typeof(System.Collections.IEnumerable)) ? type.GetGenericArguments()[0] : null;

    private static string TextOf(object? value) => value switch
    {
        null => "",
        TimeSpan time => time.TotalSeconds >= 1 || time == TimeSpan.Zero ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds}s") : string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds}ms"),
        bool isSet => isSet ? "true" : "false",
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        _ => value.ToString() ?? "",
    };
}
