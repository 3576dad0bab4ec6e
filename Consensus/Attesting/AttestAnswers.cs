using Cloud.Consensus.Ports;
using Cloud.Protocol.Primitives;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;

namespace Cloud.Consensus.Attesting;

/// <summary>Gives the same answer to the same question, unless asking again can help. For the turns of one validator; calls may interleave.</summary>
/// <remarks>A validator decides once about a payload, so its answer is the only copy of the signature until a tally has it. It is kept for as long as a tally takes it, whatever is asked meanwhile.</remarks>
/// <typeparam name="T">The attestation.</typeparam>
internal sealed class AttestAnswers<T>(ConsensusTimetable timetable, TimeProvider time)
    where T : class
{
    private readonly SortedDictionary<ulong, Dictionary<Hash256, Task<MemberAnswer<T>>>> _slots = [];

    /// <summary>Answers about a payload of a slot that is near.</summary>
    internal async Task<MemberAnswer<T>> OnceAsync(ulong slot, Hash256 payload, Func<Task<MemberAnswer<T>>> attest)
    {
        if (!_slots.TryGetValue(slot, out Dictionary<Hash256, Task<MemberAnswer<T>>>? answers))
        {
            ForgetWhatIsOver();
            _slots.Add(slot, answers = []);
        }

        if (!answers.TryGetValue(payload, out Task<MemberAnswer<T>>? answer))
        {
            if (answers.Count >= PoolCaps.Default.ChunksPerPosition * timetable.Timing.MaxChunksPerSlot)
            {
                return new MemberAnswer<T>(null, "More payloads of the slot than are kept.");
            }

            answers[payload] = answer = attest();
        }

        MemberAnswer<T> reply = await answer;
        if (reply.Attestation is null && reply.MayRetry
            && answers.TryGetValue(payload, out Task<MemberAnswer<T>>? present) && present == answer)
        {
            answers.Remove(payload);
        }

        return reply;
    }

    private void ForgetWhatIsOver()
    {
        while (_slots.Count > 0 && _slots.Keys.First() is var oldest && time.GetUtcNow() > timetable.AttestationDeadline(oldest))
        {
            _slots.Remove(oldest);
        }
    }
}
