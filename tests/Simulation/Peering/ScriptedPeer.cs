using Cloud.Network.Gossiping;
using Cloud.Network.Links;
using Cloud.Protocol.Messages;
using Cloud.Simulation.Pipeline;

namespace Cloud.Simulation.Peering;

/// <summary>A peer that has dialed a silo, and sends whatever a scenario says.</summary>
internal sealed class ScriptedPeer
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(10);

    private readonly SimulatedPipeline _pipeline;
    private readonly SimulatedLink _link;
    private readonly byte[] _nonce = new byte[Handshake.NonceLength];
    private byte[] _silosNonce = [];

    internal ScriptedPeer(SimulatedPipeline pipeline, int silo)
    {
        _pipeline = pipeline;
        pipeline.Context.Random.NextBytes(_nonce);
        _link = new SimulatedLink(pipeline.Context.Silos[silo], "a scripted peer", isDialed: false, Read);
    }

    /// <summary>Gets the silo's frames, in the silo's turns.</summary>
    internal Action<PeerFrame>? OnFrame { get; set; }

    /// <summary>What it answers to every pull; null for nothing at all.</summary>
    internal byte[][]? Answer { get; set; }

    /// <summary>Whether its queue is full from now on.</summary>
    internal bool IsStuck { get; set; }

    internal bool IsOpen => _link.IsOpen;

    /// <summary>Whether the silo has admitted it.</summary>
    internal bool IsAdmitted { get; private set; }

    /// <summary>Why the silo has closed the link; null if it has not.</summary>
    internal PeerRefusal? Refusal => _link.Refusal;

    /// <summary>The fault that the silo's last frame has named; null for none.</summary>
    internal PeerFault? Goodbye { get; private set; }

    /// <summary>The first frame of an honest peer.</summary>
    internal PeerFrame Hello => new(
        FrameKind.Hello,
        [
            Handshake.Version, _pipeline.Genesis.Context.ChainId, (ulong)_pipeline.Now.ToUnixTimeMilliseconds(),
            (ulong)_pipeline.Genesis.Ingest,
        ],
        [Address.AsSpan(_pipeline.Genesis.Rollup).ToArray(), new PeerOptions().Genesis.ToArray(), _nonce]);

    /// <summary>Dials and shakes hands: as a member with a key, else as a follower.</summary>
    internal static async Task<ScriptedPeer> ConnectAsync(SimulatedPipeline pipeline, int silo, Address? key = null)
    {
        ScriptedPeer peer = new(pipeline, silo);
        await peer.SendAsync(peer.Hello);
        await peer.SendAsync(key is { } member ? peer.ProofOf(member) : new PeerFrame(FrameKind.Proof, [], []));
        return peer;
    }

    /// <summary>The second frame of a member, once the silo's hello has come.</summary>
    internal PeerFrame ProofOf(Address key)
    {
        PeerNote signed = new(_pipeline.Genesis.Context, 0, 0, 0, 1, (byte[])[.. _nonce, .. _silosNonce]);
        byte[] signature = SimulatedSignatures.Sign(key, signed.ToMessage().Digest).ToArray();
        return new(FrameKind.Proof, [], [Address.AsSpan(key).ToArray(), signature]);
    }

    internal void Send(byte[] frame) => _link.Receive(frame);

    internal void Gossip(params IMessage[] messages) => Send(
        new PeerFrame(FrameKind.Gossip, [], [.. messages.Select(static one => GossipItem.Of(one).Encode())]).Encode());

    /// <summary>Sends a frame, and gives the silo the time to handle it.</summary>
    internal Task SendAsync(PeerFrame frame)
    {
        Send(frame.Encode());
        return _pipeline.Delay(Moment);
    }

    private bool Read(byte[]? bytes)
    {
        if (bytes is null || IsStuck)
        {
            return false;
        }

        PeerFrame frame = PeerFrame.Decode(bytes)!;
        _silosNonce = frame.Kind == FrameKind.Hello ? frame.Items[^1] : _silosNonce;
        IsAdmitted |= frame.Kind == FrameKind.Proof;
        Goodbye = frame.Kind == FrameKind.Goodbye ? (PeerFault)frame.Numbers[0] : Goodbye;
        OnFrame?.Invoke(frame);
        if (frame.Kind == FrameKind.Request && Answer is { } items)
        {
            Send(new PeerFrame(FrameKind.Answer, [frame.Numbers[0]], [.. items]).Encode());
        }

        return true;
    }
}
