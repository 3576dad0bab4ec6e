using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;

namespace Cloud.Consensus.Attesting;

/// <summary>Gives the same answer to the same payload, unless asking again can help.</summary>
/// <remarks>
/// A validator decides once about a payload, so its answer is the only copy of the signature until a tally has it.
/// The answer is kept until the slot's attestation deadline, whatever is asked meanwhile.
/// </remarks>
internal sealed class MemberAnswers(ConsensusTimetable timetable)
{
    private static readonly MemberEffect.Answer TooMany =
        new(new MemberOutcome.Declined("More payloads of the slot than are kept."));

    private readonly SortedDictionary<ulong, Dictionary<Hash256, MemberEffect>> _slots = [];

    /// <summary>How a request for a payload ends at once. Null if it is the first, which then has to decide.</summary>
    public MemberEffect? Begin(long request, ulong slot, Hash256 payload, DateTimeOffset now)
    {
        if (!_slots.TryGetValue(slot, out Dictionary<Hash256, MemberEffect>? answers))
        {
            while (_slots.Count > 0 && _slots.Keys.First() is var oldest && now > timetable.AttestationDeadline(oldest))
            {
                _slots.Remove(oldest);
            }

            _slots.Add(slot, answers = []);
        }

        if (answers.TryGetValue(payload, out MemberEffect? known))
        {
            return known;
        }

        if (answers.Count >= PoolCaps.Default.ChunksPerPosition * timetable.Timing.MaxChunksPerSlot)
        {
            return TooMany;
        }

        answers.Add(payload, new MemberEffect.Join(request));
        return null;
    }

    /// <summary>Takes the answer of the request that had to decide.</summary>
    public void End(long request, ulong slot, Hash256 payload, MemberEffect.Answer answer)
    {
        if (!_slots.TryGetValue(slot, out Dictionary<Hash256, MemberEffect>? answers)
            || answers.GetValueOrDefault(payload) != new MemberEffect.Join(request))
        {
            return;
        }

        if (answer.Outcome is MemberOutcome.Declined { MayRetry: true })
        {
            answers.Remove(payload);
        }
        else
        {
            answers[payload] = answer;
        }
    }
}
