using Cloud.Execution.State;
using Cloud.Replica.Chains;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Following;
using Cloud.Storage;

namespace Cloud.Cli.Proving;

/// <summary>A prover's state folder, which is replaced if L1 removes checkpoints that it holds.</summary>
/// <remarks>The replacement gets its name once it is whole, so a crash at any moment leaves a usable state.</remarks>
/// <param name="data">The prover's data folder, which the caller has locked.</param>
/// <param name="terminal">Is told why the state cannot be replaced.</param>
internal sealed class ProverState(string data, Terminal terminal)
{
    // An attempt can read the whole state, and the prover must have time to veto in between.
    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(10);

    private readonly string _present = Path.Combine(data, "state");
    private readonly string _draft = Path.Combine(data, "state.draft");
    private readonly string _next = Path.Combine(data, "state.next");
    private readonly string _dropped = Path.Combine(data, "state.dropped");
    private DateTimeOffset _retryAt;

    /// <summary>Opens the state, or its replacement if one is ready.</summary>
    public WorldState Open(GenesisConfig genesis)
    {
        Delete(_draft);
        if (Directory.Exists(_next))
        {
            SetAside();
            Move(_next, _present);
        }

        return RebuiltRollup.OpenWorld(_present, genesis);
    }

    /// <summary>Prepares the replacement: the proven state, or else none, which begins with block 0.</summary>
    /// <returns>False if neither is possible now. The old state stays, so that the prover can still veto.</returns>
    public bool TryGoBack(Follower follower, bool hasAllBlobs, CancellationToken token)
    {
        if (terminal.Time.GetUtcNow() < _retryAt)
        {
            return false;
        }

        string obstacle = "that state cannot go back; restart with --blobs and a copy of all blobs";
        try
        {
            // Two states are all that the disk needs room for.
            Delete(_dropped);
            Delete(_next);
            if (TryCopy(follower, hasAllBlobs, token) || hasAllBlobs)
            {
                Move(Directory.CreateDirectory(_draft).FullName, _next);
                return true;
            }
        }
        catch (IOException failure)
        {
            obstacle = $"its proven state cannot be copied: {failure.Message.TrimEnd('.')}";
        }

        _retryAt = terminal.Time.GetUtcNow() + RetryPause;
        terminal.Warn($"L1 has dropped checkpoints whose state is on disk, and {obstacle}. Until that is mended, "
            + (follower.IsRevoked
                ? "this prover neither endorses nor vetoes"
                : "this prover vetoes the later proofs, which it cannot check"));
        Delete(_draft);
        return false;
    }

    private static void Delete(string folder)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private bool TryCopy(Follower follower, bool hasAllBlobs, CancellationToken token)
    {
        // Reading them again may take a day.
        long blobsSince = (terminal.Time.GetUtcNow().AddDays(1) - PublicPeriods.BlobRetention).ToUnixTimeSeconds();
        try
        {
            return follower.TryCopyProvenState(_draft, hasAllBlobs ? 0 : (ulong)blobsSince, token);
        }
        catch (Exception damage) when (damage is InvalidDataException or StateCorruptException)
        {
            terminal.Warn($"the history in {_present} is damaged: {damage.Message}");
            Delete(_draft);
            return false;
        }
    }

    private void SetAside()
    {
        if (Directory.Exists(_present))
        {
            Delete(_dropped);
            Move(_present, _dropped);
        }
    }

    private void Move(string from, string to)
    {
        DurableFolder.Flush(from);
        Directory.Move(from, to);
        DurableFolder.Flush(data);
    }
}
