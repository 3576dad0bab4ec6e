namespace Cloud.Settlement.Watching;

/// <summary>What readers have learnt of mends that do not fit their checkpoints. Thread-safe.</summary>
/// <remarks>
/// Each false mend makes readers try again, and they must not list or decode all earlier ones for it. Those that no
/// reorganisation reaches take one number for each checkpoint, however many they are. Forgetting costs only time.
/// </remarks>
internal sealed class FalseMends
{
    // About 100 bytes each. L1's blocks that are not firm have room for far fewer, since each mend needs a blob.
    private const int MaxMends = 32_768;

    // About 400 bytes each.
    private const int MaxCheckpoints = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<PostedCheckpoint, ulong> _starts = [];

    // With the L1 block of each.
    private readonly Dictionary<(Hash256 Payload, Hash256 Blobs), ulong> _unfit = [];

    /// <summary>The L1 block below which no mend fits a checkpoint.</summary>
    public ulong StartOf(PostedCheckpoint posted)
    {
        lock (_gate)
        {
            return _starts.GetValueOrDefault(posted, posted.Block.Number);
        }
    }

    /// <summary>Records that no mend below an L1 block fits, and that the checkpoint is posted at its start.</summary>
    public void StartAt(PostedCheckpoint posted, ulong block)
    {
        lock (_gate)
        {
            if (block <= StartOf(posted))
            {
                return;
            }

            if (_starts.Count >= MaxCheckpoints)
            {
                _starts.Clear();
            }

            _starts[posted] = block;
            foreach (((Hash256 payload, Hash256 blobs), ulong mendedIn) in _unfit)
            {
                if (payload == posted.Record.PayloadHash && mendedIn < block)
                {
                    _unfit.Remove((payload, blobs));
                }
            }
        }
    }

    /// <summary>Whether these blobs are known not to fit.</summary>
    public bool Contains(PostedCheckpoint posted, Hash256 blobs)
    {
        lock (_gate)
        {
            return _unfit.ContainsKey((posted.Record.PayloadHash, blobs));
        }
    }

    /// <summary>Records that the blobs of a mend in an L1 block do not fit.</summary>
    public void Add(PostedCheckpoint posted, Hash256 blobs, ulong block)
    {
        lock (_gate)
        {
            if (_unfit.Count >= MaxMends)
            {
                _unfit.Clear();
            }

            _unfit[(posted.Record.PayloadHash, blobs)] = block;
        }
    }
}
