using System.Collections.Immutable;
using System.Globalization;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Duties.Memory;
using Cloud.Ethereum.Tries;
using Cloud.Execution.State;
using Cloud.Gateway.Http;
using Cloud.Gateway.Limits;
using Cloud.Gateway.Status.Documents;
using Cloud.L1.Client;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Node;
using Cloud.Replica.Views;
using Cloud.Settlement.LatePublishing;
using Cloud.Settlement.Proving;
using Cloud.Storage;
using Cloud.Tenants;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Status;

/// <summary>The status API's resources, as <c>status.openapi.json</c> describes them.</summary>
internal sealed class StatusEndpoints(
    ReplicaNode node,
    StatusBook book,
    IndexGate index,
    SettlementBook settlement,
    StatusHealth health,
    NetworkDescription network,
    WithdrawalBook withdrawals,
    EventEndpoints events,
    ClientResolver clients,
    RateGate rates,
    PositionHeaders positions,
    ClientMemory memory,
    TimeProvider time,
    IServiceProvider services)
{
    private const string Root = "/api/v1";
    private const string Json = "application/json";
    private const int DefaultLimit = 50;
    private const int MaxLimit = 200;
    private const int DefaultSlots = 64;
    private const int MaxSlots = 256;
    private const int MaxQuery = 80;
    private const int MaxAddressTransactions = 50;
    private const int DefaultDays = 31;
    private const double Cost = 5;

    private static readonly Lazy<byte[]> OpenApi = new(static () =>
    {
        using Stream stream = typeof(StatusEndpoints).Assembly.GetManifestResourceStream("Cloud.Gateway.Status.status.openapi.json")!;
        using MemoryStream copy = new();
        stream.CopyTo(copy);
        return copy.ToArray();
    });

    private readonly BooksCache _books = new(services.GetRequiredService<ITenantStore>());

    /// <summary>Maps the resources.</summary>
    /// <param name="application">The host.</param>
    public void Map(IEndpointRouteBuilder application)
    {
        Get(application, "overview", OverviewAsync);
        GetAtOnce(application, "network", _ => Answer(network.Document));
        GetAtOnce(application, "tips", _ => Answer(StatusBook.TipsOf(node.View)));
        Get(application, "tips/proof", _ => (object?)book.SignedBlock()
            ?? Problems.NoProof("This gateway has the certificate of no block near the attested tip."));
        Get(application, "slots", context => Numbered(context, book.Slots));
        Get(application, "slots/{slot}", SlotAnswer);
        Get(application, "slots/{slot}/chunks/{chunk}", context => ChunkAnswer(context, book.Chunk));
        Get(application, "slots/{slot}/chunks/{chunk}/signatures", context => ChunkAnswer(context, book.Signatures));
        GetAtOnce(application, "blocks/{block}", BlockAnswer);
        Get(application, "transactions/{hash}", TransactionAnswer);
        Get(application, "transactions/{hash}/proof", ProofAnswer);
        Get(application, "transactions/{hash}/withdrawals", WithdrawalsAnswer);
        Get(application, "checkpoints", context => Numbered(context, book.Checkpoints));
        Get(application, "checkpoints/{checkpoint}", CheckpointAnswer);
        Get(application, "late-publication", LatePublicationAnswer);
        Get(application, "proving", _ => ProvingAnswer());
        Get(application, "publishers", _ => Answer(book.Publishers(settlement.Alarms)));
        Get(application, "books", BooksAnswer);
        Get(application, "books/checkpoints", BookedCheckpointsAnswer);
        Get(application, "governance", GovernanceAnswer);
        BridgedTokens tokens = new(
            services.GetService<IL1Client>(),
            node.Genesis.Rollup,
            services.GetRequiredService<TimeProvider>());
        GetAtOnce(application, "tokens/{address}", context =>
            tokens.FindAsync(RouteText(context, "address"), context.Request.Query, context.RequestAborted));
        Get(application, "committee", CommitteeAnswer);
        Get(application, "validators/{address}", ValidatorAnswer);
        Get(application, "addresses/{address}", AddressAnswer);
        Get(application, "reorgs", context => Named(context, book.Reorgs));
        Get(application, "broken-promises", context => Named(context, book.BrokenPromises));
        Get(application, "evidence", context => Named(context, book.Evidences));
        GetAtOnce(application, "health", HealthAsync);
        Get(application, "search", SearchAnswer);
        GetAtOnce(application, "openapi.json", _ => Answer(OpenApi.Value));
        application.MapGet($"{Root}/events", events.HandleSseAsync);
        application.MapGet($"{Root}/events/ws", events.HandleWebSocketAsync);
        application.MapFallback($"{Root}/{{**rest}}", context => Problems.WriteAsync(context, Problems.NotFound("There is no such resource; /api/v1/openapi.json names all of them.")));
    }

    private static AlarmKind DamagedRecord { get; } =
        new("status-damaged", AlarmSeverity.Degraded, "Until then, requests for that record fail with status 500.");

    private static object Answer(object document) => document;

    private async Task<object> HealthAsync(HttpContext context) =>
        await health.ReadAsync(context.RequestAborted).ConfigureAwait(false);

    private async Task<object> OverviewAsync(HttpContext context)
    {
        HealthDocument present = await health.ReadAsync(context.RequestAborted).ConfigureAwait(false);
        return book.Overview(network.Document, positions.Present, present, book.Publishers(settlement.Alarms));
    }

    /// <summary>Maps a resource that is read from the book.</summary>
    private void Get(IEndpointRouteBuilder application, string path, Func<HttpContext, object> answer) =>
        GetAtOnce(application, path, context => CatchUpAndAnswerAsync(context, answer));

    private async Task<object> CatchUpAndAnswerAsync(HttpContext context, Func<HttpContext, object> answer)
    {
        bool isCurrent = await index.CatchUpAsync(context.RequestAborted).ConfigureAwait(false);
        object document = answer(context);
        document = document is Task<object> late ? await late.ConfigureAwait(false) : document;
        return !isCurrent
            && document is ProblemDocument { Status: StatusCodes.Status404NotFound or StatusCodes.Status410Gone }
                ? Problems.NotReady("The status index is behind the node, and may not have this yet.")
                : document;
    }

    private void GetAtOnce(IEndpointRouteBuilder application, string path, Func<HttpContext, object> answer) =>
        application.MapGet($"{Root}/{path}", async context =>
        {
            if (!clients.TryResolve(context, out _, out ClientId client))
            {
                await Problems.WriteAsync(context, Problems.Unauthorized("The API key is not known, or not valid any more.")).ConfigureAwait(false);
                return;
            }

            if (rates.TryTake(in client, Cost) is { } refusal)
            {
                await Problems.WriteAsync(context, Problems.RateLimited(refusal.Message, refusal.RetryAfter))
                    .ConfigureAwait(false);
                return;
            }

            if (await positions.ApplyAsync(context).ConfigureAwait(false) is var (status, message))
            {
                await Problems.WriteAsync(context, status == StatusCodes.Status400BadRequest
                    ? Problems.Invalid(PositionHeaders.MinPosition, message)
                    : new ProblemDocument("/problems/position-not-reached", "Position not reached", status, message, RetryAfterMs: 200)).ConfigureAwait(false);
                return;
            }

            object document;
            try
            {
                document = answer(context);
                if (document is Task<object> late)
                {
                    document = await late.ConfigureAwait(false);
                }
            }
            catch (StorageException exception) when (exception.Fault == StorageFault.CorruptFile)
            {
                context.RequestServices.GetService<AlarmRegistry>()?.Raise(
                    DamagedRecord, $"A record cannot be read: {PublicCause.Of(exception)}.", exception: exception);
                document = Problems.Damaged();
            }

            if (document is ProblemDocument problem)
            {
                await Problems.WriteAsync(context, problem).ConfigureAwait(false);
                return;
            }

            byte[] body = document as byte[] ?? StatusJson.Write(document);
            using MemoryLease unread = memory.Lease(client);
            if (!unread.TryResize(body.Length))
            {
                string noRoom = ClientMemory.NoRoom(unread);
                await Problems.WriteAsync(context, Problems.RateLimited(noRoom, TimeSpan.FromSeconds(1)))
                    .ConfigureAwait(false);
                return;
            }

            context.Response.ContentType = Json;
            context.Response.Headers.CacheControl = "no-store";
            await AnswerWriter.WriteAsync(context, body, time).ConfigureAwait(false);
        });

    private static string RouteText(HttpContext context, string name) => context.Request.RouteValues[name] as string ?? "";

    private static bool TryNumber(string text, out ulong number) => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    private static ProblemDocument? TryCount(HttpContext context, string name, int most, int present, out int count)
    {
        count = present;
        string text = context.Request.Query[name].ToString();
        return text.Length == 0 || (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count) && count >= 1 && count <= most)
            ? null
            : Problems.Invalid(name, string.Create(CultureInfo.InvariantCulture, $"A number from 1 to {most} is expected.")) with { Limit = most };
    }

    private static object Numbered<T>(HttpContext context, Func<ulong?, int, PageDocument<T>> page)
    {
        string before = context.Request.Query["before"].ToString();
        ulong number = 0;
        return TryCount(context, "limit", MaxLimit, DefaultLimit, out int limit) is { } fault ? fault
            : before.Length > 0 && !TryNumber(before, out number) ? Problems.Invalid("before", "A cursor from next of the page before is expected.")
            : page(before.Length > 0 ? number : null, limit);
    }

    private static object Named<T>(HttpContext context, Func<string?, int, PageDocument<T>> page)
    {
        string before = context.Request.Query["before"].ToString();
        return TryCount(context, "limit", MaxLimit, DefaultLimit, out int limit) is { } fault ? fault
            : before.Length > 64 ? Problems.Invalid("before", "A cursor from next of the page before is expected.")
            : page(before.Length > 0 ? before : null, limit);
    }

    private object BooksAnswer(HttpContext context) =>
        TryCount(context, "days", RollupBooks.MaxDays, DefaultDays, out int days) is { } fault
            ? fault
            : _books.AnswerAsync(books => BooksDocument.Of(books, days), context.RequestAborted);

    private Task<object> BookedCheckpointsAnswer(HttpContext context) => _books.AnswerAsync(
        books => Numbered(context, (before, limit) => BooksDocument.CheckpointsOf(books, before, limit)),
        context.RequestAborted);

    private object SlotAnswer(HttpContext context) =>
        !TryNumber(RouteText(context, "slot"), out ulong slot) ? Problems.Invalid("slot", "A slot number is expected.")
        : book.Slot(slot, out bool isPruned) is { } document ? document
        : isPruned ? Problems.Pruned($"Slot {slot} is no longer retained.")
        : Problems.NotFound($"Slot {slot} has not begun.");

    private object ChunkAnswer(HttpContext context, Func<ulong, uint, object?> find)
    {
        if (!TryNumber(RouteText(context, "slot"), out ulong slot))
        {
            return Problems.Invalid("slot", "A slot number is expected.");
        }

        return !TryNumber(RouteText(context, "chunk"), out ulong chunk) || chunk > 1023 ? Problems.Invalid("chunk", "An index from 0 to 1023 is expected.") with { Limit = 1023 }
            : find(slot, (uint)chunk) is { } document ? document
            : book.Slot(slot, out bool isPruned) is null && isPruned ? Problems.Pruned($"Slot {slot} is no longer retained.")
            : Problems.NotFound($"Slot {slot} has no chunk {chunk}.");
    }

    private Task<object> BlockAnswer(HttpContext context)
    {
        string text = RouteText(context, "block");
        ReplicaView view = node.View;
        ulong? number = text switch
        {
            "pending" => view.NumberOf(BlockTag.Pending),
            "latest" => view.NumberOf(BlockTag.Latest),
            "attested" => view.NumberOf(BlockTag.Attested),
            "committed" => view.Committed?.Number,
            "locked" => view.NumberOf(BlockTag.Locked),
            "safe" => view.NumberOf(BlockTag.Safe),
            "proven" => view.NumberOf(BlockTag.Proven),
            "finalized" => view.NumberOf(BlockTag.Finalized),
            _ when TryNumber(text, out ulong height) => height,
            _ when Hash256.TryParse(text, null, out Hash256 hash) => view.FindBlock(in hash)?.Number ?? view.FindPrunedBlock(in hash) ?? ulong.MaxValue,
            _ => null,
        };

        // After the view was read, so that the book has each of its blocks and calls no new one pruned.
        return CatchUpAndAnswerAsync(context, _ => BlockAnswer(view, number));
    }

    private object BlockAnswer(ReplicaView view, ulong? number)
    {
        string committed = view.Committed is null ? "" : "committed, ";
        string tags = $"pending, latest, attested, {committed}locked, safe, proven, finalized";
        return number is not { } wanted ? Problems.Invalid("block", $"A height, a hash, or one of {tags} is expected.")
            : book.Chunk(wanted) is { } document ? document
            : wanted <= view.Latest.Number ? Problems.Pruned($"The chunk of block {wanted} is no longer retained.")
            : wanted == ulong.MaxValue && view.LacksOldBlocks ? Problems.NotReady($"The blocks before {view.Oldest} are still being restored.")
            : Problems.NotFound("There is no such block.");
    }

    private object GovernanceAnswer(HttpContext context) => node.Rules.Governance switch
    {
        null or { IsImmutable: true } => GovernanceDocument.None,
        { State: { } state } => GovernanceDocument.Of(state),
        _ => Problems.NotReady("The rollup's governance has not been read from L1 yet."),
    };

    private object ProvingAnswer() =>
        services.GetService<ProvingMonitor>() is not { } monitor
            ? Problems.NotFound("This rollup's contracts have no challenge periods and no vetoes.")
            : monitor.Present is { } status ? ProvingDocument.Of(
                status,
                services.GetRequiredService<ProverRoster>(),
                services.GetRequiredService<ReportBook>(),
                monitor.Key)
            : Problems.NotReady("L1 is not read yet.");

    private object LatePublicationAnswer(HttpContext context) => FindLatePublicationAsync(services.GetService<ILatePublications>(), context.RequestAborted);

    private static async Task<object> FindLatePublicationAsync(ILatePublications? source, CancellationToken cancellationToken) =>
        source is not null && await source.FindNextAsync(cancellationToken).ConfigureAwait(false) is { } next
            ? new LatePublicationDocument(
                next.Checkpoint.Header.Slot, next.Checkpoint.Header.Hash, next.Encode(), source.LastSlot)
            : new LatePublicationDocument(null, null, null, source?.LastSlot);

    private object TransactionAnswer(HttpContext context) =>
        !Hash256.TryParse(RouteText(context, "hash"), null, out Hash256 hash) ? Problems.Invalid("hash", "A transaction hash is expected: 0x and 64 hex digits.")
        : book.Transaction(in hash) is { } document ? WithVeto(document)
        : Problems.NoTransaction(node.View, in hash);

    /// <summary>Provers that dispute a block veto it in effect, before L1 has a proof that they could veto.</summary>
    private TransactionDocument WithVeto(TransactionDocument document) => document with
    {
        IsUnderVeto = document.State is not (TransactionState.Finalized or TransactionState.Dropped)
            && (services.GetService<ProvingMonitor>()?.Present is { Newest.IsVetoed: true }
                || services.GetService<ReportBook>()?.DisputedBlock
                    <= (document.Position?.Block?.Number ?? ulong.MaxValue)),
    };

    private object WithdrawalsAnswer(HttpContext context) =>
        !Hash256.TryParse(RouteText(context, "hash"), null, out Hash256 hash) ? Problems.Invalid("hash", "A transaction hash is expected: 0x and 64 hex digits.")
        : withdrawals.FindAsync(hash, context.RequestAborted);

    private object ProofAnswer(HttpContext context)
    {
        if (!Hash256.TryParse(RouteText(context, "hash"), null, out Hash256 hash))
        {
            return Problems.Invalid("hash", "A transaction hash is expected: 0x and 64 hex digits.");
        }

        string name = context.Request.Query["rung"].ToString();
        if (name == TransactionProofs.Committed)
        {
            return book.CommitProof(in hash, out bool isKnown) is { } proof ? Download(context, proof)
                : isKnown ? Problems.NoProof("The transaction is not committed, or this gateway lacks the certificate.")
                : Problems.NoTransaction(node.View, in hash);
        }

        TransactionState? rung = null;
        if (name.Length > 0)
        {
            rung = Enum.GetValues<TransactionState>().Where(state => state >= TransactionState.Stored && TransactionDocuments.NameOf(state) == name).Select(state => (TransactionState?)state).FirstOrDefault();
            if (rung is null)
            {
                return Problems.Invalid(
                    "rung",
                    "One of stored, ordered, preconfirmed, proposed, attested, committed, locked, checkpointed, "
                    + "proven, finalized is expected.");
            }
        }

        return ProveAsync(context, hash, rung);
    }

    private async Task<object> ProveAsync(HttpContext context, Hash256 hash, TransactionState? rung)
    {
        if (rung is null or >= TransactionState.Checkpointed)
        {
            await book.FetchProofAsync(hash, context.RequestAborted).ConfigureAwait(false);
        }

        if (book.Proof(in hash, rung, out bool isKnown) is not { } proof)
        {
            return isKnown
                ? Problems.NoProof(
                    "The transaction has not reached that status, or its proof is not kept any more. From checkpointed "
                    + "on, a gateway that can read the checkpoint's blobs has a proof.")
                : Problems.NoTransaction(node.View, in hash);
        }

        if (proof.Rungs[^1] is ProofRung.Locked locked)
        {
            // With these the user can go to L1 without this gateway.
            ProofRung whole = locked with
            {
                WholeLock = locked.Certificate.Data is null ? null : locked.Certificate,
                Attestations = services.GetService<ICertificateSource>() is { } source
                    ? await source.FindAsync(locked.Certificate.Checkpoint, context.RequestAborted)
                        .ConfigureAwait(false)
                    : null,
            };
            proof = proof with { Rungs = proof.Rungs.SetItem(proof.Rungs.Length - 1, whole) };
        }

        return Download(context, proof);
    }

    private static byte[] Download(HttpContext context, TransactionProof proof)
    {
        context.Response.Headers.ContentDisposition =
            $"attachment; filename=\"{proof.Transaction.ToString()[..12]}-{proof.Rungs[^1].Status}.proof.json\"";
        return TransactionProofJson.Write(proof);
    }

    private object CheckpointAnswer(HttpContext context)
    {
        string text = RouteText(context, "checkpoint");
        Hash256 hash = default;
        bool isNumber = TryNumber(text, out ulong number);
        if (!isNumber && !Hash256.TryParse(text, null, out hash))
        {
            return Problems.Invalid("checkpoint", "A number on L1 or the hash of the header is expected.");
        }

        return book.Checkpoint(isNumber ? number : null, isNumber ? null : hash) switch
        {
            null => Problems.NotFound("There is no such checkpoint here."),
            { Cost: null, ProvenIn: not null } old => WithCostAsync(old),
            var document => document,
        };

        async Task<object> WithCostAsync(CheckpointDocument old)
        {
            await book.ReadCostAsync(old.Hash, context.RequestAborted).ConfigureAwait(false);
            return book.Checkpoint(null, old.Hash) ?? old;
        }
    }

    private object CommitteeAnswer(HttpContext context)
    {
        string text = context.Request.Query["epoch"].ToString();
        ulong epoch = 0;
        if (text.Length > 0 && !TryNumber(text, out epoch))
        {
            return Problems.Invalid("epoch", "The number of an epoch is expected.");
        }

        return TryCount(context, "slots", MaxSlots, DefaultSlots, out int slots) is { } fault ? fault
            : epoch > uint.MaxValue ? Problems.NotFound("The committee of that epoch is not selected yet.")
            : book.Committee(text.Length > 0 ? epoch : null, slots) is { } document ? document
            : Problems.NotFound("The committee of that epoch is not known here.");
    }

    private object ValidatorAnswer(HttpContext context) =>
        !Address.TryParse(RouteText(context, "address"), null, out Address address) ? Problems.Invalid("address", "An address is expected: 0x and 40 hex digits.")
        : TryCount(context, "slots", MaxSlots, DefaultSlots, out int slots) is { } fault ? fault
        : book.Validator(in address, slots) is { } document ? document
        : Problems.NotFound($"{address} was in no committee of the retained slots.");

    private object AddressAnswer(HttpContext context)
    {
        if (!Address.TryParse(RouteText(context, "address"), null, out Address address))
        {
            return Problems.Invalid("address", "An address is expected: 0x and 40 hex digits.");
        }

        ReplicaView view = node.View;
        if (view.FindState(BlockTag.Pending) is not { } pending || view.FindState(BlockTag.Latest) is not { } latest)
        {
            return Problems.NotReady("The state is not loaded yet.");
        }

        bool exists = pending.TryGetAccount(in address, out Account account);
        bool existed = latest.TryGetAccount(in address, out Account settled);
        return new AddressDocument(
            address,
            account.Balance,
            existed ? settled.Nonce : 0,
            account.Nonce,
            exists && account.CodeHash != KnownHashes.EmptyCode && !account.CodeHash.IsZero,
            book.RolesOf(in address),
            book.TransactionsOf(in address, MaxAddressTransactions));
    }

    private object SearchAnswer(HttpContext context)
    {
        string query = context.Request.Query["q"].ToString().Trim();
        if (query.Length is 0 or > MaxQuery)
        {
            return Problems.Invalid("q", $"A hash, an address, a number, or slot/chunk of at most {MaxQuery} characters is expected.") with { Limit = MaxQuery };
        }

        ImmutableArray<SearchMatchDocument>.Builder matches = ImmutableArray.CreateBuilder<SearchMatchDocument>();
        ReplicaView view = node.View;
        if (Hash256.TryParse(query, null, out Hash256 hash))
        {
            SearchHash(matches, view, hash);
        }
        else if (Address.TryParse(query, null, out Address address))
        {
            ImmutableArray<string> roles = book.RolesOf(in address);
            foreach (string role in (string[])["validator", "publisher"])
            {
                if (roles.Contains(role))
                {
                    matches.Add(new SearchMatchDocument(role, address.ToString(), $"{(role == "validator" ? "Validator" : "Publisher")} {address}"));
                }
            }

            matches.Add(new SearchMatchDocument("address", address.ToString(), $"Account {address}"));
        }
        else if (TryNumber(query, out ulong number))
        {
            if (book.Slot(number, out _) is not null)
            {
                matches.Add(new SearchMatchDocument("slot", query, $"Slot {number}"));
            }

            if (number <= (view.Pending?.Number ?? view.Latest.Number))
            {
                matches.Add(new SearchMatchDocument("block", query, $"Block {number}"));
            }

            if (book.Checkpoint(number, null) is not null)
            {
                matches.Add(new SearchMatchDocument("checkpoint", query, $"Checkpoint {number}"));
            }
        }
        else if (query.Split('/') is [var slotText, var chunkText] && TryNumber(slotText, out ulong slot) && uint.TryParse(chunkText, NumberStyles.None, CultureInfo.InvariantCulture, out uint chunk)
            && book.Chunk(slot, chunk) is not null)
        {
            matches.Add(new SearchMatchDocument("chunk", $"{slot}/{chunk}", $"Chunk {chunk} of slot {slot}"));
        }

        return new SearchDocument(query, matches.ToImmutable());
    }

    private void SearchHash(ImmutableArray<SearchMatchDocument>.Builder matches, ReplicaView view, Hash256 hash)
    {
        if (book.Transaction(in hash) is { } transaction)
        {
            matches.Add(new SearchMatchDocument("transaction", hash.ToString(), $"Transaction, {TransactionDocuments.NameOf(transaction.State)}"));
        }

        if (view.FindBlock(in hash) is { } block)
        {
            matches.Add(new SearchMatchDocument("block", block.Number.ToString(CultureInfo.InvariantCulture), $"Block {block.Number}"));
        }

        if (book.Checkpoint(null, hash) is { } checkpoint)
        {
            matches.Add(new SearchMatchDocument("checkpoint", checkpoint.Hash.ToString(), $"Checkpoint of slot {checkpoint.Slot}"));
        }

        if (book.FindChunk(hash) is var (slot, chunk))
        {
            matches.Add(new SearchMatchDocument("chunk", $"{slot}/{chunk}", $"Chunk {chunk} of slot {slot}"));
        }
    }
}
