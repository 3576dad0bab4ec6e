using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Execution.Inclusion;
using Cloud.Execution.Pool;
using Cloud.Replica.Ingress;
using Cloud.Replica.Node;
using Cloud.Silo.Health;
using Cloud.Storage;

namespace Cloud.Fleet;

/// <summary>The mempool of a rollup that moves: what waits for a nonce, for funds or for a lower base fee.</summary>
/// <param name="Block">The newest block on L1 at the time. The transactions are valid on top of it.</param>
/// <param name="Transactions">Each sender's transactions in the order of their nonces.</param>
internal sealed record HandedOverPool(ulong Block, IReadOnlyList<PooledTransaction> Transactions)
{
    /// <summary>Its file in a data folder and in a backup.</summary>
    public const string FileName = "pool.json";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>The reason of each transaction that was dropped, by its hash. Older files have none.</summary>
    public Dictionary<string, string> Dropped { get; init; } = [];

    /// <summary>The last block that was searched for all of them; null for <see cref="Block"/>.</summary>
    public ulong? Searched { get; init; }

    /// <summary>Takes a node's mempool, and what an earlier move left in its folder.</summary>
    /// <param name="replica">The node; null if it does not run.</param>
    /// <param name="folder">Its data folder.</param>
    /// <exception cref="StorageException">The folder's file is damaged.</exception>
    public static HandedOverPool Of(ReplicaNode? replica, string folder)
    {
        HandedOverPool? left = Load(folder);
        HandedOverPool earlier = left ?? new HandedOverPool(0, []);
        if (replica is null)
        {
            return earlier;
        }

        TransactionPool pool = replica.Pool;
        List<PooledTransaction> transactions = [.. earlier.Transactions];
        foreach (Address sender in pool.Senders())
        {
            (IReadOnlyList<Transaction> pending, IReadOnlyList<Transaction> queued) = pool.Content(sender);
            foreach (Transaction transaction in pending.Concat(queued))
            {
                if (pool.TermsOf(transaction.Hash) is { } terms)
                {
                    transactions.Add(new PooledTransaction(
                        transaction.Raw.ToArray(), terms.Anchor?.ToArray(), terms.Conditions?.Encoded.ToArray()));
                }
            }
        }

        Dictionary<string, string> dropped = new(earlier.Dropped);
        foreach ((Hash256 hash, string reason) in replica.ListDropped())
        {
            dropped[hash.ToString()] = reason;
        }

        ulong block = Math.Max(earlier.Block, replica.View.Tips.Checkpointed.Number);
        return new HandedOverPool(block, transactions) { Dropped = dropped, Searched = left?.Searched ?? left?.Block };
    }

    /// <summary>Reads a folder's file; null if it has none.</summary>
    /// <exception cref="StorageException">The file is damaged.</exception>
    public static HandedOverPool? Load(string folder)
    {
        string file = Path.Combine(folder, FileName);
        try
        {
            HandedOverPool? pool =
                File.Exists(file) ? JsonSerializer.Deserialize<HandedOverPool>(DurableFile.Read(file), Json) : null;
            return (pool?.Transactions ?? []).All(static one => one is { Anchor: null or { Length: Hash256.Length } }
                && (one.Conditions is null || Conditions.Decode(one.Conditions) is not null))
                && (pool?.Dropped ?? []).All(
                    static drop => drop.Value is not null && Hash256.TryParse(drop.Key, null, out _))
                ? pool
                : throw new JsonException("A transaction is null, or its hash, anchor or conditions cannot be read.");
        }
        catch (JsonException exception)
        {
            throw new StorageException(
                StorageFault.CorruptFile, file, "The file holds no transactions.", "Use an intact backup.", exception);
        }
    }

