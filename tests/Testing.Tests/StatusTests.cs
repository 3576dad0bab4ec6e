using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.State;
using Cloud.Gateway.Tests.Status;
using Cloud.Harness;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Proofs;
using Cloud.Replica.Statuses;
using Cloud.Settlement.Rollups;
using Cloud.Settlement.Watching;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Testing.Tests;

/// <summary>The status API, its proofs and the dashboard over a whole chain with a real L1.</summary>
[Trait("Category", "EndToEnd")]
public sealed class StatusTests : IDisposable
{
    private const string OperatorKey = "an-operator-key-of-at-least-32-characters";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(8);

    private readonly CancellationTokenSource _limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
    private readonly HttpClient _http = new();
    private readonly SchemaCheck _schemas = new();

    public void Dispose()
    {
        _http.Dispose();
        _limit.Dispose();
    }

    [Theory]
    [InlineData(BatchScheme.Ecdsa)]
    [InlineData(BatchScheme.Bls)]
    public async Task With_certified_batches_a_transaction_is_stored_and_ordered_first_and_both_verifiers_take_the_proofs(BatchScheme scheme)
    {
        _limit.CancelAfter(Limit);
        await using PreconfCloud cloud = await Realistic.StartAsync(
            new PreconfCloudOptions { Plan = Realistic.Plan with { Ingest = IngestMode.Certified, BatchScheme = scheme } }, _limit.Token);
        Hash256 hash = await SendAsync(cloud, 0, 0);
        await cloud.WaitForAsync<TransactionStatus.Ordered>(hash, _limit.Token);
        JsonElement transaction = await UntilAsync(cloud, $"/api/v1/transactions/{hash}", shown => shown.GetProperty("rungs").GetArrayLength() > 3);
        _schemas.Answers("/api/v1/transactions/{hash}", transaction);
        JsonElement rungs = transaction.GetProperty("rungs");
        Assert.Equal(["pending", "stored", "ordered", "preconfirmed"], rungs.EnumerateArray().Take(4).Select(rung => rung.GetProperty("rung").GetString()));
        foreach ((int place, string status, string signed) in new[] { (1, "stored", "certificate"), (2, "ordered", "list") })
        {
            byte[] text = await _http.GetByteArrayAsync(new Uri(cloud.Address, rungs[place].GetProperty("proof").GetProperty("href").GetString()), _limit.Token);
            TransactionProof proof = Assert.IsType<ProofReading.Ok>(TransactionProofJson.Read(text)).Proof;
            BatchCertificate quorum = Assert.Single(proof.Rungs) is ProofRung.Ordered ordered ? ordered.List : ((ProofRung.Stored)proof.Rungs[0]).Certificate;
            Assert.Equal((scheme, status == "ordered"), (quorum.Scheme, quorum.Header.Terms is not null));
            ProofVerifier verifier = new(new() { CommitteeCommitment = proof.Committee!.Commitment() });
            Assert.Equal(status, verifier.Verify(proof).Proven);
            await VerifyInTypeScriptAsync(cloud, text, status);

            JsonNode changed = JsonNode.Parse(text)!;
            byte[] signatures = quorum.Signatures.ToArray();
            signatures[^5] ^= 1;
            changed["rungs"]![0]![signed]!.ReplaceWith(Hex.Encode((quorum with { Signatures = signatures }).Encode()));
            byte[] forged = JsonSerializer.SerializeToUtf8Bytes(changed);
            Assert.Null(verifier.Verify(Assert.IsType<ProofReading.Ok>(TransactionProofJson.Read(forged)).Proof).Proven);
            await VerifyInTypeScriptAsync(cloud, forged, null);
        }
    }

