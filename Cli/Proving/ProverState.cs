using Cloud.Execution.State;
using Cloud.Replica.Chains;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Following;
using Cloud.Storage;

namespace Cloud.Cli.Proving;

/// <summary>A prover's state folder, which begins anew if L1 removes more than its history can undo.</summary>
/// <param name="data">The prover's data folder, which the caller has locked.</param>
/// <param name="terminal">Is told why the state cannot begin anew.</param>
internal sealed class ProverState(string data, Terminal terminal)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(10);

    private readonly string _present = Path.Combine(data, "state");
    private readonly string _next = Path.Combine(data, "state.next");
    private readonly string _dropped = Path.Combine(data, "state.dropped");
    private DateTimeOffset _warnsAt;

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
    public bool TryStartOver(Follower follower, bool hasAllBlobs)
    {
        if (hasAllBlobs)
        {
            Directory.CreateDirectory(_next);
        }
        else if (terminal.Time.GetUtcNow() >= _warnsAt)
        {
            _warnsAt = terminal.Time.GetUtcNow() + WarningInterval;
            terminal.Warn("the state on disk is of checkpoints that L1 does not have, and cannot go back; restart "
                + "with --blobs and a copy of all blobs. Until then, "
                + (follower.IsRevoked || follower.Halt?.Cause == HaltCause.LocalFault
                    ? "this prover neither endorses nor vetoes"
                    : "this prover vetoes the later proofs, which it cannot check"));
        }

        return hasAllBlobs;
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
