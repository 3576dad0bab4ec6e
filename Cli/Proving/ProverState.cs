using Cloud.Deployment.Genesis;
using Cloud.Execution.State;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Following;
using Cloud.Storage;

namespace Cloud.Cli.Proving;

/// <summary>A prover's state folder, which begins anew if L1 removes more than its history can undo.</summary>
/// <param name="data">The prover's data folder, which the caller has locked.</param>
/// <param name="terminal">Is told why the state cannot begin anew.</param>
internal sealed class ProverState(string data, Terminal terminal)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);

    private readonly string _present = Path.Combine(data, "state");
    private readonly string _next = Path.Combine(data, "state.next");
    private readonly string _dropped = Path.Combine(data, "state.dropped");
    private DateTimeOffset _triesAt;

    /// <summary>Opens the state, or its replacement if there is one.</summary>
    public WorldState Open(GenesisConfig genesis)
    {
        if (Directory.Exists(_next))
        {
            SetAside();
            Move(_next, _present);
        }

        return RebuiltRollup.OpenWorld(_present, genesis);
    }

    /// <summary>Prepares an empty replacement, which begins with block 0.</summary>
    /// <returns>False without the blobs for that. The old state stays, so that the prover can still veto.</returns>
    public async Task<bool> TryStartOverAsync(Follower follower, CancellationToken token)
    {
        if (terminal.Time.GetUtcNow() < _triesAt)
        {
            return false;
        }

        if (await follower.HasOldestBlobsAsync(token).ConfigureAwait(false))
        {
            Directory.CreateDirectory(_next);
            return true;
        }

        _triesAt = terminal.Time.GetUtcNow() + RetryInterval;
        terminal.Warn("the state on disk cannot go back, and the first checkpoint cannot be read; restart with --blobs "
            + "and a copy of all blobs. Until then, "
            + (follower is { IsRevoked: false, Halt.Cause: HaltCause.Obstructed }
                ? "this prover vetoes the later proofs, which it cannot check"
                : "this prover neither endorses nor vetoes"));
        return false;
    }

    private void SetAside()
    {
        if (Directory.Exists(_present))
        {
            if (Directory.Exists(_dropped))
            {
                Directory.Delete(_dropped, recursive: true);
            }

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
