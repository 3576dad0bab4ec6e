using System.Collections.Frozen;
using System.Net;
using System.Text;
using System.Text.Json;
using Cloud.Ethereum.Crypto;
using Cloud.Gateway.Keys;
using Cloud.Gateway.Operators;
using Cloud.Gateway.Status;
using Cloud.Gateway.Status.Documents;
using Cloud.Gateway.Tests.Support;
using Cloud.Protocol.Messages;
using Cloud.Replica.ForkChoice;
using Cloud.Tenants;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cloud.Gateway.Tests.Status;

/// <summary>What the status API has reported, after the node and its gateway were started again.</summary>
public sealed class StatusRestartTests : IDisposable
{
    private const string Broken = "/api/v1/broken-promises";
    private const string Reorgs = "/api/v1/reorgs";

    private readonly string _folder = Directory.CreateTempSubdirectory("status").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Incidents_keep_their_ids_and_no_old_event_is_emitted_again()
    {
        await using StatusChain chain = await StartAsync();
        Hash256 hash = await BreakAsync(chain);
        string broken = (await chain.GetAsync(Broken)).ToString();
        string reorgs = (await chain.GetAsync(Reorgs)).ToString();
        Assert.Contains("pruned", reorgs, StringComparison.Ordinal);

        await chain.RestartAsync();
        Hash256 later = await chain.SendAsync(chain.Transfer(1, 0));

        // Web-hooks and streams read this log. The new transaction comes after all that the replay could emit.
        EventLog log = chain.Services.GetRequiredService<EventLog>();
        using EventStream events = log.Open(new EventFilter(null, FrozenSet.Create(later)), log.IdOf(0))!;
        await foreach (LoggedEvent logged in events.Reader.ReadAllAsync(TestContext.Current.CancellationToken))
        {
            if (logged.Transaction == later)
            {
                break;
            }

            Assert.Contains(logged.Name, (string[])[EventNames.Health, EventNames.Heartbeat, EventNames.Slot]);
        }

        Assert.Equal(broken, (await chain.GetAsync(Broken)).ToString());
        Assert.Equal(reorgs, (await chain.GetAsync(Reorgs)).ToString());
        Assert.Equal(1, (await chain.GetAsync("/api/v1/overview")).GetProperty("reorgs").GetArrayLength());
        Assert.Equal(1, (await chain.GetAsync($"/api/v1/transactions/{hash}")).GetProperty("broken").GetArrayLength());
    }

    [Fact]
    public async Task A_break_that_the_journal_has_and_a_killed_gateway_had_not_stored_is_emitted_after_the_restart()
    {
        // The second start gets a folder that was last written before the break.
        string[] folders = [Path.Combine(_folder, "first"), Path.Combine(_folder, "killed")];
        int starts = 0;
        await using StatusChain chain = await StatusChain.StartAsync(
            builder => builder.Services.AddSingleton(new StatusFolder(folders[starts++])));
        using (StatusArchive killed = new(folders[1]))
        {
            killed.Advance(new StatusProgress(chain.Manual!.GetUtcNow(), 0, 0));
        }

        Hash256 hash = await BreakAsync(chain);

        await chain.RestartAsync();
        Hash256 later = await chain.SendAsync(chain.Transfer(1, 0));

        EventLog log = chain.Services.GetRequiredService<EventLog>();
        using EventStream events = log.Open(new EventFilter(null, FrozenSet.Create(hash, later)), log.IdOf(0))!;
        List<string> names = [];
        await foreach (LoggedEvent logged in events.Reader.ReadAllAsync(TestContext.Current.CancellationToken))
        {
            if (logged.Transaction == later)
            {
                break;
            }

            names.Add(logged.Name);
        }

        names.RemoveAll(static name => name is EventNames.Health or EventNames.Heartbeat or EventNames.Slot);
        Assert.Equal([EventNames.Broken, EventNames.Reorg, EventNames.Transaction], names.Order());
    }

