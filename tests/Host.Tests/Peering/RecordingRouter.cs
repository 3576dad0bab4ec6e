using System.Collections.Immutable;
using System.Threading.Channels;
using Cloud.Network.Links;

namespace Cloud.Host.Tests.Peering;

/// <summary>A router that speaks no protocol: it hands its links and their frames to the test.</summary>
internal sealed class RecordingRouter : IPeerRouter
{
    public int MaxFrameBytes => 100_000;

    public ImmutableArray<PeerState> Peers { get; set; } = [];

    internal Channel<IPeerLink> Links { get; } = Channel.CreateUnbounded<IPeerLink>();

    internal Channel<byte[]> Frames { get; } = Channel.CreateUnbounded<byte[]>();

    public IPeerSession Attach(IPeerLink link)
    {
        Links.Writer.TryWrite(link);
        return new Session(this, link);
    }

    private sealed class Session(RecordingRouter router, IPeerLink link) : IPeerSession
    {
        public int MaxFrameBytes => router.MaxFrameBytes;

        public bool IsTrusted => link.IsDialed;

        public ValueTask ReceiveAsync(ReadOnlyMemory<byte> frame) => router.Frames.Writer.WriteAsync(frame.ToArray());

        public void Refuse(PeerRefusal refusal) => link.Close(refusal);

        public void Dispose()
        {
        }
    }
}