    /// <summary>The content of its file.</summary>
    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, Json);

    /// <summary>Submits the transactions once the chain is rebuilt from L1, and deletes the folder's file.</summary>
    /// <returns>How many the mempool accepted.</returns>
    /// <remarks>
    /// Each is offered at least once. One that is held up is reported as dropped once the mempool's lifetime has passed
    /// since the rebuild last moved. A block that the former host has not searched may have a transaction, so reports
    /// wait until those blocks are back. The alarm <c>history-incomplete</c> says if they are not coming.
    /// </remarks>
    public async Task<int> SubmitAsync(
        ReplicaNode replica, string folder, Action<string>? say, TimeProvider time, CancellationToken cancellationToken)
    {
        long begin = time.GetTimestamp();
        long saidAt = begin;

        // If L1 has lost blocks meanwhile, the chain may go on below that height.
        ulong signFrom = RollupBackup.SignFrom(folder);
        RestorePause pause = new(replica.Timetable.Consensus, signFrom);
        ulong highest = 0;
        while (!IsExpired() && replica.View.Latest.Number < Block && !(signFrom > 0 && pause.IsOver(replica.View)))
        {
            await WaitAsync($"the chain is at block {replica.View.Latest.Number}, and had reached block {Block}")
                .ConfigureAwait(false);
            if (replica.View.Latest.Number > highest)
            {
                (highest, begin) = (replica.View.Latest.Number, time.GetTimestamp());
            }
        }

        Queue<Func<Task>> reports = [];
        if (Dropped.Count > 0)
        {
            reports.Enqueue(() => replica.RecallDroppedAsync(
                Dropped.Select(static drop => KeyValuePair.Create(Hash256.Parse(drop.Key), drop.Value))));
        }

        // What such a chain refuses may be valid on the state that the former host had.
        string behind = IsExpired() && replica.View.Latest.Number < Block
            ? $"; after a move the chain has stayed below block {Block}"
            : "";
        int accepted = 0;
        foreach (PooledTransaction transaction in Transactions)
        {
            await ReportAsync().ConfigureAwait(false);
            SubmitOutcome outcome = await OfferAsync(transaction).ConfigureAwait(false);
            while (FindDelay(outcome) is { } why && !IsExpired())
            {
                await WaitAsync(why).ConfigureAwait(false);
                await ReportAsync().ConfigureAwait(false);
                outcome = await OfferAsync(transaction).ConfigureAwait(false);
            }

            string? reason = outcome switch
            {
                _ when FindDelay(outcome) is { } delay => $"it has expired after a move to another host: {delay}",
                SubmitOutcome.Refused refused => refused.Reason.Message,
                SubmitOutcome.AnchorUnknown unknown => new DropReason.AnchorLost(unknown.Anchor).Message,
                _ => null,
            };
            if (reason is not null)
            {
                reports.Enqueue(
                    () => replica.ReportDroppedAsync(transaction.Raw, TermsOf(transaction), reason + behind));
            }

            accepted += outcome is SubmitOutcome.Accepted ? 1 : 0;
        }

        await ReportAsync().ConfigureAwait(false);
        while (reports.Count > 0)
        {
            await WaitAsync($"the blocks after block {Searched ?? Block} are still being restored")
                .ConfigureAwait(false);
            await ReportAsync().ConfigureAwait(false);
        }

        File.Delete(Path.Combine(folder, FileName));
        return accepted;

        bool IsExpired() => time.GetElapsedTime(begin) > replica.Options.Pool.Lifetime;

        async Task ReportAsync()
        {
            while (replica.View.MissingBlocks <= (Searched ?? Block) + 1 && reports.TryDequeue(out Func<Task>? report))
            {
                await report().ConfigureAwait(false);
            }
        }

        Task<SubmitOutcome> OfferAsync(PooledTransaction one) =>
            replica.TakeOverAsync(one.Raw, TermsOf(one)).WaitAsync(cancellationToken);

        async Task WaitAsync(string why)
        {
            if (time.GetElapsedTime(saidAt) > LongWait)
            {
                saidAt = time.GetTimestamp();
                say?.Invoke($"handed-over transactions still wait: {why}");
            }

            await Task.WhenAny(replica.Completion, Task.Delay(Poll, time, cancellationToken)).Unwrap()
                .ConfigureAwait(false);
            ObjectDisposedException.ThrowIf(replica.Completion.IsCompleted, replica);
        }
    }

    private static InclusionTerms TermsOf(PooledTransaction transaction) => new(
        transaction.Anchor is { } bytes ? new Hash256(bytes) : null,
        transaction.Conditions is { } conditions ? Conditions.Decode(conditions) : null);

    /// <summary>The former host has accepted it, so neither congestion nor a full backlog may turn it away.</summary>
    private static string? FindDelay(SubmitOutcome outcome) => outcome switch
    {
        SubmitOutcome.WaitsForL1 => "the chain waits for L1",
        SubmitOutcome.Overloaded => "the node is overloaded",
        SubmitOutcome.Refused
        {
            Reason: PoolRefusal.Congested or PoolRefusal.NoRoom or PoolRefusal.SettlementBehind,
        } full => full.Reason.Message,
        _ => null,
    };
}