    [Fact]
    public async Task An_imported_folder_has_the_incidents_under_their_ids_and_gives_no_id_again()
    {
        StatusFolder old = new(Path.Combine(_folder, "old"));
        (StatusFolder copy, StatusFolder cut) = (new($"{old.Path}-copy"), new($"{old.Path}-cut"));
        Hash256 hash;
        string broken;
        string reorgs;
        await using (StatusChain chain = await StatusChain.StartAsync(builder => builder.Services.AddSingleton(old)))
        {
            hash = await BreakAsync(chain);
            (broken, reorgs) = ($"{await chain.GetAsync(Broken)}", $"{await chain.GetAsync(Reorgs)}");
        }

        DateTimeOffset now = DateTimeOffset.UnixEpoch.AddDays(1);
        (byte[] content, bool isComplete) = old.Export(1 << 20);
        Assert.True(isComplete);
        Assert.Throws<InvalidDataException>(() => copy.Import(content[..^1], now));
        copy.Import(content, now);
        using (StatusArchive before = new(old.Path))
        using (StatusArchive after = new(copy.Path))
        {
            Assert.Equal(before.Before, after.Before);
            Assert.Equal(86_400_000_000UL, after.LastOf(StatusArchive.SpentIds));
            Assert.Single(new IncidentStore(after).BrokenOf(hash));
        }

        await using StatusChain moved = await StatusChain.StartAsync(builder => builder.Services.AddSingleton(copy));
        Assert.Equal((broken, reorgs), ($"{await moved.GetAsync(Broken)}", $"{await moved.GetAsync(Reorgs)}"));

        // Beyond the limit the broken promises go first.
        byte[] whole = content;
        (content, isComplete) = old.Export(content.Length - 64);
        cut.Import(content, now);
        using (StatusArchive rest = new(cut.Path))
        {
            Assert.Equal((false, 0UL), (isComplete, rest.LastOf(StatusArchive.Broken)));
        }

        // A folder gets what it lacks, and one that lacks nothing stays as it is.
        cut.Import(whole, now);
        cut.Import(whole, now.AddDays(1));
        using StatusArchive filled = new(cut.Path);
        Assert.Single(new IncidentStore(filled).BrokenOf(hash));
        Assert.Equal(86_400_000_000UL, filled.LastOf(StatusArchive.SpentIds));
    }

    [Fact]
    public void The_incidents_of_other_gateways_are_added_once_under_new_ids_and_replace_none()
    {
        DateTimeOffset now = DateTimeOffset.UnixEpoch.AddDays(1);
        byte[][] copies = [ExportOf("own", 1, 2), ExportOf("fuller", 3, 2, 4, 4), ExportOf("third", 4, 3)];
        StatusFolder merged = new(Path.Combine(_folder, "merged"));
        IncidentUnion others = new();
        Assert.Throws<InvalidDataException>(() => others.Add(copies[1][..^1]));
        others.Add(copies[1]);
        others.Add(copies[2]);

        merged.Import(copies[0], now);
        others.MergeInto(merged);
        others.MergeInto(merged);

        using StatusArchive archive = new(merged.Path);
        IncidentStore store = new(archive);
        (string, byte)[] expected =
            [("b1", 1), ("b2", 2), ("b86400000001", 3), ("b86400000002", 4), ("b86400000003", 4)];
        Assert.Equal(
            expected.Select(static one => (one.Item1, Keccak256.Hash([one.Item2]))),
            store.Broken(null).Reverse().Select(static one => (one.Id, one.Transaction)));
        Assert.Equal(2, store.BrokenOf(Keccak256.Hash([4])).Length);

        // Each gateway has its own ids and times.
        byte[] ExportOf(string gateway, params byte[] transactions)
        {
            using StatusArchive own = new(Path.Combine(_folder, gateway));
            IncidentStore incidents = new(own);
            foreach (Hash256 hash in transactions.Select(static one => Keccak256.Hash([one])))
            {
                DateTimeOffset at = DateTimeOffset.UnixEpoch.AddSeconds(gateway.Length + (double)incidents.LastId);
                BreakReasonDocument reason = new("slot-unpublished", "Late.");
                BrokenPromiseDocument broken =
                    new("", at, hash, TransactionState.Proposed, TransactionState.Pending, reason);
                incidents.TryAdd(broken, isReplayed: false);
            }

            return StatusFolder.Export(own.ReadIncidents(), 1 << 20).Content;
        }
    }

