using System.Text;
using System.Text.Json;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Testing;

namespace Cloud.Cli.Tests;

/// <summary>Variables and files as Windows saves them.</summary>
[Trait("Category", "EndToEnd")]
public sealed class ForeignInputTests : IDisposable
{
    private const string Password = "a long sentence";

    private static readonly Dictionary<string, string?> Nothing = [];

    private readonly string _folder = Directory.CreateTempSubdirectory("cli-input-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_carriage_return_is_no_part_of_a_variable_or_an_argument()
    {
        using ClosedPort gateway = new();
        string unreachable = $"the gateway at {gateway.Url}/ cannot be reached";
        Dictionary<string, string?> windows = new()
        {
            ["PRECONF_URL"] = $"{gateway.Url}\r",
            ["PRECONF_API_KEY"] = "a-key\r",
        };

        await CloudProcess.RefusedAsync(unreachable, "--url", windows, "status");
        await CloudProcess.RefusedAsync(unreachable, "--url", windows, "tx", $"0x{new string('1', 64)}\r");
    }

    [Fact]
    public async Task A_new_keystore_is_encrypted_without_the_carriage_return()
    {
        Dictionary<string, string?> windows = new()
        {
            ["PRECONF_KEY_PASSWORD"] = null,
            ["\ufeffPRECONF_KEY_PASSWORD"] = $"{Password}\r",
        };

        JsonElement created = await CloudProcess.JsonAsync(windows, "keys", "create", "--folder", _folder);

        string keystore = await File.ReadAllTextAsync(created.GetProperty("file").GetString()!, Cancel);
        Assert.IsType<KeyResult.Refused>(KeystoreFile.Decrypt(keystore, $"{Password}\r"));
        Assert.IsType<KeyResult.Loaded>(KeystoreFile.Decrypt(keystore, Password));
    }

    [Fact]
    public void Keys_that_were_encrypted_with_the_carriage_return_still_open()
    {
        string keystore = KeystoreFile.Encrypt(Hex.Decode(TestAccount.Of(3).PrivateKey), $"{Password}\r");
        KeyResult.Loaded opened =
            Assert.IsType<KeyResult.Loaded>(KeystoreFile.Decrypt(keystore, KeystoreFile.PasswordIn($"{Password}\r")));
        Assert.Equal(TestAccount.Of(3).Address, opened.Signer.Address);

        string file = Path.Combine(_folder, RollupKeys.FileName);
        Address prover = RollupKeys.LoadOrCreate(file, 1, "\r").Prover.Address;
        Assert.Equal(prover, RollupKeys.LoadOrCreate(file, 1, password: null).Prover.Address);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public async Task A_proof_with_a_byte_order_mark_is_verified(string encoding)
    {
        string proof = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "sample-proof.json"), Cancel);
        string file = Path.Combine(_folder, "proof.json");
        await File.WriteAllTextAsync(file, proof.ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding), Cancel);

        string[] command = ["verify", file, "--committee", CloudCommandTests.Committee];
        Assert.Equal("attested", (await CloudProcess.JsonAsync(Nothing, command)).GetProperty("proven").GetString());
    }
}
