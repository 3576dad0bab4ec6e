using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Settlement.Joining;
using Cloud.Storage;

namespace Cloud.Silo.Peering;

/// <summary>How long a node idles: as the genesis file says, or else its setting, or else the founder.</summary>
/// <remarks>A peer's word is enough, because it decides only whether a slot without work gets a block.</remarks>
/// <param name="deployment">The rollup.</param>
/// <param name="setting">The node's <c>Silo:LongestRest</c>; null if it has none.</param>
/// <param name="isFounder">Whether its installation has deployed the rollup.</param>
/// <param name="folder">The data folder, which keeps the founder's time for a start while the peers are down.</param>
/// <param name="time">The real time.</param>
internal sealed class RestTime(
    RollupDeployment deployment, TimeSpan? setting, bool isFounder, string folder, TimeProvider time)
{
    internal const string FileName = "rest.json";

    private static readonly TimeSpan Poll = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private static readonly AlarmKind Changed = new(
        "rest-changed",
        AlarmSeverity.Degraded,
        "Restart the node or its host to take the rollup's time. Silo:LongestRest keeps another one outside a host.");

    private readonly string _file = Path.Combine(folder, FileName);
    private volatile RestNotice? _heard;

    /// <summary>The time of this run, once it is opened.</summary>
    internal TimeSpan Longest { get; private set; }

    /// <summary>What the node tells its peers.</summary>
    internal RestNotice? Notice =>
        isFounder && deployment.Genesis.LongestRest is null ? new(Longest, time.GetUtcNow()) : _heard;

    private bool AsksPeers => !isFounder && deployment.Genesis.LongestRest is null;

    /// <summary>Chooses the time of this run.</summary>
    /// <param name="met">What the first peer has said at this start; null for nothing.</param>
    /// <param name="progress">Told of a damaged file.</param>
    internal void Open(RestNotice? met, Action<string>? progress)
    {
        if (AsksPeers)
        {
            Hear(Load(progress));
            Hear(met);
        }

        Longest = deployment.Genesis.LongestRest ?? setting ?? _heard?.Longest ?? TimeSpan.Zero;
    }

    /// <summary>Keeps the founder's newest time for the next start, and reports if this run has another.</summary>
    internal DutyLoop[] Watch(IReadOnlyList<PeerClient> peers, AlarmRegistry alarms) =>
        AsksPeers ? [DutyLoop.Every("watch-rest", Poll, time, token => PollAsync(peers, alarms, token))] : [];

    internal async Task PollAsync(IReadOnlyList<PeerClient> peers, AlarmRegistry alarms, CancellationToken token)
    {
        RestNotice?[] answers = await Task.WhenAll(peers.Select(peer => AskAsync(peer, token))).ConfigureAwait(false);
        Hear(RestNotice.Choose(answers, time.GetUtcNow()));
        if (_heard is { } heard)
        {
            DurableFile.Write(_file, JsonSerializer.SerializeToUtf8Bytes(heard, PeerDescription.Json));
            alarms.Update(Changed, setting is not null || heard.Longest == Longest
                ? null
                : $"The rollup's operator lets it idle for {heard.Longest}, and this node for {Longest}.");
        }
    }

    private void Hear(RestNotice? notice) =>
        _heard = notice?.Replaces(_heard, time.GetUtcNow()) == true ? notice : _heard;

    private async Task<RestNotice?> AskAsync(PeerClient peer, CancellationToken token)
    {
        try
        {
            PeerDescription description = await peer.DescribeAsync(RequestTimeout, token).ConfigureAwait(false);
            return description.Runs(deployment) ? description.Rest : null;
        }
        catch (IOException)
        {
            // The dialer raises peer-unreachable for it.
            return null;
        }
    }

    private RestNotice? Load(Action<string>? progress)
    {
        try
        {
            return File.Exists(_file)
                ? JsonSerializer.Deserialize<RestNotice>(DurableFile.Read(_file), PeerDescription.Json)
                : null;
        }
        catch (JsonException)
        {
            progress?.Invoke($"warning: {_file} is damaged, and is written again when a peer answers");
            return null;
        }
    }
}
