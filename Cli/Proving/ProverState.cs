using Cloud.Execution.State;
using Cloud.Replica.Chains;
using Cloud.Replica.Genesis;
using Cloud.Settlement.Following;
using Cloud.Storage;

namespace Cloud.Cli.Proving;

/// <summary>A prover's state folder, which is replaced if L1 removes checkpoints that it holds.</summary>
/// <remarks>The replacement gets its name once it is whole, so a crash at any moment leaves a usable state.</remarks>
/// <param name="data">The prover's data folder, which the caller has locked.</param>
internal sealed class ProverState(string data)
{
    private readonly string _present = Path.Combine(data, "state");
    private readonly string _next = Path.Combine(data, "state.next");

    /// <summary>Opens the state, or its replacement if one is ready.</summary>
    public WorldState Open(GenesisConfig genesis)
    {
        if (Directory.Exists(_next))
        {
            Delete(_present);
            Move(_next, _present);
        }

        return RebuiltRollup.OpenWorld(_present, genesis);
    }

    /// <summary>Prepares the replacement: the proven state, or else none, which begins with block 0.</summary>
    /// <returns>False if neither is possible. The old state then stays, so that the prover can still veto.</returns>
    public bool TryGoBack(Follower follower, bool hasAllBlobs, CancellationToken token)
    {
        string draft = Path.Combine(data, "state.draft");
        Delete(draft);
        if (!follower.TryCopyProvenState(draft, token) && !hasAllBlobs)
        {
            return false;
        }

        Move(Directory.CreateDirectory(draft).FullName, _next);
        return true;
    }

    private static void Delete(string folder)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private void Move(string from, string to)
    {
        DurableFolder.Flush(from);
        Directory.Move(from, to);
        DurableFolder.Flush(data);
    }
}