    [Fact]
    [Trait("Time", "Driven")]
    public async Task Every_rung_is_proven_and_the_checkpoint_shows_its_L1_transaction_blobs_attempts_and_cost()
    {
        _limit.CancelAfter(Limit);
        await using PreconfCloud cloud = await Realistic.StartAsync(
            new PreconfCloudOptions { Plan = Realistic.Plan, Configure = builder => builder.Configuration["Gateway:Keys:OperatorKey"] = OperatorKey }, _limit.Token);
        Hash256 hash = await SendAsync(cloud, 0, 0);
        await cloud.WaitForAsync<TransactionStatus.Finalized>(hash, _limit.Token);
        JsonElement transaction = await UntilAsync(
            cloud, $"/api/v1/transactions/{hash}", shown => shown.GetProperty("state").GetString() == "finalized" && shown.GetProperty("l1Cost").ValueKind == JsonValueKind.Object);
        _schemas.Answers("/api/v1/transactions/{hash}", transaction);
        WatcherView l1 = cloud.Services.GetRequiredService<RollupL1>().View!;
        foreach (JsonElement rung in transaction.GetProperty("rungs").EnumerateArray().Skip(1))
        {
            string name = rung.GetProperty("rung").GetString()!;
            byte[] text = await _http.GetByteArrayAsync(new Uri(cloud.Address, rung.GetProperty("proof").GetProperty("href").GetString()), _limit.Token);
            TransactionProof proof = Assert.IsType<ProofReading.Ok>(TransactionProofJson.Read(text)).Proof;
            ProofTrust trust = new()
            {
                Context = cloud.Deployment.Genesis.Context,
                CommitteeCommitment = proof.Committee is { } committee ? l1.State.Committees[committee.Epoch].Commitment() : null,
                SlotsPerEpoch = cloud.Deployment.Genesis.Committee.SlotsPerEpoch,
                StatusesOnL1 = 3,
            };
            ProofVerdict verdict = new ProofVerifier(trust).Verify(proof);
            Assert.True(verdict.IsValid, $"{name}: {string.Join("; ", verdict.Rungs.Select(item => $"{item.Status} {item.Fault} {item.Detail}"))}");
            Assert.Equal(name, verdict.Proven);
            await VerifyInTypeScriptAsync(cloud, text, name);
            if (proof.Rungs.OfType<ProofRung.Checkpointed>().SingleOrDefault() is { L1: var anchor })
            {
                L1TransactionData posted =
                    (await cloud.L1Client.GetTransactionAsync(anchor.Transaction!.Value, _limit.Token))!;
                Assert.Equal(posted.BlobHashes.ToArray(), anchor.BlobHashes.ToArray());
                Assert.NotEmpty(anchor.BlobHashes);
                Assert.Equal(anchor.BlockHash, (await cloud.L1Client.GetReceiptAsync(anchor.Transaction.Value, _limit.Token))!.BlockHash);
            }
        }

        string slot = transaction.GetProperty("position").GetProperty("slot").GetRawText();
        JsonElement checkpoint = (await UntilAsync(cloud, $"/api/v1/slots/{slot}", _ => true)).GetProperty("checkpointDetail");
        _schemas.Matches("Checkpoint", checkpoint);
        Assert.Equal(JsonValueKind.String, checkpoint.GetProperty("l1Transaction").ValueKind);
        Assert.NotEqual("0", checkpoint.GetProperty("cost").GetProperty("blobWei").GetString());
        JsonElement attempts = checkpoint.GetProperty("attempts");
        Assert.InRange(attempts.GetArrayLength(), 1, 100);
        Assert.All(attempts.EnumerateArray(), attempt => Assert.NotEqual(default, Address.Parse(attempt.GetProperty("publisher").GetString()!, null)));

        await TheBooksAgreeWithTheVaultAndTheKeysAsync(cloud, checkpoint);

        await TheCheckpointsOfABatchShowTheSameBlobsAsync(cloud);

        // What every member did, not only those whom a certificate names.
        JsonElement attendance = await UntilAsync(cloud, "/api/v1/committee?slots=64", shown => shown.GetProperty("slots").EnumerateArray().Any(
            one => one.GetProperty("slot").GetRawText() == slot && one.GetProperty("attendance").GetString()!.All(letter => letter is 's' or 'l' or 'm')));
        Assert.Contains(attendance.GetProperty("members").EnumerateArray(), member => member.GetProperty("record").GetProperty("sent").GetInt32() > 0);
        JsonElement publishers = await UntilAsync(cloud, "/api/v1/publishers", shown => shown.GetArrayLength() > 0);
        _schemas.Answers("/api/v1/publishers", publishers);
        string validator = cloud.Node.Validators[0].ToString();
        using HttpRequestMessage export = new(HttpMethod.Get, new Uri(cloud.Address, $"/operator/v1/validators/{validator}/ledger"));
        export.Headers.Authorization = new System.Net.Http.Headers.AuthenticationHeaderValue("Bearer", OperatorKey);
        using HttpResponseMessage ledger = await _http.SendAsync(export, _limit.Token);
        byte[] history = await ledger.Content.ReadAsByteArrayAsync(_limit.Token);
        Assert.NotEmpty(Assert.IsType<Protocol.Signing.InterchangeReading.Ok>(Protocol.Signing.SigningInterchange.Read(history)).History.Validators.Single().Signed);
        using HttpRequestMessage import = new(HttpMethod.Post, new Uri(cloud.Address, $"/operator/v1/validators/{validator}/ledger")) { Content = new ByteArrayContent(history) };
        import.Headers.Authorization = export.Headers.Authorization;
        using HttpResponseMessage imported = await _http.SendAsync(import, _limit.Token);
        Assert.True(imported.IsSuccessStatusCode, await imported.Content.ReadAsStringAsync(_limit.Token));
        foreach (string path in (string[])["overview", "network", "tips", "slots", "checkpoints", "committee", "health", "reorgs", "broken-promises", "evidence"])
        {
            _schemas.Answers($"/api/v1/{path}", await UntilAsync(cloud, $"/api/v1/{path}", _ => true));
        }
    }

