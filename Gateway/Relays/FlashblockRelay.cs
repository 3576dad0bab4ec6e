using System.Globalization;
using System.Net.WebSockets;
using Cloud.Duties;
using Cloud.Gateway.Flashblocks;
using Cloud.Protocol.Flashblocks;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Cloud.Gateway.Relays;

/// <summary>Reads the flashblock stream of a gateway and puts it, frame by frame as it came, into a stream of its own: many readers cost the cluster one. It comes back after every loss, from where it was.</summary>
internal sealed partial class FlashblockRelay(RelayOptions options, FlashblockStreams streams, TimeProvider time, ILogger<FlashblockRelay> logger) : IDutyService, IHealthCheck
{
    private const int TooOldCode = 4410;
    private const int FirstRoom = 1 << 16;
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    private readonly FlashblockStream _stream = streams.Merged;
    private volatile bool _isConnected;
    private bool _isResuming = true;
    private int _attempts;

    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(_isConnected ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy($"{options.Upstream.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped)} is not connected."));

    /// <inheritdoc/>
    public IEnumerable<DutyLoop> Loops() => [new(new DutyKind("relay"), RelayAsync, PauseAsync) { Timeout = null }];

    private Task PauseAsync(CancellationToken token) =>
        Task.Delay(Backoff.After(++_attempts, ShortestPause, LongestPause), time, token);

    private async Task RelayAsync(CancellationToken stoppingToken)
    {
        try
        {
            using ClientWebSocket socket = new();
            if (options.Key is { } key)
            {
                socket.Options.SetRequestHeader("Authorization", $"Bearer {key}");
            }

            await socket.ConnectAsync(AddressAfter(_isResuming ? _stream.Newest : null), stoppingToken).ConfigureAwait(false);
            (_isConnected, _isResuming, _attempts) = (true, true, 0);
            await ReadAsync(socket, stoppingToken).ConfigureAwait(false);
            if ((int?)socket.CloseStatus == TooOldCode)
            {
                // What is between cannot be had here; readers get it where they can.
                _isResuming = false;
                _stream.Break();
            }

            LogLost(options.Upstream.Authority, socket.CloseStatusDescription ?? "");
        }
        catch (Exception exception) when (exception is WebSocketException or HttpRequestException or IOException)
        {
            LogLost(options.Upstream.Authority, exception.GetBaseException().Message);
        }
        finally
        {
            _isConnected = false;
        }
    }

    private Uri AddressAfter(StreamedFlashblock? newest)
    {
        string position = newest is null ? "" : string.Create(
            CultureInfo.InvariantCulture, $"&block_number={newest.BlockNumber}&flashblock_index={newest.Index}&payload_id=0x{newest.PayloadId:x}");
        return new UriBuilder(options.Upstream)
        {
            Scheme = options.Upstream.Scheme == Uri.UriSchemeHttps ? Uri.UriSchemeWss : Uri.UriSchemeWs,
            Path = $"{options.Upstream.AbsolutePath.TrimEnd('/')}/flashblocks",
            Query = $"frames=text&end=true{position}",
        }.Uri;
    }

    private async Task ReadAsync(ClientWebSocket socket, CancellationToken cancellationToken)
    {
        byte[] buffer = new byte[FirstRoom];
        int length = 0;
        while (true)
        {
            ValueWebSocketReceiveResult part = await socket.ReceiveAsync(buffer.AsMemory(length), cancellationToken).ConfigureAwait(false);
            if (part.MessageType == WebSocketMessageType.Close)
            {
                return;
            }

            length += part.Count;
            if (part.EndOfMessage)
            {
                Take(buffer.AsSpan(0, length));
                length = 0;
            }
            else if (length == buffer.Length)
            {
                if (length >= FlashblockFraming.MaxLength)
                {
                    throw new WebSocketException($"a frame is longer than {FlashblockFraming.MaxLength} bytes");
                }

                Array.Resize(ref buffer, Math.Min(buffer.Length * 2, FlashblockFraming.MaxLength));
            }
        }
    }

    private void Take(ReadOnlySpan<byte> text)
    {
        switch (FlashblockJson.Read(text))
        {
            case FrameReading.Flashblock { Frame: var frame }:
                _stream.Publish(new StreamedFlashblock(frame, text.ToArray()));
                break;
            case FrameReading.EndOfSequence end when _stream.Newest is not { IsLast: true } newest || newest.PayloadId != end.PayloadId:
                // The last flashblock of a chunk says so itself.
                _stream.End(end.PayloadId);
                break;
            case FrameReading.Refused refused:
                LogRefused(options.Upstream.Authority, refused.Detail);
                break;
            default:
                break;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The flashblock stream of {Upstream} disconnected: {Reason}")]
    private partial void LogLost(string upstream, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Upstream} sent a frame that is not a valid flashblock: {Reason}")]
    private partial void LogRefused(string upstream, string reason);
}