    [Fact]
    public void A_salvaged_folder_has_the_intact_incidents_and_gives_no_id_again()
    {
        string damaged = Path.Combine(_folder, "damaged");
        StatusFolder copy = new(Path.Combine(_folder, "copy"));
        DateTimeOffset now = DateTimeOffset.UnixEpoch.AddDays(1);
        using (StatusArchive archive = new(damaged))
        {
            archive.Advance(new StatusProgress(now, 7, 8));
            IncidentStore before = new(archive);
            Assert.Equal("b3", Array.ConvertAll<byte, string>([1, 1, 2], one => Add(before, one))[^1]);
        }

        MappedFile.Flip(damaged, Encoding.ASCII.GetBytes(Keccak256.Hash([2]).ToString()));

        copy.Salvage(damaged, now);

        using StatusArchive salvaged = new(copy.Path);
        IncidentStore after = new(salvaged);
        Assert.Equal(new StatusProgress(now, 7, 8), salvaged.Before);
        Assert.Equal(["b2", "b1"], after.Broken(null).Select(static broken => broken.Id));
        Assert.Equal(["b1", "b2"], after.BrokenOf(Keccak256.Hash([1])).Select(static broken => broken.Id));
        Assert.Equal("b86400000001", Add(after, 3));

        string Add(IncidentStore store, byte transaction) => store.TryAdd(
            new BrokenPromiseDocument(
                "",
                now,
                Keccak256.Hash([transaction]),
                TransactionState.Proposed,
                TransactionState.Pending,
                new BreakReasonDocument("slot-unpublished", "Late.")),
            isReplayed: false)!.Id;
    }

    [Fact]
    public async Task A_damaged_incident_is_refused_with_a_problem_and_never_served()
    {
        await using StatusChain chain = await StartAsync();
        Hash256 hash = await BreakAsync(chain);
        await chain.GetAsync(Broken);

        MappedFile.Flip(_folder, Encoding.ASCII.GetBytes(hash.ToString()));

        JsonElement problem = await chain.GetAsync(Broken, HttpStatusCode.InternalServerError);
        Assert.Equal("/problems/internal", problem.GetProperty("type").GetString());
    }

    [Fact]
    public void An_offender_fills_only_its_own_room_for_one_offence_also_after_a_restart()
    {
        const int Length = IncidentStore.EvidenceRoom / 4;
        (Address first, Address second) = (Address.Parse(new string('a', 40)), Address.Parse(new string('b', 40)));
        using (StatusArchive archive = new(_folder))
        {
            IncidentStore before = new(archive);
            Assert.Equal(4, Enumerable.Range(0, 10).Count(i => before.TryAdd(Piece(i, first))));
        }

        using StatusArchive again = new(_folder);
        IncidentStore after = new(again);
        Assert.False(after.TryAdd(Piece(10, first)));
        Assert.True(after.TryAdd(Piece(11, second)));
        Assert.True(after.TryAdd(Piece(12, first) with { Offence = Offence.DuplicateChunkProposal }));
        Assert.Equal(["12", "11", "3", "2", "1", "0"], after.Evidences(null).Select(static one => one.Id));

        static EvidenceDocument Piece(int number, Address offender) => new(
            $"{number}", null, Offence.InvalidChunkProposal, offender, 1, 0, null, new byte[Length]);
    }

