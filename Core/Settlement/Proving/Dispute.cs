using System.Collections.Immutable;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.Protocol.Committees;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Proving;

/// <summary>An unproven posting to which enough provers object for a roll-back.</summary>
/// <param name="L1ChainId">L1's chain id.</param>
/// <param name="Rollup">The rollup.</param>
/// <param name="State">The contract.</param>
/// <param name="Statement">What the provers have approved.</param>
internal sealed record Dispute(ulong L1ChainId, Address Rollup, RollupState State, DropStatement Statement)
{
    /// <summary>The first checkpoint that a roll-back removes.</summary>
    internal PostedCheckpoint First => State.At(Statement.Number)!;

    /// <summary>The posting's last checkpoint, whose committee votes.</summary>
    internal CheckpointRecord Entry =>
        State.Checkpoints.First(posted => posted.Number >= Statement.Number && !posted.Record.IsInsideBatch).Record;

    /// <summary>Finds all of them, oldest first.</summary>
    /// <exception cref="IOException">L1 has not answered.</exception>
    internal static async Task<List<Dispute>> FindAsync(
        ProofReader reader, ulong l1ChainId, Address rollup, RollupState state, CancellationToken token)
    {
        List<Dispute> found = [];
        ProvingTerms terms = await reader.ReadTermsAsync(token).ConfigureAwait(false);
        foreach (DropStatement drop in DropStatement.AllOf(l1ChainId, rollup, state))
        {
            foreach (ProvingTerms open in terms.Open())
            {
                ImmutableHashSet<int> places =
                    await reader.ReadApprovalsAsync(open, drop.Hash, token).ConfigureAwait(false);
                if (open.Set.IsEnough(places) || open.Set.IsBlocking(places))
                {
                    found.Add(new Dispute(l1ChainId, rollup, state, drop));
                    break;
                }
            }
        }

        return found;
    }

    /// <summary>Signs the votes of some members, and returns the call that casts them.</summary>
    /// <remarks>No vote can contradict another signature, so none needs slashing protection.</remarks>
    /// <exception cref="IOException">A signer has failed.</exception>
    internal async Task<Bytes> VoteAsync(Committee committee, IEnumerable<IL1Signer> members, CancellationToken token)
    {
        byte[] message = RollupDigests.RollBack(L1ChainId, Rollup, Statement.Hash);
        ImmutableSortedDictionary<int, Signature> votes = ImmutableSortedDictionary<int, Signature>.Empty;
        foreach (IL1Signer member in members)
        {
            SigningOutcome outcome = await member.SignAsync(message, token).ConfigureAwait(false);
            votes = outcome is SigningOutcome.Signed signed
                ? votes.SetItem(committee.IndexOf(member.Address), signed.Signature)
                : throw new IOException(((SigningOutcome.Failed)outcome).Message);
        }

        CheckpointRecord parent = State.At(Statement.Number - 1)!.Record;
        return RepairCalls.RollBack(Statement.Number, Entry, parent, committee, EpochStatement.Proof(votes));
    }
}
