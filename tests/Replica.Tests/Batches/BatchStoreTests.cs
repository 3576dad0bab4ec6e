using Cloud.Duties.Memory;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Tests.Support;
using Cloud.Replica.Batches;

namespace Cloud.Replica.Tests.Batches;

public sealed class BatchStoreTests
{
    private readonly TestBatches _batches = new();
    private readonly BatchStore _store;

    public BatchStoreTests() => _store = new BatchStore(_batches.Rules, _batches.Timetable);

    private DateTimeOffset Expiry => _batches.Now + _batches.Rules.Lifetime;

    [Fact]
    public void A_batch_is_served_from_when_it_is_stored_ranked_from_when_it_is_certified_and_both_until_it_expires()
    {
        Batch batch = _batches.Make();
        Assert.Null(_store.Certify(_batches.Certify(batch)));
        Assert.True(_store.Add(batch));
        Assert.False(_store.Add(batch));
        Assert.Equal((batch, null), _store.Find(batch.Header.Hash));
        Assert.Null(RankOf(batch.Hashes[0]));
        Assert.Same(batch, _store.Certify(_batches.Certify(batch)));
        Assert.Empty(_store.Expire(Expiry));
        Assert.NotNull(RankOf(batch.Hashes[0]));
        Assert.Equal([batch], _store.Expire(Expiry.AddMilliseconds(1)));
        Assert.Equal((0, null, null), (_store.Count, RankOf(batch.Hashes[0]), _store.NextExpiry));
    }

    [Fact]
    public void A_producer_may_fill_its_budget_exactly_and_gets_it_back_when_a_batch_is_built_or_expires()
    {
        (Batch first, Batch second, Batch third) = (_batches.Make([new byte[600]]), _batches.Make([new byte[400]], round: 1), _batches.Make([new byte[401]], round: 2));
        _store.Add(first);
        Assert.Null(_store.CheckBudget(first.Header, _ => false));
        Assert.Null(_store.CheckBudget(second.Header, _ => false));
        Assert.Null(_store.CheckBudget(_batches.Make([new byte[1000]], producer: _batches.Members[1]).Header, _ => false));
        BatchRefusal refusal = _store.CheckBudget(third.Header, _ => false)!;
        Assert.Equal(new BatchRefusal(BatchFault.ProducerBudgetExceeded, $"600 of 1000 bytes wait; there is room when a batch is built, or after {first.Header.Expiry}"), refusal);
        _store.Add(second);
        _store.Expire(Expiry.AddMilliseconds(1));
        Assert.Null(_store.CheckBudget(third.Header, _ => false));
        Assert.Null(_store.CheckBudget(_batches.Make([new byte[1000]], round: 3).Header, batch => batch == second));
        Assert.Same(second, _store.Find(second.Header.Hash).Batch);
    }

    [Fact]
    public void A_producer_gets_half_of_the_memory_that_the_others_leave_and_has_it_back_after_the_expiry()
    {
        BatchStore store = new(_batches.Rules, _batches.Timetable) { Memory = new MemoryShare(20_000) };
        uint round = 0;
        for (; store.CheckMemory(_batches.Make([new byte[900]], round)) is null; round++)
        {
            store.Add(_batches.Make([new byte[900]], round));
        }

        Assert.InRange(store.Memory.Used, 7_000, 10_000);
        Assert.Null(store.CheckMemory(_batches.Make([new byte[900]], producer: _batches.Members[1])));
        store.Expire(Expiry.AddHours(1));
        Assert.Equal(0, store.Memory.Used);
        Assert.Null(store.CheckMemory(_batches.Make([new byte[900]], round)));
    }

    [Fact]
    public void A_producer_whose_batches_are_all_ordered_gets_one_more_also_without_memory()
    {
        BatchStore store = new(_batches.Rules, _batches.Timetable) { Memory = new MemoryShare(0) };
        (Batch first, Batch second) = (_batches.Make(), _batches.Make(round: 1));
        Assert.Null(store.CheckMemory(first));
        store.Add(first);
        Assert.Equal(BatchFault.ProducerBudgetExceeded, store.CheckMemory(second)?.Fault);
        store.Release(first.Header.Hash, wasOrdered: true);
        Assert.Null(store.CheckMemory(second));
    }

