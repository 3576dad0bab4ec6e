using System.Net;
using System.Net.WebSockets;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Network.Links;
using Cloud.Settlement.Joining;

namespace Cloud.Network.Sockets;

/// <summary>Keeps a link to each peer that the settings name, and raises an alarm for one that stays away.</summary>
internal sealed class PeerDialer(
    IReadOnlyList<PeerUrl> peers, IPeerRouter router, AlarmRegistry alarms, PeerMemory memory, TimeProvider time)
    : IDutyService
{
    internal static readonly AlarmKind Unreachable = new(
        "peer-unreachable",
        AlarmSeverity.Degraded,
        "Check the peer's URL, the network and the peer's log. The node keeps dialing.");

    // With the pauses below these take about 8 s, so a peer's restart raises no alarm.
    private const int QuietAttempts = 7;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(125);

    // Short, because a proposer that has restarted has only seconds to finish its slot.
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PauseAfterRefusal = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    // A link that has lasted this long ends the backoff and the alarm.
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(1);

    /// <summary>The pause before the next attempt, without jitter.</summary>
    /// <param name="failures">Attempts in a row that gave no stable link, from 1.</param>
    /// <param name="refusal">Why the last link was closed; null if it was lost or never opened.</param>
    internal static TimeSpan PauseAfter(int failures, PeerRefusal? refusal) =>
        IsLasting(refusal) && failures > 1 ? PauseAfterRefusal
        : Backoff.After(failures, FirstPause, LongestPause);

    public IEnumerable<DutyLoop> Loops() => peers.Select(Keep);

    private static bool IsLasting(PeerRefusal? refusal) =>
        refusal?.Fault is not (null or PeerFault.NotRunning or PeerFault.Silent or PeerFault.TooSlow);

    private DutyLoop Keep(PeerUrl peer)
    {
        int failures = 0;
        TimeSpan pause = FirstPause;
        return new(new DutyKind("dial-peer"), LinkAsync, token => Task.Delay(pause, time, token))
        {
            Subject = peer.Name,
            Timeout = null,
        };

        async Task LinkAsync(CancellationToken stoppingToken)
        {
            Task<Ending> link = DialAsync(peer, stoppingToken);
            if (await IsStableAsync(peer, link).ConfigureAwait(false))
            {
                failures = 0;
                alarms.Clear(Unreachable, peer.Name);
            }

            (string cause, PeerRefusal? refusal) = await link.ConfigureAwait(false);
            failures = Math.Min(failures + 1, QuietAttempts);
            if (!stoppingToken.IsCancellationRequested && (failures == QuietAttempts || IsLasting(refusal)))
            {
                alarms.Raise(Unreachable, cause, peer.Name);
            }

            // The jitter keeps the followers of a restarted gateway from returning all at once.
            pause = PauseAfter(failures, refusal) * (0.75 + (Random.Shared.NextDouble() / 2));
        }
    }

    private async Task<bool> IsStableAsync(PeerUrl peer, Task link)
    {
        while (!link.IsCompleted)
        {
            await link.WaitAsync(StableAfter, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!link.IsCompleted && router.Peers.Any(state => state.IsDialed && state.Name == peer.Name))
            {
                return true;
            }
        }

        return false;
    }

    private async Task<Ending> DialAsync(PeerUrl peer, CancellationToken stoppingToken)
    {
        // A redirect would take the API key to a server that nobody has named.
        using HttpMessageInvoker http = new(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            ConnectCallback = peer.Connect,
            UseProxy = peer.Connect is null,
        });
        using ClientWebSocket socket = new();
        socket.Options.CollectHttpResponseDetails = true;
        socket.Options.KeepAliveInterval = TimeSpan.Zero;
        if (peer.ApiKey is { } key)
        {
            socket.Options.SetRequestHeader(PeerUrl.KeyHeader, key);
        }

        try
        {
            using CancellationTokenSource deadline = new(ConnectTimeout, time);
            using CancellationTokenSource either =
                CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stoppingToken);
            await socket.ConnectAsync(peer.Socket, http, either.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is WebSocketException or OperationCanceledException)
        {
            string why = socket.HttpStatusCode is not (0 or HttpStatusCode.SwitchingProtocols)
                    ? PeerClient.Explain(socket.HttpStatusCode)
                : exception.InnerException is HttpRequestException failure
                    ? $"cannot be reached ({failure.HttpRequestError})"
                : "does not open a WebSocket in time";
            return new Ending($"{peer} {why}.");
        }

        using PeerMemory.Link held = memory.Open(peer.Name);
        PeerRefusal? refusal = await new PeerSocket(socket, router, peer.Name, isDialed: true, held, time)
            .RunAsync(stoppingToken).ConfigureAwait(false);
        return new Ending(
            refusal is null ? $"The connection to {peer} was lost."
                : refusal.IsRemote ? $"{peer} closed the link. {refusal}"
                : $"This node closed the link to {peer}. {refusal}",
            refusal);
    }

    private sealed record Ending(string Cause, PeerRefusal? Refusal = null);
}