    [Fact]
    public void All_incidents_stay_and_a_replay_adds_only_what_was_not_stored()
    {
        const int Count = 200;
        BreakReasonDocument reason = new("slot-unpublished", "Late.") { L1Block = new(7, Keccak256.Hash([7])) };
        Evidence equivocation = new Evidence.Equivocation(
            new SigningContext(1, Address.Parse(new string('c', 40))),
            Duty.ChunkProposal(1, 0),
            Keccak256.Hash([1]),
            Secp256k1.Sign(StatusChain.KeyOf(1), Keccak256.Hash([1])),
            Keccak256.Hash([2]),
            Secp256k1.Sign(StatusChain.KeyOf(1), Keccak256.Hash([2])));
        EvidenceDocument evidence = StatusDocuments.Of(equivocation, new SigningDomains(equivocation.Context), At(1));
        using (StatusArchive first = new(_folder))
        {
            IncidentStore before = new(first);
            for (int i = 1; i <= Count; i++)
            {
                first.Advance(new StatusProgress(At(i), 0, 0));
                before.TryAdd(BrokenAt(i), isReplayed: false);
            }

            Assert.True(before.TryAdd(evidence));
        }

        using StatusArchive second = new(_folder);
        IncidentStore after = new(second);

        Assert.Equal(
            Enumerable.Range(1, Count).Reverse().Select(i => BrokenAt(i) with { Id = $"b{i}" }), after.Broken(null));
        Assert.Equal(["b2", "b1"], after.Broken("b3").Select(broken => broken.Id));
        Assert.Equal(evidence, Assert.Single(after.Evidences(null)));
        Assert.False(after.TryAdd(evidence));
        Assert.Null(after.TryAdd(BrokenAt(Count), isReplayed: true));
        Assert.Null(after.TryAdd(new ReorgDocument("", At(5), "pruned", Tip.Proposed, 1, [], 0, reason), true));
        Assert.Equal($"b{Count + 2}", after.TryAdd(BrokenAt(Count + 1), isReplayed: true)?.Id);

        static DateTimeOffset At(int second) => DateTimeOffset.UnixEpoch.AddSeconds(second);

        BrokenPromiseDocument BrokenAt(int i) =>
            new("", At(i), Keccak256.Hash([(byte)i]), TransactionState.Proposed, TransactionState.Pending, reason);
    }

    [Fact]
    public async Task The_audit_log_has_the_entries_of_its_file_once_after_a_restart()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        KeyOptions options = new() { AuditFile = Path.Combine(_folder, "audit") };
        AuditEntry entry = new(DateTimeOffset.UnixEpoch, "operator", "127.0.0.1", "drain", "", 200);
        await Open(new MemoryTenantStore(TimeProvider.System)).AddAsync(entry);
        await File.AppendAllTextAsync(options.AuditFile, "{\"at\":\"20", token);

        MemoryTenantStore store = new(TimeProvider.System);
        ITenantCommand import = Assert.Single(AuditLog.ImportOf(options.AuditFile));
        await store.ExecuteAsync(import, token);
        await store.ExecuteAsync(import, token);
        Assert.Equal(entry, Assert.Single(await Open(store).ReadAsync(10, token)));

        AuditLog Open(ITenantStore tenants) =>
            new(options, tenants, TimeProvider.System, NullLogger<AuditLog>.Instance);
    }

    private static async Task<Hash256> BreakAsync(StatusChain chain)
    {
        Hash256 hash = await chain.SendAsync(chain.Transfer(0, 0));
        await chain.SealAsync();
        await chain.GetUntilAsync(
            $"/api/v1/transactions/{hash}", found => found.GetProperty("state").GetString() == "proposed");
        chain.Manual!.Advance(TimeSpan.FromSeconds(60));
        await chain.L1BlockAsync();
        await chain.GetUntilAsync(Broken, page => page.GetProperty("items").GetArrayLength() > 0);
        await chain.GetUntilAsync(Reorgs, page => page.GetProperty("items").GetArrayLength() > 0);
        return hash;
    }

    private Task<StatusChain> StartAsync() =>
        StatusChain.StartAsync(builder => builder.Services.AddSingleton(new StatusFolder(_folder)));
}