    [Fact]
    public async Task The_dashboard_in_a_browser_shows_a_transactions_ladder_reach_checkpointed()
    {
        string root = Checkout.Root;
        Assert.SkipWhen(!Directory.Exists(Path.Combine(root, "dashboard/node_modules")) || !Directory.Exists(Path.Combine(root, "dashboard/dist")), "the dashboard is not built: run ./test.sh once");
        Assert.SkipUnless(Chromium.IsInstalled, "no Chromium is installed; name one in CHROMIUM");
        _limit.CancelAfter(Limit);
        await using PreconfCloud cloud = await Realistic.StartAsync(
            new PreconfCloudOptions
            {
                Configure = builder => builder.Configuration["Gateway:Status:DashboardFolder"] = Path.Combine(root, "dashboard/dist"),
            },
            _limit.Token);
        using HttpResponseMessage page = await _http.GetAsync(cloud.Address, _limit.Token);
        Assert.Contains("default-src 'self'", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        Hash256 hash = await SendAsync(cloud, 0, 0);
        await UntilAsync(cloud, $"/api/v1/transactions/{hash}", _ => true);
        (int code, string said) = await RunAsync(
            Path.Combine(root, "dashboard"), ["--import", "tsx", "tests/gateway/ladder.ts", cloud.Address.ToString(), hash.ToString(), Path.Combine(root, "artifacts/dashboard/gateway")]);
        Assert.True(code == 0, said);
    }

    /// <summary>The checkpoint has the chain's only transaction.</summary>
    private async Task TheBooksAgreeWithTheVaultAndTheKeysAsync(PreconfCloud cloud, JsonElement checkpoint)
    {
        JsonElement books = await UntilAsync(cloud, "/api/v1/books", static shown =>
            shown.GetProperty("keys").GetArrayLength() == 3 && ((string[])["income", "publisher", "keeper", "prover"])
                .All(name => !shown.GetProperty("total").GetProperty(name).ValueEquals("0")));
        _schemas.Answers("/api/v1/books", books);
        Assert.True(cloud.Replica.View.Latest.State.TryGetAccount(FeeRules.VaultAddress, out Account vault));
        UInt256 tips = cloud.Node.Validators.Aggregate(UInt256.Zero, (sum, validator) =>
            cloud.Replica.View.Latest.State.TryGetAccount(validator, out Account paid) ? sum + paid.Balance : sum);
        Assert.Equal($"{tips}", books.GetProperty("total").GetProperty("tips").GetString());
        Assert.Equal($"{vault.Balance + tips}", books.GetProperty("total").GetProperty("income").GetString());

        // The deployment gave each key the same. Some block since then shows it with exactly the booked cost less.
        foreach (JsonElement key in books.GetProperty("keys").EnumerateArray())
        {
            UInt256 paid = UInt256.Parse($"{books.GetProperty("total").GetProperty($"{key.GetProperty("role")}")}");
            Address address = Address.Parse($"{key.GetProperty("address")}");
            ulong block = cloud.Services.GetRequiredService<RollupL1>().View!.Head.Number;
            UInt256 left;
            do
            {
                left = await cloud.L1Client.GetBalanceAsync(address, BlockTag.Of(block--), _limit.Token);
            }
            while (left + paid < Realistic.Plan.KeyFunds);
            Assert.Equal(Realistic.Plan.KeyFunds, left + paid);
            Assert.True(key.GetProperty("runwayMs").GetDouble() > 0);
        }

        JsonElement page = await UntilAsync(cloud, "/api/v1/books/checkpoints", static _ => true);
        _schemas.Answers("/api/v1/books/checkpoints", page);
        JsonElement booked = page.GetProperty("items").EnumerateArray()
            .Single(one => one.GetProperty("number").GetUInt64() == checkpoint.GetProperty("number").GetUInt64());
        Assert.Equal(
            ($"{vault.Balance}", $"{checkpoint.GetProperty("cost").GetProperty("wei")}"),
            ($"{booked.GetProperty("income")}", $"{booked.GetProperty("cost")}"));

        string text = await _http.GetStringAsync(new Uri(cloud.Address, "/metrics"), _limit.Token);
        Assert.All(
            ["preconf_books_income_total", "preconf_books_cost_total", "preconf_books_margin"],
            name => Assert.Contains($"\n{name}{{", text, StringComparison.Ordinal));
    }

    private async Task VerifyInTypeScriptAsync(PreconfCloud cloud, byte[] proof, string? rung)
    {
        string root = Checkout.Root;
        if (!Directory.Exists(Path.Combine(root, "clients/verify/node_modules")))
        {
            return;
        }

        string file = Path.GetTempFileName();
        try
        {
            await File.WriteAllBytesAsync(file, proof, _limit.Token);
            (int code, string said) = await RunAsync(Path.Combine(root, "clients/verify"), ["--import", "tsx", "src/cli.ts", file, "--l1", $"{cloud.L1!.Address}"]);
            Assert.True(rung is null ? code == 1 : code == 0 && said.Contains($"valid: {rung}", StringComparison.Ordinal), said);
        }
        finally
        {
            File.Delete(file);
        }
    }

    private async Task<(int Code, string Said)> RunAsync(string folder, string[] arguments)
    {
        (int code, string output, string errors) =
            await new Launch("node", arguments) { Folder = folder }.RunAsync(_limit.Token);
        return (code, output + errors);
    }

    private async Task<JsonElement> UntilAsync(PreconfCloud cloud, string path, Func<JsonElement, bool> shows)
    {
        while (true)
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri(cloud.Address, path), _limit.Token);
            string text = await response.Content.ReadAsStringAsync(_limit.Token);
            using JsonDocument document = JsonDocument.Parse(text);
            if (response.IsSuccessStatusCode && shows(document.RootElement))
            {
                return document.RootElement.Clone();
            }

            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, _limit.Token);
        }
    }

    private Task<Hash256> SendAsync(PreconfCloud cloud, int account, ulong nonce) => _http.SendAsync(cloud, account, nonce, _limit.Token);

    private async Task TheCheckpointsOfABatchShowTheSameBlobsAsync(PreconfCloud cloud)
    {
        await cloud.WaitForAsync<TransactionStatus.Proven>(await SendAsync(cloud, 1, 0), _limit.Token);
        JsonElement all = await UntilAsync(cloud, "/api/v1/checkpoints", _ => true);
        Assert.NotEmpty(BatchesIn(all));
        Assert.All(BatchesIn(all), batch => Assert.Single(batch.Distinct()));

        static IEnumerable<IGrouping<string?, string>> BatchesIn(JsonElement page) =>
            page.GetProperty("items").EnumerateArray().Where(one => one.GetProperty("blobs").GetArrayLength() > 0)
                .GroupBy(one => one.GetProperty("l1Transaction").GetString(), one => $"{one.GetProperty("blobs")}")
                .Where(batch => batch.Count() > 1);
    }
}
