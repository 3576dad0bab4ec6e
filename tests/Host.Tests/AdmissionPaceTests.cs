using Cloud.Silo.Admission;

namespace Cloud.Host.Tests;

/// <summary>The rule against a model of the stages behind the builder. Loads are shares of the capacity.</summary>
public sealed class AdmissionPaceTests
{
    private const int Steps = AdmissionPace.StepsPerSlot;
    private const int BlobsPerSlot = 54;
    private static readonly TimeSpan Slot = TimeSpan.FromSeconds(72);

    [Theory]
    [InlineData(0.05)]
    [InlineData(0.4)]
    public void Twice_what_blob_proofs_keep_up_with_is_cut_to_that_and_they_stay_within_two_slots(double sustained)
    {
        AdmissionPace pace = new(Slot, 50);
        Queue<(int Step, double Work)> waiting = [];
        (double share, double admitted, double done) = (1, 0, 0);
        for (int step = 0; step < 50 * Steps; step++)
        {
            double load = Math.Min(share, 2 * sustained);
            waiting.Enqueue((step, load));
            admitted += load;

            // Building takes half of the CPU at the sustained rate, and proofs get what it leaves.
            for (done += Math.Max(0, (2 * sustained) - load); waiting.Count > 0 && done >= waiting.Peek().Work;)
            {
                done -= waiting.Dequeue().Work;
            }

            done = waiting.Count == 0 ? 0 : done;
            TimeSpan lag = waiting.Count == 0 ? default : Slot / Steps * (step + 1 - waiting.Peek().Step);
            Assert.InRange(lag, TimeSpan.Zero, Slot * 2);
            int blobs = (int)((waiting.Sum(static one => one.Work) - done) * 10 / sustained);
            share = pace.Step(new SettlementLag { Proofs = (blobs, lag) }, load);
        }

        Assert.InRange(admitted / (50 * Steps), 0.9 * sustained, 1.05 * sustained);
    }

    [Theory]
    [InlineData(0.1)]
    [InlineData(0.5)]
    public void Twice_what_L1_takes_is_cut_to_that_far_below_the_bound(double sustained)
    {
        List<(double Load, int Unposted)> slots = RunOnL1(200, 2 * sustained, _ => sustained);
        Assert.InRange(slots.Average(static slot => slot.Load), 0.8 * sustained, 1.05 * sustained);
        Assert.InRange(slots.Max(static slot => slot.Unposted), 3, 10);
    }

    [Fact]
    public void A_limit_from_a_slow_start_of_L1_is_lifted_within_five_slots()
    {
        List<(double Load, int Unposted)> slots = RunOnL1(30, 0.3, static slot => slot < 6 ? 0.16 : 1);
        Assert.InRange(slots.Min(static slot => slot.Load), 0, 0.22);
        Assert.All(slots[11..], static slot => Assert.Equal(0.3, slot.Load, 6));
    }

    [Fact]
    public void An_outage_slows_admission_only_in_the_second_half_of_the_bound_and_it_recovers_with_the_backlog()
    {
        List<(double Load, int Unposted)> slots = RunOnL1(110, 0.5, static slot => slot < 48 ? 0 : 1.5);
        Assert.All(slots[..36], static slot => Assert.Equal(0.5, slot.Load, 6));
        Assert.All(
            slots[38..48].Zip(slots[39..48]), static two =>
                Assert.InRange(two.First.Load - two.Second.Load, 0.01, 0.05));
        Assert.All(slots[70..], static slot => Assert.Equal(0.5, slot.Load, 6));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_prover_that_falls_behind_lowers_the_limit_and_one_that_stands_does_not(bool isSecond)
    {
        Assert.InRange(ShareAfter(static slot => slot / 2), Throttle.Least, 0.3);
        Assert.Equal(1, ShareAfter(static slot => slot - 1));
        Assert.Equal(1, ShareAfter(static _ => 0));

        double ShareAfter(Func<ulong, ulong> followed)
        {
            AdmissionPace pace = new(Slot, 50);
            double share = 1;
            for (ulong step = Steps; step < 11 * Steps; step++)
            {
                ulong slot = step / Steps;
                SettlementLag lag = isSecond ? new() { Locked = 12 * slot, Verified = 12 * followed(slot) } : new()
                {
                    Posted = slot, Followed = followed(slot), UnfollowedBlocks = 12 * (slot - followed(slot)),
                };
                share = pace.Step(lag, Math.Min(share, 0.5));
            }

            return share;
        }
    }

    [Fact]
    public void Blobs_count_as_waiting_only_from_the_first_proof_of_the_process_on()
    {
        ProofQueue queue = new();
        DateTimeOffset start = DateTimeOffset.UnixEpoch;
        (TaskCompletionSource first, TaskCompletionSource second) = (new(), new());
        queue.Add(start, [first.Task, second.Task]);
        Assert.Equal((2, TimeSpan.Zero), queue.At(start + Slot));
        first.SetResult();
        Assert.Equal((1, TimeSpan.Zero), queue.At(start + (Slot * 2)));
        Assert.Equal((1, Slot), queue.At(start + (Slot * 3)));
    }

    private static List<(double Load, int Unposted)> RunOnL1(int count, double offered, Func<int, double> takes)
    {
        AdmissionPace pace = new(Slot, 50);
        List<(double Load, int Unposted)> slots = [];
        Queue<int> unposted = [];
        (double share, double room, ulong posted) = (1, 0, 0);
        for (int slot = 0; slot < count; slot++)
        {
            double load = Math.Min(share, offered);
            for (room += takes(slot) * BlobsPerSlot; unposted.Count > 0 && room >= unposted.Peek(); posted++)
            {
                room -= unposted.Dequeue();
            }

            room = unposted.Count == 0 ? 0 : room;
            unposted.Enqueue((int)Math.Ceiling(load * BlobsPerSlot));
            slots.Add((load, unposted.Count));
            SettlementLag lag = new() { Posted = posted, Unposted = unposted.Count, UnpostedBlobs = unposted.Sum() };
            for (int step = 0; step < Steps; step++)
            {
                share = pace.Step(lag, load);
            }
        }

        return slots;
    }
}
