using System.Buffers;
using System.Net.WebSockets;
using System.Text.Json;
using System.Threading.Channels;
using Cloud.Duties;
using Cloud.Execution.Ordering;
using Cloud.Replica.Node;

namespace Cloud.Builder;

/// <summary>Keeps the builder's WebSocket open, once the builder has shown that it is on this chain.</summary>
internal sealed class BuilderStream(EngineClient engine, ReplicaNode replica) : IDutyService
{
    private static readonly TimeSpan Redial = TimeSpan.FromMilliseconds(500);

    private volatile BuilderFault? _outage = new(BuilderFaultKind.Unreachable, "its stream is not connected yet");
    private volatile WaitingFrames? _frames;

    /// <summary>Why there is no stream; null while there is one.</summary>
    internal BuilderFault? Outage => _outage;

    /// <summary>The newest connection's frames, which end with it; null before the first.</summary>
    internal ChannelReader<BuilderFrame>? Frames => _frames?.Reader;

    public IEnumerable<DutyLoop> Loops() =>
        [DutyLoop.Every("builder-stream", Redial, TimeProvider.System, DialAsync) with { Timeout = null }];

    private async Task DialAsync(CancellationToken token)
    {
        try
        {
            _outage = await ReadAsync(token);
        }
        catch (Exception exception)
        {
            // The health check of the builder shows it.
            _outage = EngineClient.Blame(exception);
        }

        _frames?.Complete();
    }

    private async Task<BuilderFault> ReadAsync(CancellationToken token)
    {
        JsonElement reply = await engine.CallAsync("eth_chainId", [], token);
        (ulong theirs, ulong ours) = (reply.GetProperty("result").AsQuantity(), replica.Genesis.Chain.ChainId);
        if (theirs != ours)
        {
            return new(BuilderFaultKind.WrongChain, FormattableString.Invariant($"its chain is {theirs}, not {ours}"));
        }

        using ClientWebSocket socket = new();
        await engine.ConnectAsync(socket, token);
        WaitingFrames frames = _frames = new WaitingFrames();
        _outage = null;
        ArrayBufferWriter<byte> text = new();
        while (await socket.ReceiveAsync(text.GetMemory(16 << 10), token) is
            { MessageType: not WebSocketMessageType.Close } part)
        {
            text.Advance(part.Count);
            if (text.WrittenCount > EngineJson.MaxLength)
            {
                return new(BuilderFaultKind.Malformed, "a frame exceeds 8 MiB");
            }

            if (part.EndOfMessage)
            {
                frames.Add(text.WrittenMemory);
                text.ResetWrittenCount();
            }
        }

        return new(BuilderFaultKind.Unreachable, "it has closed its stream");
    }
}
