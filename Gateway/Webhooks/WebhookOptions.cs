namespace Cloud.Gateway.Webhooks;

/// <summary>Web-hooks and how patiently they are delivered. Bound from the section <c>Gateway:Webhooks</c>.</summary>
public sealed class WebhookOptions
{
    /// <summary>The configuration section.</summary>
    public const string Section = "Gateway:Webhooks";

    /// <summary>The hooks of the configuration, at most 64 together with those that requests make.</summary>
    public IList<WebhookEntry> Hooks { get; } = [];

    /// <summary>An earlier release's file of hooks. Each hook in it is imported once; it is not written.</summary>
    public string File { get; set; } = "";

    /// <summary>Most hooks that requests with one API key can make, from 1.</summary>
    public int MaxHooksPerKey { get; set; } = 16;

    /// <summary>Whether hooks may name hosts with private, loopback and link-local addresses, and use http. Off, a hook cannot reach what only this machine should.</summary>
    public bool AllowPrivateAddresses { get; set; }

    /// <summary>Longest time for one attempt, from 1 ms to 60 s.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Wait after the first failed attempt, from 1 ms; it doubles with each further one.</summary>
    public TimeSpan FirstDelay { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Longest wait between attempts, not below the first.</summary>
    public TimeSpan LongestDelay { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>Attempts for one event, from 1. With the default delays they last about a day.</summary>
    public int MaxAttempts { get; set; } = 400;

    /// <summary>Events in a row that could not be delivered after which the hook is disabled, from 1.</summary>
    public int MaxFailures { get; set; } = 5;
}
