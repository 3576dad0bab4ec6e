using Cloud.Ethereum.Inputs;

namespace Cloud.Builder;

/// <summary>The settings of an external block builder, for either side of the Engine API.</summary>
public sealed class BuilderSettings
{
    /// <summary>The section of the configuration.</summary>
    public const string Section = "Silo:Builder";

    /// <summary>The builder's Engine API; empty for no builder.</summary>
    public string Url { get; set; } = "";

    /// <summary>The builder's WebSocket of frames; empty for the address of <see cref="Url"/>.</summary>
    public string StreamUrl { get; set; } = "";

    /// <summary>The file with the JWT secret: 32 bytes in hex.</summary>
    public string SecretFile { get; set; } = "";

    /// <summary>The mode until an operator sets one: enabled, dry-run or disabled.</summary>
    public string Mode { get; set; } = "enabled";

    /// <summary>The longest time between two of the builder's frames, from 10 ms to 10 s.</summary>
    public TimeSpan Interval { get; set; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Where a follower serves the builder's side; empty if it is no builder.</summary>
    public string Listen { get; set; } = "";

    /// <summary>Opens each connection, and may refuse its address; null for the system's way.</summary>
    internal Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? Connect { get; set; }

    internal bool IsUsed => Url.Length > 0 || Listen.Length > 0;

    internal Uri Stream => StreamUrl.Length > 0
        ? new Uri(StreamUrl)
        : new UriBuilder(Url) { Scheme = new Uri(Url).Scheme == "https" ? "wss" : "ws" }.Uri;

    internal string? FindFault(bool isFollower) =>
        !IsAddress(Url, "http", "https") ? $"{Section}:{nameof(Url)} must be {TypedUrl.HttpRule}."
        : !IsAddress(StreamUrl, "ws", "wss") ? $"{Section}:{nameof(StreamUrl)} must be a ws or wss address."
        : !IsAddress(Listen, "http") ? $"{Section}:{nameof(Listen)} must be an http address."
        : BuilderNames.ModeOf(Mode) is null ? $"{Section}:{nameof(Mode)} must be {BuilderNames.Modes}."
        : Interval < TimeSpan.FromMilliseconds(10) || Interval > TimeSpan.FromSeconds(10)
            ? $"{Section}:{nameof(Interval)} must be from 10ms to 10s."
        : Url.Length > 0 && isFollower ? "A follower proposes no chunks, so it cannot use --builder."
        : Listen.Length > 0 && !isFollower ? $"{Section}:{nameof(Listen)} is for a follower: use cloud builder."
        : IsUsed && SecretFile.Length == 0 ? "The Engine API needs a JWT secret: name its file with --builder-secret."
        : null;

    private static bool IsAddress(string text, params string[] schemes) =>
        text.Length == 0 || TypedUrl.Read(text, schemes) is not null;
}
