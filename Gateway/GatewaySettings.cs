using System.Text.RegularExpressions;
using Cloud.Gateway.Flashblocks;
using Cloud.Gateway.JsonRpc;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Operators;
using Cloud.Gateway.Status;
using Cloud.Gateway.Webhooks;
using Cloud.Gateway.WebSockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Cloud.Gateway;

/// <summary>The gateway's settings, in the sections <c>Gateway:*</c> of a configuration.</summary>
public static partial class GatewaySettings
{
    /// <summary>The section that holds them all.</summary>
    public const string Section = "Gateway";

    private static readonly OptionSection[] Sections =
    [
        new OptionSection<RpcOptions, RpcOptionsValidator>(RpcOptions.Section),
        new OptionSection<LimitOptions, LimitOptionsValidator>(LimitOptions.Section),
        new OptionSection<PushOptions, PushOptionsValidator>(PushOptions.Section),
        new OptionSection<KeyOptions, KeyOptionsValidator>(KeyOptions.Section),
        new OptionSection<OtlpOptions, OtlpOptionsValidator>(OtlpOptions.Section),
        new OptionSection<FlashblockStreamOptions, FlashblockStreamOptionsValidator>(FlashblockStreamOptions.Section),
        new OptionSection<StatusOptions, StatusOptionsValidator>(StatusOptions.Section),
        new OptionSection<WebhookOptions, WebhookOptionsValidator>(WebhookOptions.Section),
    ];

    /// <summary>Checks a configuration before anything is started with it.</summary>
    /// <param name="configuration">The configuration.</param>
    /// <returns>What is wrong, with the setting's name and what is taken; null where nothing is.</returns>
    public static string? FaultIn(IConfiguration configuration)
    {
        DurationConverter.Register();
        ServiceCollection services = new();
        Add(services, configuration);
        using ServiceProvider provider = services.BuildServiceProvider();
        try
        {
            // No validator of the gateway waits for anything.
            provider.GetRequiredService<IAsyncStartupValidator>().ValidateAsync(default).GetAwaiter().GetResult();
            return null;
        }
        catch (OptionsValidationException exception)
        {
            return string.Join(" ", exception.Failures);
        }
        catch (InvalidOperationException exception)
        {
            return SentenceOf(exception);
        }
    }

    /// <summary>The options of each section with their defaults, to be listed or bound.</summary>
    /// <returns>New objects, by section.</returns>
    public static IEnumerable<(string Section, object Options)> NewOptions() => Sections.Select(static section => (section.Name, section.NewOptions()));

    internal static void Add(IServiceCollection services, IConfiguration? configuration)
    {
        foreach (OptionSection section in Sections)
        {
            section.Add(services, configuration);
        }
    }

    /// <summary>Says which value of a configuration could not be read. The framework names the type that it wanted, which tells a user nothing.</summary>
    /// <param name="exception">What the framework threw.</param>
    /// <returns>The setting, its value and what is expected.</returns>
    public static string SentenceOf(Exception exception)
    {
        ArgumentNullException.ThrowIfNull(exception);
        Match match = Unread().Match(exception.Message);
        string? wanted = match.Groups["type"].Value switch
        {
            "System.Int32" or "System.Int64" or "System.UInt32" or "System.UInt64" => "a whole number",
            "System.Double" => "a number",
            "System.Boolean" => "true or false",
            "System.TimeSpan" => "a duration with its unit, such as 200ms, 12s or 2m,",
            _ => null,
        };
        string named = $"{match.Groups["name"].Value} is '{match.Groups["value"].Value}'";
        return !match.Success ? exception.Message : wanted is null ? $"{named}: {exception.GetBaseException().Message}" : $"{named}; {wanted} is expected.";
    }

    [GeneratedRegex("value '(?<value>.*)' at '(?<name>[^']*)' to type '(?<type>[^']*)'", RegexOptions.Singleline)]
    private static partial Regex Unread();

    private abstract record OptionSection(string Name)
    {
        public abstract object NewOptions();

        public abstract void Add(IServiceCollection services, IConfiguration? configuration);
    }

    private sealed record OptionSection<TOptions, TValidator>(string Name) : OptionSection(Name)
        where TOptions : class, new()
        where TValidator : class, IValidateOptions<TOptions>
    {
        public override object NewOptions() => new TOptions();

        public override void Add(IServiceCollection services, IConfiguration? configuration)
        {
            OptionsBuilder<TOptions> builder = services.AddOptions<TOptions>().ValidateOnStart();
            if (configuration is not null)
            {
                builder.Bind(configuration.GetSection(Name));
            }

            services.AddSingleton<IValidateOptions<TOptions>, TValidator>();
            services.AddSingleton(provider => provider.GetRequiredService<IOptions<TOptions>>().Value);
        }
    }
}
