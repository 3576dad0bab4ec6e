using Cloud.Ethereum.Primitives;
using Cloud.Harness;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Tests;

/// <summary>An L1 with a public chain id, and all that a rollup needs there to pass the gate.</summary>
/// <remarks>Each group of provers has a spare, so a test runs one of each.</remarks>
internal sealed class SafeDeployment : IAsyncDisposable
{
    public const ulong L1ChainId = 11_155_111;
    public const string Password = "a long sentence that nobody guesses";
    public const string PasswordVariable = "PRECONF_KEY_PASSWORD";
    public const string PayerVariable = "PRECONF_L1_KEY";

    private readonly List<MountedArchive> _archives = [];
    private readonly CancellationToken _token = TestContext.Current.CancellationToken;

    private SafeDeployment(AnvilProcess l1)
    {
        (L1, Archive) = (l1, NewArchive());
        Variables = new()
        {
            ["PRECONF_L1"] = $"{l1.Address}",
            ["PRECONF_L1_BEACON"] = $"{l1.Address}",
            ["PRECONF_BLOBS"] = Archive,
            [PayerVariable] = Payer.PrivateKey,
            [PasswordVariable] = Password,
        };
    }

    public static TestAccount Payer { get; } = TestAccount.Of(1);

    public static TestAccount Owner { get; } = TestAccount.Of(2);

    public static TestAccount[] Provers { get; } = [TestAccount.Of(30), TestAccount.Of(31)];

    public static TestAccount[] SecondProvers { get; } = [TestAccount.Of(32), TestAccount.Of(33)];

    /// <summary>One prover of each implementation.</summary>
    public static TestAccount[] Standby { get; } = [TestAccount.Of(34), TestAccount.Of(35)];

    /// <summary>Options of <c>cloud deploy</c> for seconds in place of hours, on an L1 with a block a second.</summary>
    public static string[] Timing { get; } =
    [
        "--l1-block", "1s", "--slot", "6s", "--chunk", "2s", "--max-backlog", "24s",
        "--withdrawal-delay", "10s", "--challenge-period", "20s",
    ];

    /// <summary>Owner, provers and standby, as options of <c>cloud deploy</c> or <c>cloud rollup create</c>.</summary>
    public static string[] Parties { get; } =
    [
        "--owner", $"{Owner.Address}", "--threshold", "1", "--second-threshold", "1",
        .. Provers.SelectMany(static key => (string[])["--prover", $"{key.Address}"]),
        .. SecondProvers.SelectMany(static key => (string[])["--second-prover", $"{key.Address}"]),
        "--standby-provers", $"{Standby[0].Address}", "--standby-second-prover", $"{Standby[1].Address}",
    ];

    public AnvilProcess L1 { get; }

    /// <summary>For data folders and keystores. It is deleted at the end.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("public-l1-").FullName;

    public string Data => Path.Combine(Folder, "data");

    /// <summary>The founder's.</summary>
    public string Archive { get; }

    /// <summary>L1, payer, password and archive, for commands, nodes and provers. A test may change them.</summary>
    public Dictionary<string, string> Variables { get; }

    /// <summary>A <c>cloud deploy</c> into <see cref="Data"/> that passes the gate.</summary>
    public string[] Deploy => ["deploy", "--data", Data, "--blobs", Archive, .. Parties];

    /// <param name="anvil">Further arguments; none for a block a second.</param>
    public static async Task<SafeDeployment> StartAsync(params string[] anvil) => new(await AnvilProcess.StartAsync(
        ["--chain-id", $"{L1ChainId}", .. anvil is [] ? ["--block-time", "1"] : anvil],
        TestContext.Current.CancellationToken));

    /// <summary>An empty folder on another file system than <see cref="Folder"/>.</summary>
    public string NewArchive()
    {
        _archives.Add(new());
        return _archives[^1].Address;
    }

    public Task<(int Code, string Output, string Errors)> CloudAsync(params string[] words) =>
        Launch.Cloud(words).With(Variables).RunAsync(_token);

    /// <summary>Runs a command that must succeed, and gives its output.</summary>
    public async Task<string> OutputAsync(params string[] words)
    {
        (int code, string output, string errors) = await CloudAsync(words);
        Assert.True(code == 0, $"{words[0]} ended with {code}: {errors}{output}");
        return output;
    }

    /// <summary>Gives a key 100 ETH on L1, and writes its keystore, such as for <c>Silo__Keys__Prover</c>.</summary>
    public async Task<string> KeystoreOfAsync(TestAccount key)
    {
        string file = Path.Combine(Folder, $"{key.Address}.json");
        await L1.AskAsync("anvil_setBalance", [$"{key.Address}", "0x56bc75e2d63100000"], _token);
        await File.WriteAllTextAsync(file, KeystoreFile.Encrypt(Hex.Decode(key.PrivateKey), Password), _token);
        return file;
    }

    /// <summary>Starts <c>preconf-prover</c> with one of <see cref="SecondProvers"/>.</summary>
    public async Task<RunningProgram> StartSecondProverAsync(
        TestAccount key, Address rollup, params string[] options) => new Launch(
        "node",
        [
            Path.Combine(Checkout.Root, "clients/prover/dist/cli.js"), "--rollup", $"{rollup}", "--workers", "1",
            "--data", Path.Combine(Folder, $"prover-{key.Address}"), "--keystore", await KeystoreOfAsync(key),
            .. options,
        ]).With(Variables).Start();

    /// <summary>How many transactions an account has sent on L1.</summary>
    public async Task<ulong> SentAsync(TestAccount account) =>
        await L1.Client.GetNonceAsync(account.Address, BlockTag.Pending, _token);

    public async Task<UInt256> BalanceAsync(Address account) =>
        await L1.Client.GetBalanceAsync(account, BlockTag.Latest, _token);

    public async ValueTask DisposeAsync()
    {
        await L1.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
        _archives.ForEach(static archive => archive.Dispose());
    }
}