    [Fact]
    public void Older_rounds_come_first_whenever_they_arrive_and_each_producer_is_first_as_often()
    {
        Batch[] all = [.. Enumerable.Range(0, 400).Reverse().Select(i => Certified(_batches.Make([BitConverter.GetBytes(i), BitConverter.GetBytes(-1 - i)], (uint)(i / 4), _batches.Members[i % 4])))];
        Batch[] ordered = [.. all.OrderBy(batch => RankOf(batch.Hashes[0]))];
        Assert.Equal(all.Select(batch => batch.Header.Round.Index).Order(), ordered.Select(batch => batch.Header.Round.Index));
        Assert.All(all, batch => Assert.Equal(RankOf(batch.Hashes[0]) + 1, RankOf(batch.Hashes[1])));
        Assert.All(_batches.Members, member => Assert.InRange(ordered.Chunk(4).Count(round => round[0].Header.Producer == member), 12, 38));
    }

    [Fact]
    public void A_duplicate_counts_where_it_came_first_and_in_the_other_batch_when_that_one_expires()
    {
        Batch first = Certified(_batches.Make());
        Batch second = Certified(_batches.Make([_batches.Transfer(1), _batches.Transfer(0)], round: 1));
        Assert.Equal(first.Header, _store.PlaceOf(first.Hashes[0])?.Certificate.Header);
        _store.Expire(Expiry.AddMilliseconds(1));
        Assert.Equal(new BatchPlace(_batches.Certify(second), 1), _store.PlaceOf(first.Hashes[0]));
    }

    [Fact]
    public void Only_the_accepted_lists_of_unlocked_slots_and_their_batches_outlast_their_expiry()
    {
        (Batch named, Batch other) = (Certified(_batches.Make()), Certified(_batches.Make(round: 1)));
        Batch accepted = Certified(List(0, null, _batches.Certify(named)));
        Batch rival = List(1, null, _batches.Certify(other));
        _store.Add(rival);
        Assert.Equal([other, rival], _store.Expire(Expiry.AddHours(1), [3]).ToHashSet());
        Assert.Empty(_store.Expire(Expiry.AddHours(2), [3]));
        Assert.Equal([named, accepted], _store.Expire(Expiry.AddHours(3), [4]).ToHashSet());
    }

    [Fact]
    public void A_slot_has_at_most_4_MiB_of_lists_without_a_certificate()
    {
        BatchCertificate[] full = [.. Enumerable.Repeat(_batches.Certify(_batches.Make()), BatchList.MaxCertificates)];
        List<Batch> lists = [List(0, null, full)];
        while (lists.Sum(static list => list.Header.Length) <= 4 << 20)
        {
            Assert.Null(_store.CheckBudget(lists[^1].Header, _store.WasOrdered));
            _store.Add(lists[^1]);
            lists.Add(List((uint)lists.Count, _batches.Certify(lists[^1]), full));
        }

        Assert.Equal(BatchFault.ProducerBudgetExceeded, _store.CheckBudget(lists[^1].Header, _store.WasOrdered)?.Fault);
        _store.Certify(_batches.Certify(lists[1]));
        Assert.Null(_store.CheckBudget(lists[^1].Header, _store.WasOrdered));
    }

    private Batch List(uint round, BatchCertificate? parent, params BatchCertificate[] named) =>
        _batches.Validator.Lists.Make(new BatchRound(3, round), _batches.Members[0], parent, [.. named]).Batch;

    private Batch Certified(Batch batch)
    {
        _store.Add(batch);
        return _store.Certify(_batches.Certify(batch))!;
    }

    private long? RankOf(Hash256 transaction) => _store.TryRank(in transaction, out long rank) ? rank : null;
}
