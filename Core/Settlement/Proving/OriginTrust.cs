using System.Globalization;
using System.Text;
using Cloud.Settlement.Watching;
using Cloud.Storage;
using static System.FormattableString;

namespace Cloud.Settlement.Proving;

/// <summary>Whether a prover may build on the proven state that its follower began with. Not thread-safe.</summary>
/// <remarks>
/// An endorsement on top of a false state would cut that state's challenge period short. A repair gives a prover a
/// new state of a proof that it has checked before, so a file outside the state names the last such proof.
/// </remarks>
/// <param name="account">This prover on L1.</param>
internal sealed class OriginTrust(ProverAccount account)
{
    private readonly string? _file = account.Folder is { } folder ? Path.Combine(folder, "checked") : null;
    private bool _isTrusted;
    private PostedCheckpoint? _recorded;

    /// <summary>Why the prover must not endorse; null if it may.</summary>
    /// <param name="origin">The checkpoint that the follower began with; 0 for the start of the chain.</param>
    /// <param name="now">L1's time, in Unix seconds.</param>
    /// <param name="token">Ends the wait.</param>
    /// <exception cref="IOException">L1 does not answer, or the file cannot be read.</exception>
    public async Task<string?> FindDoubtAsync(ulong origin, ulong now, CancellationToken token)
    {
        _isTrusted = _isTrusted || origin == 0
            || (await account.Reader.FindProofAsync(origin, token).ConfigureAwait(false))?.NeedsNoCheckAt(now) == true
            || await HasCheckedAsync(origin, token).ConfigureAwait(false);
        return _isTrusted ? null
            : $"This prover began with a snapshot of checkpoint {origin}, whose proof is vetoed or in its challenge "
                + "period. It cannot check that proof, and endorses nothing. Start it from an older snapshot.";
    }

    /// <summary>Notes that the follower has executed the chain up to the end of a proof.</summary>
    /// <exception cref="StorageException">The file cannot be written.</exception>
    public void Record(PostedCheckpoint proven)
    {
        if (_isTrusted && _file is not null && proven != _recorded)
        {
            DurableFile.Write(_file, Encoding.ASCII.GetBytes(Invariant($"{proven.Number} {proven.Record.Hash()}\n")));
            _recorded = proven;
        }
    }

    /// <summary>A checkpoint commits to all before it, so one that is still proven vouches for them.</summary>
    private async Task<bool> HasCheckedAsync(ulong origin, CancellationToken token) =>
        File.Exists(_file)
        && DurableFile.Read(_file).Split(' ', StringSplitOptions.TrimEntries) is [var first, var second]
        && ulong.TryParse(first, CultureInfo.InvariantCulture, out ulong number)
        && Hash256.TryParse(second, null, out Hash256 hash)
        && origin <= number
        && await account.Reader.FindProofEndAsync(number, token).ConfigureAwait(false) == hash;
}
