using Cloud.L1.Sending;
using Cloud.Settlement.Publishing;

namespace Cloud.Settlement.Tests.Publishing;

public sealed class PublicationQueueTests
{
    private readonly HeldStore _store = new();
    private readonly PublicationQueue _queue;

    public PublicationQueueTests() =>
        _queue = new PublicationQueue(_store, new PublisherOptions { ChainId = 1, Rollup = default });

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_slow_read_does_not_hide_a_write_that_ended_before_it()
    {
        PublicationLedger seen = await _queue.ReadAsync(Token);
        (TaskCompletionSource writeStarts, TaskCompletionSource readEnds) = (new(), new());
        (_store.BeforeWrite, _store.AfterRead) = (writeStarts.Task, readEnds.Task);
        Task write = ChangeAsync(seen);
        Task read = _queue.ReadAsync(Token).AsTask();

        writeStarts.SetResult();
        await write;
        readEnds.SetResult();
        await read;

        Assert.Equal(seen.Version + 1, (await _queue.ReadAsync(Token)).Version);
    }

    [Fact]
    public async Task A_read_during_a_write_whose_answer_is_lost_does_not_hide_that_write()
    {
        PublicationLedger seen = await _queue.ReadAsync(Token);
        TaskCompletionSource writeStarts = new();
        (_store.BeforeWrite, _store.AfterWrite) = (writeStarts.Task, Task.FromException(new TimeoutException()));
        Task write = ChangeAsync(seen);
        await _queue.ReadAsync(Token);

        writeStarts.SetResult();
        await Assert.ThrowsAsync<TimeoutException>(() => write);

        Assert.Equal(seen.Version + 1, (await _queue.ReadAsync(Token)).Version);
    }

    [Fact]
    public Task A_slow_write_does_not_hide_the_next_one() => AssertSecondWriteIsSeenAsync(ChangeAsync);

    [Fact]
    public Task A_slow_write_does_not_hide_what_another_publisher_wrote_on_top_of_it() =>
        AssertSecondWriteIsSeenAsync(async seen =>
        {
            Assert.True(await _store.TryWriteAsync(seen with { Version = seen.Version + 2 }, Token));
            await _queue.ReadAsync(Token);
        });

    [Fact]
    public async Task A_slow_read_does_not_hide_what_another_publisher_wrote_after_a_handover()
    {
        TaskCompletionSource readEnds = new();
        _store.AfterRead = readEnds.Task;
        Task<PublicationLedger> read = _queue.ReadAsync(Token).AsTask();
        _queue.Forget();
        await _store.TryWriteAsync(PublicationLedger.Empty with { Version = 1 }, Token);

        readEnds.SetResult();
        await read;

        Assert.Equal((await read).Version + 1, (await _queue.ReadAsync(Token)).Version);
    }

    [Fact]
    public async Task A_ledger_that_was_read_or_written_is_not_read_again()
    {
        await ChangeAsync(await _queue.ReadAsync(Token));
        await _queue.ReadAsync(Token);

        Assert.Equal(1, _store.Reads);
    }

    [Fact]
    public async Task A_store_that_refuses_every_write_ends_the_change_with_the_cause()
    {
        _store.Refusals = 10_000;
        IOException failure =
            await Assert.ThrowsAsync<IOException>(async () => await ChangeAsync(await _queue.ReadAsync(Token)));
        Assert.Contains("publisher's queue", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Makes a second write while the answer to a first one is on its way.</summary>
    private async Task AssertSecondWriteIsSeenAsync(Func<PublicationLedger, Task> writeSecond)
    {
        PublicationLedger seen = await _queue.ReadAsync(Token);
        TaskCompletionSource firstEnds = new();
        _store.AfterWrite = firstEnds.Task;
        Task first = ChangeAsync(seen);
        _store.AfterWrite = Task.CompletedTask;
        await writeSecond(seen);

        firstEnds.SetResult();
        await first;

        Assert.Equal(seen.Version + 2, (await _queue.ReadAsync(Token)).Version);
    }

    private Task<PublicationLedger?> ChangeAsync(PublicationLedger seen) =>
        _queue.TryChangeAsync(seen, static ledger => ledger, Token);

    /// <summary>A store whose requests and answers travel for as long as the test wants.</summary>
    private sealed class HeldStore : IPublicationStore
    {
        private readonly MemoryPublicationStore _inner = new();

        internal Task AfterRead { get; set; } = Task.CompletedTask;

        internal int Refusals { get; set; }

        internal Task BeforeWrite { get; set; } = Task.CompletedTask;

        internal Task AfterWrite { get; set; } = Task.CompletedTask;

        internal int Reads => _inner.Reads;

        public async ValueTask<PublicationLedger> ReadAsync(CancellationToken cancellationToken = default)
        {
            PublicationLedger ledger = await _inner.ReadAsync(cancellationToken);
            await AfterRead;
            return ledger;
        }

        public async ValueTask<bool> TryWriteAsync(
            PublicationLedger ledger, CancellationToken cancellationToken = default)
        {
            await BeforeWrite;
            bool isWritten = Refusals-- <= 0 && await _inner.TryWriteAsync(ledger, cancellationToken);
            await AfterWrite;
            return isWritten;
        }

        public ValueTask PutAsync(PublicationPayload payload, CancellationToken cancellationToken = default) =>
            _inner.PutAsync(payload, cancellationToken);

        public ValueTask<PublicationPayload?> GetAsync(
            Hash256 checkpoint, CancellationToken cancellationToken = default) =>
            _inner.GetAsync(checkpoint, cancellationToken);

        public ValueTask RemoveAsync(Hash256 checkpoint, CancellationToken cancellationToken = default) =>
            _inner.RemoveAsync(checkpoint, cancellationToken);
    }
}
