using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Crypto;
using Cloud.Harness;
using Cloud.L1.Keys;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Testing.L1;
using Cloud.Tests;
using Microsoft.Extensions.Configuration;

namespace Cloud.Host.Tests;

/// <summary>Keys in a remote signer and in keystores, and those that others bring.</summary>
[Trait("Time", "Driven")]
public sealed class KeysElsewhereTests : IDisposable
{
    private const string Password = "a long sentence";
    private const string OperatorKey = "an-operator-key-of-at-least-32-characters";

    private readonly string _folder = Directory.CreateTempSubdirectory("keys-elsewhere-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("Signer", "signer", "Silo:Keys:Signer is no URL")]
    [InlineData("SignerTimeout", "5", "Silo:Keys:SignerTimeout")]
    [InlineData("Validators", "0x00000000000000000000000000000000000000aa", "no signer has its key")]
    [InlineData("Validators", "no-such-file", "neither an address nor a file")]
    [InlineData("Publisher", "keystore.json", "there is no password")]
    [InlineData("PasswordFile", "no-such-file", "cannot be read")]
    public async Task A_setting_of_a_key_that_is_not_there_is_refused_in_a_sentence_before_L1_is_asked(string setting, string value, string sentence)
    {
        string keystore = Path.Combine(_folder, "keystore.json");
        await File.WriteAllTextAsync(keystore, "{}", Cancel);
        RollupStartException refused = await Assert.ThrowsAsync<RollupStartException>(() => StartAsync(
            null, new() { [$"Silo:Keys:{setting}"] = value == "keystore.json" ? keystore : value }));
        Assert.Contains(sentence, refused.What, StringComparison.Ordinal);
        Assert.Contains($"Silo:Keys:{setting}", refused.What, StringComparison.Ordinal);
        Assert.NotEmpty(refused.Remedy);
        Assert.False(File.Exists(Path.Combine(_folder, "data", RollupKeys.FileName)));
    }

    [Fact]
    [Trait("Category", "EndToEnd")]
    public async Task A_signer_and_a_keystore_sign_what_lands_on_L1_others_go_on_when_the_signer_refuses_and_an_owner_brings_a_validator_within_its_limit()
    {
        byte[][] keys = [.. Enumerable.Range(0, 3).Select(_ => RollupKeys.CreateKey())];
        Address[] addresses = [.. keys.Select(key => Secp256k1.TryGetAddress(key, out Address address) ? address : default)];
        await using SignerServer signer = await SignerServer.StartAsync(keys[0], keys[1]);
        string keystore = Path.Combine(_folder, "keystore.json");
        await File.WriteAllTextAsync(keystore, KeystoreFile.Encrypt(keys[2], Password), Cancel);
        await using RollupHost host = await StartAsync(Realistic.OwnL1(), new()
        {
            ["Silo:Keys:Signer"] = signer.Address,
            ["Silo:Keys:Publisher"] = addresses[0].ToString(),
            ["Silo:Keys:Validators"] = $"{addresses[1]}, {keystore}",
            ["Gateway:Keys:OperatorKey"] = OperatorKey,
        });
        Assert.Equal(4, host.Node.Validators.Length);
        Assert.All(addresses[1..], address => Assert.Contains(address, host.Node.Validators));

        using HttpClient http = new() { BaseAddress = new Uri(host.Address, "/operator/v1/") };
        object bounded = new { id = "admin", scopes = (string[])["operator"], maxEther = 1.5 };
        string admin = (await AskAsync(http, OperatorKey, "keys", bounded)).GetProperty("secret").GetString()!;
        JsonElement made =
            await AskAsync(http, admin, "keys", new { id = "acme", scopes = new[] { "validators" }, maxEther = 1.5 });
        string owner = made.GetProperty("secret").GetString()!;
        Assert.Equal(0, (await AskAsync(http, owner, "validators")).GetArrayLength());
        byte[] brought = RollupKeys.CreateKey();
        JsonElement joined = await AskAsync(http, owner, "validators", new
        {
            keystore = JsonNode.Parse(KeystoreFile.Encrypt(brought, Password)),
            password = Password,
            withdrawer = addresses[0].ToString(),
        });
        string validator = joined.GetProperty("validator").GetString()!;
        Assert.Equal("queued", joined.GetProperty("status").GetString());
        Assert.Equal([validator], (await AskAsync(http, owner, "validators")).EnumerateArray().Select(item => item.GetString()!));
        Assert.Contains(host.Node.Validators, address => address.ToString() == validator);
        Assert.Contains("may cost 1.5 ETH", (await AskAsync(http, owner, "validators", new { }, HttpStatusCode.Forbidden)).GetProperty("detail").GetString(), StringComparison.Ordinal);

        // The stake counts for the key that made its owner, and so for every other key that this one makes.
        JsonElement sibling =
            await AskAsync(http, admin, "keys", new { id = "more", scopes = new[] { "validators" }, maxEther = 1.5 });
        foreach (string key in (string[])[admin, sibling.GetProperty("secret").GetString()!])
        {
            await AskAsync(http, key, "validators", new { }, HttpStatusCode.Forbidden);
        }

        Assert.Contains("not in the set yet", (await AskAsync(http, owner, $"validators/{validator}/exit", new { }, HttpStatusCode.BadRequest)).GetProperty("detail").GetString(), StringComparison.Ordinal);
        await AskAsync(http, owner, $"validators/{addresses[1]}/exit", new { }, HttpStatusCode.NotFound);
        await AskAsync(http, owner, $"validators/{validator}/force-exit", new { }, HttpStatusCode.Forbidden);
        (string Key, string Path, HttpStatusCode Status, string Detail)[] refusals =
        [
            (owner, $"{validator}/withdraw", HttpStatusCode.Forbidden, "at their own cost"),
            (admin, $"{validator}/withdraw", HttpStatusCode.Forbidden, "at their own cost"),
            (OperatorKey, $"{validator}/withdraw", HttpStatusCode.BadRequest, "cannot be withdrawn"),
            (admin, $"{addresses[1]}/ledger", HttpStatusCode.Forbidden, "needs the scope host"),
            (OperatorKey, $"{addresses[1]}/ledger", HttpStatusCode.BadRequest, "export it again"),
        ];
        foreach ((string key, string path, HttpStatusCode status, string detail) in refusals)
        {
            JsonElement problem = await AskAsync(http, key, $"validators/{path}", new { }, status);
            Assert.Contains(detail, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }

        JsonElement record = Assert.Single((await AskAsync(http, OperatorKey, "validators/payments")).EnumerateArray());
        Assert.Equal(("acme", "register"), (record.GetProperty("owner").GetString(), record.GetProperty("payments")[0].GetProperty("action").GetString()));

        // What it brought and cost is in a backup.
        (string data, string restored, string backup) = (Path.Combine(_folder, "data"), Path.Combine(_folder, "restored"), Path.Combine(_folder, "backup.tar.gz"));
        RollupBackup.Write(backup, RollupBackup.Read(data), null);
        RollupBackup.Restore(backup, restored, TimeProvider.System.GetUtcNow(), []);
        Assert.All((string[])[RollupKeys.FileName, RollupBackup.PaymentsFile], name => Assert.Equal(File.ReadAllBytes(Path.Combine(data, name)), File.ReadAllBytes(Path.Combine(restored, name))));

        while (host.Replica.View.Tips.Checkpointed.Number == 0)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, Cancel);
        }

        Assert.True(signer.Signatures > 2);
        signer.Protected = keys[1];
        ulong attested = host.Replica.View.Tips.Attested.Number;
        while (host.Replica.View.Tips.Attested.Number < attested + 1)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, Cancel);
        }
    }

    private static async Task<JsonElement> AskAsync(HttpClient http, string key, string path, object? body = null, HttpStatusCode expected = HttpStatusCode.OK)
    {
        using HttpRequestMessage request = new(body is null ? HttpMethod.Get : HttpMethod.Post, path) { Content = body is null ? null : JsonContent.Create(body) };
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", key);
        using HttpResponseMessage response = await http.SendAsync(request, Cancel);
        string text = await response.Content.ReadAsStringAsync(Cancel);
        Assert.True(response.StatusCode == expected, $"{path}: {response.StatusCode} {text}");
        using JsonDocument answer = JsonDocument.Parse(text);
        return answer.RootElement.Clone();
    }

    private Task<RollupHost> StartAsync(DevNetL1? l1, Dictionary<string, string?> settings) => RollupHost.StartAsync(
        new RollupHostOptions
        {
            DataFolder = Path.Combine(_folder, "data"),

            // The first epoch outlasts the test. The next one would take a queued validator into the set.
            Plan = Realistic.Plan with { CommitteeSize = 4, EpochSlots = 50, ProofWindow = 30 },
            Payer = LocalL1.Rich,
            L1 = l1 is null ? [new Uri($"http://127.0.0.1:{SiloPorts.FindFree()}")] : [],
            OwnL1 = l1,
            Listen = "http://127.0.0.1:0",
            KeyPassword = l1 is null ? null : Password,
            Settings = new ConfigurationBuilder().AddInMemoryCollection(settings).Build(),
        },
        Cancel);
}
