using Cloud.Gateway;
using Microsoft.Extensions.Configuration;

namespace Cloud.Silo;

/// <summary>Reads a section of the configuration.</summary>
internal static class SettingsBinder
{
    /// <summary>What to do about any wrong setting.</summary>
    internal const string Remedy =
        "Correct the configuration (environment variables such as Silo__ClusterId) and start again.";

    /// <exception cref="RollupStartException">A value is none of its kind.</exception>
    internal static T Bind<T>(IConfiguration configuration, string section)
        where T : new()
    {
        DurationConverter.Register();
        ChoiceConverter<SiloRole>.Register();
        ChoiceConverter<GrainStorageKind>.Register();
        try
        {
            return configuration.GetSection(section).Get<T>() ?? new T();
        }
        catch (InvalidOperationException exception)
        {
            throw new RollupStartException(GatewaySettings.SentenceOf(exception), Remedy, exception);
        }
    }
}
