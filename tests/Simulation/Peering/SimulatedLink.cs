using Cloud.Network.Links;
using Cloud.Simulation.Runtime;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Simulation.Peering;

/// <summary>A silo's end of a socket. It reads in the silo's turns, so it pauses and dies with the silo.</summary>
internal sealed class SimulatedLink : IPeerLink
{
    private readonly SiloRuntime _process;
    private readonly Func<byte[]?, bool> _write;
    private readonly Queue<byte[]?> _unread = new();
    private IPeerSession? _session;
    private bool _isReading;
    private bool _isClosed;

    /// <summary>Attaches a new link to a silo's router.</summary>
    /// <param name="silo">The silo, in its present life.</param>
    /// <param name="name">The other end.</param>
    /// <param name="isDialed">Whether the silo has dialed.</param>
    /// <param name="write">Takes the silo's frames, and null for their end. False if it has no room.</param>
    internal SimulatedLink(SimulatedSilo silo, string name, bool isDialed, Func<byte[]?, bool> write)
    {
        (_process, Name, IsDialed, _write) = (silo.Runtime!, name, isDialed, write);
        IPeerRouter router = silo.Services.GetRequiredService<IPeerRouter>();
        _process.System.Post(new Action(() => _session = router.Attach(this)));
    }

    public string Name { get; }

    public bool IsDialed { get; }

    /// <summary>Why the router has closed it; null if it has not.</summary>
    internal PeerRefusal? Refusal { get; private set; }

    internal bool IsOpen => !_isClosed && !_process.System.IsDead && !_process.HasCrashed;

    public bool TrySend(ReadOnlyMemory<byte> frame) => IsOpen && _write(frame.ToArray());

    public void Close(PeerRefusal refusal)
    {
        Refusal = refusal;
        Receive(null);
        End();
    }

    /// <summary>A frame arrives, or with null the end of the stream.</summary>
    internal void Receive(byte[]? frame) => _process.System.Post(new Action(() =>
    {
        _unread.Enqueue(frame);
        if (!_isReading)
        {
            _ = ReadAsync();
        }
    }));

    /// <summary>Tells the other end, once, that nothing more comes.</summary>
    internal void End()
    {
        if (!_isClosed)
        {
            _isClosed = true;
            _ = _write(null);
        }
    }

    private async Task ReadAsync()
    {
        _isReading = true;
        while (_unread.TryDequeue(out byte[]? frame))
        {
            if (frame is null)
            {
                End();
                _session!.Dispose();
            }
            else
            {
                await _session!.ReceiveAsync(frame);
            }
        }

        _isReading = false;
    }
}
