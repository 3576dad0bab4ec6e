using System.Text.Json;
using System.Text.Json.Serialization;

namespace Cloud.Fleet;

/// <summary>A rollup of a fleet as its API shows it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="State">creating, starting, running, stuck, stopped or failed.</param>
/// <param name="Rollup">Its contract; null unless it runs.</param>
/// <param name="ChainId">Null where its genesis cannot be read.</param>
/// <param name="Reason">Why it is stuck, or its start or a step of its creation has failed.</param>
/// <param name="Progress">Null unless it is being created, or catches up after its start.</param>
/// <param name="Urls">Its addresses, as the request has reached the fleet.</param>
/// <param name="Warnings">What the host should know of it.</param>
internal sealed record RollupDocument(
    string Name,
    string State,
    string? Rollup,
    ulong? ChainId,
    string? Reason,
    CreationProgress? Progress,
    IReadOnlyDictionary<string, string> Urls,
    IReadOnlyList<string> Warnings)
{
    internal const string Running = "running";

    /// <summary>The id and the secret of its first key, in the answer to its creation only.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JsonElement? Key { get; init; }

    /// <summary>founder, member or follower.</summary>
    public string Role { get; init; } = "founder";

    /// <summary>A customer's validators in another operator's rollup.</summary>
    public IReadOnlyList<GuestValidator> Validators { get; init; } = [];

    // A finished creation becomes a rollup before it leaves the creations, so these are read first.
    internal static async Task<RollupDocument?> FindAsync(RollupFleet fleet, string name, HttpRequest request) =>
        fleet.FindCreation(name) is { } creation ? Of(creation, request)
        : fleet.Find(name) is { } rollup ? await OfAsync(rollup, fleet, request).ConfigureAwait(false)
        : null;

    internal static async Task<RollupDocument[]> AllOfAsync(RollupFleet fleet, HttpRequest request)
    {
        RollupDocument[] creations = [.. fleet.Creations.Select(creation => Of(creation, request))];
        List<RollupDocument> rollups = [];
        foreach (HostedRollup rollup in fleet.All)
        {
            rollups.Add(await OfAsync(rollup, fleet, request).ConfigureAwait(false));
        }

        return [.. creations.UnionBy(rollups, one => one.Name).OrderBy(one => one.Name, StringComparer.Ordinal)];
    }

    private static RollupDocument Of(RollupCreation creation, HttpRequest request) => new(
        creation.Name,
        "creating",
        null,
        creation.Record.Request.ChainId,
        creation.Failure,
        creation.Progress,
        UrlsOf(creation.Name, request),
        creation.Record.Risks);

    private static async Task<RollupDocument> OfAsync(HostedRollup rollup, RollupFleet fleet, HttpRequest request)
    {
        HostedState state = rollup.State;
        HostedCondition condition = await HostedCondition.OfAsync(state).ConfigureAwait(false);
        GuestNode? guest = rollup.Guest;
        if (!ReferenceEquals(state, rollup.State))
        {
            // Its health may be that of a node which has stopped to take another role.
            return await OfAsync(rollup, fleet, request).ConfigureAwait(false);
        }

        condition = condition.State == Running ? guest?.Condition ?? condition : condition;
        bool signs = guest?.Signs ?? state is HostedState.Stopped { Record.WasMember: true };
        return new RollupDocument(
            rollup.Name,
            condition.State,
            (state as HostedState.Running)?.Rollup.ToString(),
            rollup.ChainId,
            condition.Reason,
            condition.Step is { } step ? new CreationProgress(0, 0, step) : null,
            UrlsOf(rollup.Name, request),
            [.. fleet.WarningsOf(rollup), .. condition.Warnings, .. guest?.Warnings ?? []])
        {
            Role = !rollup.IsGuest ? "founder" : signs ? "member" : "follower",
            Validators =
            [
                .. from one in guest?.Validators ?? []
                select new GuestValidator(one.Validator.Address.ToString(), one.MustSign, one.Describe()),
            ],
        };
    }

    private static Dictionary<string, string> UrlsOf(string name, HttpRequest request)
    {
        string secure = request.IsHttps || request.Headers["X-Forwarded-Proto"] == "https" ? "s" : "";
        string root = $"{secure}://{request.Host}/{name}";
        return new()
        {
            ["rpc"] = $"http{root}/rpc",
            ["ws"] = $"ws{root}/ws",
            ["dashboard"] = $"http{root}/",
            ["status"] = $"http{root}/api/v1",
            ["operator"] = $"http{root}/operator/v1",
        };
    }

    internal sealed record GuestValidator(string Address, bool MustSign, string Text);
}
