using System.Collections.Immutable;
using System.Text;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Committees;

namespace Cloud.Protocol.Proofs;

/// <summary>Asks a rollup's contract for what a proof cannot show by itself.</summary>
/// <param name="l1">The contract.</param>
public sealed class ProofOnL1(IRollupViews l1)
{
    /// <summary>Blocks for each request of logs. Providers refuse longer ranges.</summary>
    private const ulong Page = 500;

    private const ulong FirstWithVetoes = 3;
    private const ulong FirstWithRevocations = 4;
    private const ulong ChallengePeriodTerm = 9;

    private static readonly Hash256 Posted = HashOf("CheckpointProposed(uint256,bytes32,bytes32,uint64,uint64)");
    private static readonly Hash256 Invalidated = HashOf("CheckpointInvalidated(uint256,bytes32,uint8,address)");
    private static readonly Hash256 Pruned = HashOf("ChainPruned(uint256,uint256)");
    private static readonly Hash256 Proven = HashOf("EpochProven(uint256,uint256,bytes32)");

    /// <summary>Adds an epoch's committee, and how far the checkpoint of a proof has come.</summary>
    /// <param name="given">A committee in it stays, unless it is the proof's, and so fails the proof.</param>
    /// <param name="committee">The committee that the signed messages name.</param>
    /// <param name="rungs">The proof's rungs.</param>
    public async Task<ProofTrust> ReadAsync(ProofTrust given, Committee? committee, IEnumerable<ProofRung> rungs)
    {
        ArgumentNullException.ThrowIfNull(given);
        ulong slots = (await CallAsync("epochSlots()").ConfigureAwait(false))[0];
        Bytes drawn = await l1.CallAsync(Encode("committees(uint256)", committee?.Epoch ?? 0), 1).ConfigureAwait(false);
        return given with
        {
            CommitteeCommitment = given.CommitteeCommitment is { } named && named != committee?.Commitment()
                ? named
                : new Hash256(drawn.Span[..Hash256.Length]),
            SlotsPerEpoch = (int)Math.Clamp(slots, 1, int.MaxValue),
            StatusesOnL1 = rungs.OfType<ProofRung.Checkpointed>().FirstOrDefault() is { L1: var anchor }
                ? await CountStatusesAsync(anchor).ConfigureAwait(false)
                : 0,
        };
    }

    /// <summary>Whether a veto holds any proof.</summary>
    public async Task<bool> IsVetoedAsync() =>
        (await CallAsync("VERSION()").ConfigureAwait(false))[0] >= FirstWithVetoes
        && (await CallAsync("payoutOf(uint256)", 0, words: 5).ConfigureAwait(false))[4] != 0;

    /// <summary>The age of a block by L1's clock, in seconds. A retired committee can sign any time.</summary>
    /// <param name="timestamp">The time that the block names.</param>
    /// <param name="epoch">The epoch of the committee that has signed it.</param>
    /// <returns>The age, and the seconds of a slot.</returns>
    public async Task<(double Age, double Slot)> ReadAgeAsync(ulong timestamp, ulong epoch)
    {
        double slot = (await CallAsync("slotDuration()").ConfigureAwait(false))[0];
        double length = slot * (await CallAsync("epochSlots()").ConfigureAwait(false))[0];
        double end = (await CallAsync("genesisTime()").ConfigureAwait(false))[0] + ((epoch + 1.0) * length);
        ulong now = (await l1.FindBlockAsync(isFinal: false).ConfigureAwait(false))!.Value.Time;
        return (now - Math.Min(timestamp, end), slot);
    }

    private static Hash256 HashOf(string signature) => Keccak256.Hash(Encoding.ASCII.GetBytes(signature));

    private static Bytes Encode(string function, ulong? argument) =>
        Bytes.FromHex($"{HashOf(function)}"[..10] + $"{argument:x64}");

    /// <summary>A word beyond 64 bits counts as the largest number.</summary>
    private static ulong[] WordsOf(IEnumerable<byte> data) =>
        [.. data.Chunk(UInt256.Length).Where(static word => word.Length == UInt256.Length)
            .Select(static word => (ulong)UInt256.Min(UInt256.FromBigEndian(word), ulong.MaxValue))];

    private async Task<ulong[]> CallAsync(string function, ulong? argument = null, int words = 1) =>
        WordsOf((await l1.CallAsync(Encode(function, argument), words).ConfigureAwait(false)).ToArray());

    /// <summary>Follows the checkpoint's number up to its proof, since a removed checkpoint frees its number.</summary>
    private async Task<int> CountStatusesAsync(L1Anchor anchor)
    {
        ulong version = (await CallAsync("VERSION()").ConfigureAwait(false))[0];
        ulong head = (await l1.FindBlockAsync(isFinal: false).ConfigureAwait(false))!.Value.Number;

        // After the list's offset and length, each has the last checkpoint that stayed, its L1 block and its time.
        ulong[][] revocations = version < FirstWithRevocations ? []
            : [.. (await CallAsync("revocations()", words: 2).ConfigureAwait(false))[2..].Chunk(3)];
        (ulong number, bool isPosted, bool isNear) = (anchor.Checkpoint, false, false);

        // A false proof could otherwise send the search through all of L1.
        for (ulong from = anchor.BlockNumber; from <= head && (isNear || from == anchor.BlockNumber); from += Page)
        {
            foreach ((ulong block, ImmutableArray<Hash256> topics, Bytes data) in
                await l1.GetLogsAsync(from, Math.Min(head, from + Page - 1)).ConfigureAwait(false))
            {
                Hash256 kind = topics.FirstOrDefault();
                ulong[] values = WordsOf([.. topics.Skip(1).SelectMany(static one => one.ToArray()), .. data.Span]);
                if (values is not [var first, var second, ..])
                {
                    continue;
                }

                if (kind == Posted && first == number)
                {
                    (isPosted, isNear) = (topics.ElementAtOrDefault(2) == anchor.PayloadHash, true);
                }
                else if ((kind == Pruned && first < number) || (kind == Invalidated && first <= number))
                {
                    isPosted = false;
                }
                else if (kind == Proven && second >= number
                    && !revocations.Any(one => one is [var kept, var at, _] && kept < second && block <= at))
                {
                    return !isPosted ? 0 : await IsFinalAsync(version, number, block).ConfigureAwait(false) ? 3 : 2;
                }
            }
        }

        return isPosted ? 1 : 0;
    }

    /// <summary>A veto of an earlier proof takes the later ones back too, so all must be past their periods.</summary>
    private async Task<bool> IsFinalAsync(ulong version, ulong number, ulong provenIn)
    {
        if (await l1.FindBlockAsync(isFinal: true).ConfigureAwait(false) is not var (final, now) || final < provenIn)
        {
            return false;
        }

        if (version < FirstWithVetoes)
        {
            return true;
        }

        ulong period = (await CallAsync("term(uint8)", ChallengePeriodTerm).ConfigureAwait(false))[0];
        for (ulong covered = number; covered > 0;)
        {
            ulong[] proof = await CallAsync("proofOf(uint256)", covered, words: 6).ConfigureAwait(false);
            (ulong from, ulong payableAt, bool isVetoed) = (proof[0], proof[2], proof[5] != 0);
            if (isVetoed || payableAt > now || from - 1 >= covered)
            {
                return false;
            }

            covered = now - payableAt >= period ? 0 : from - 1;
        }

        // A reorganisation can bring back a veto whose lift is not final.
        return (await CallAsync("payoutOf(uint256)", 0, words: 3).ConfigureAwait(false))[2] <= now;
    }
}
