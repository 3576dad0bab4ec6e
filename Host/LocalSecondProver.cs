using System.Diagnostics;
using System.Text;
using Cloud.Cli.CommandLine;
using Cloud.Duties;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Keys;
using Cloud.Settlement.Proving;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Storage;
using Cloud.Testing;
using Cloud.Testing.L1;

namespace Cloud.Host;

/// <summary><c>preconf-prover</c> beside a node with a local L1. It ends with the node, also after a kill.</summary>
internal sealed class LocalSecondProver : IAsyncDisposable
{
    // The key is public, like all keys on a local L1. Its number is beyond those that send load.
    private const string Password = "local";

    private static readonly TestAccount Key = TestAccount.Of(int.MaxValue);
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    private LocalSecondProver(string[] arguments, Action<string> say) =>
        _running = LoneRunner.Of(TimeProvider.System, (line, _) => say(line)).RepeatAsync(
            DutyLoop.Endless(new DutyKind("second-prover"), token => RunAsync(arguments, say, token)),
            TimeProvider.System,
            _stop.Token);

    /// <summary>A rollup whose proofs need it. Its gas target falls.</summary>
    internal static RollupPlan AddTo(RollupPlan plan) =>
        plan with { Safeguards = plan.Safeguards with { SecondProvers = [Key.Address] } };

    /// <summary>Starts it if the rollup needs it, so that a restart needs no option.</summary>
    /// <exception cref="RollupStartException">It is asked for, and the rollup was deployed without it.</exception>
    internal static async Task<LocalSecondProver?> StartAsync(
        RollupHost host, LocalL1 l1, RunOptions options, Action<string> say, CancellationToken token)
    {
        Address rollup = host.Deployment.Genesis.Rollup;
        if (!host.Deployment.Contract.HasRemedies
            || !(await new ProofReader(l1.Client, rollup).ReadTermsAsync(token)).Provers.Contains(Key.Address))
        {
            return !options.SecondProver ? null : throw new RollupStartException(
                $"the data folder {options.Data} holds a rollup without the second prover",
                "leave --second-prover out to resume it, or name another folder with --data for a new rollup");
        }

        await l1.GiveAsync(Key.Address, FundedAccounts.Funds, token);
        string folder = Path.Combine(options.Data, "second-prover");
        string keystore = $"{folder}.json";
        if (!File.Exists(keystore))
        {
            string text = KeystoreFile.Encrypt(Hex.Decode(Key.PrivateKey), Password);
            DurableFile.Write(keystore, Encoding.UTF8.GetBytes(text));
        }

        string[] arguments =
        [
            "-c", AnvilProcess.Session, "session", AnvilProcess.Guard, "prover", $"{folder}.lock",
            .. Launcher.SecondProver, "--l1", $"{l1.Address}", "--rollup", $"{rollup}", "--data", folder,
            "--keystore", keystore, "--gateway", $"{host.Address}", "--listen", "127.0.0.1:0",
            "--blobs", Path.Combine(options.Data, "blobs"),
        ];
        return new LocalSecondProver(arguments, say);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private static async Task RunAsync(string[] arguments, Action<string> say, CancellationToken stop)
    {
        using Process process = Process.Start(new ProcessStartInfo("/bin/sh", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { [KeystoreFile.PasswordVariable] = Password },
        })!;
        process.OutputDataReceived += Print;
        process.ErrorDataReceived += Print;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        try
        {
            await process.WaitForExitAsync(stop);
            throw new IOException($"preconf-prover has ended with the exit code {process.ExitCode}.");
        }
        finally
        {
            process.StandardInput.Close();
            if (!process.WaitForExit(StopLimit))
            {
                process.Kill(entireProcessTree: true);
            }
        }

        void Print(object sender, DataReceivedEventArgs line)
        {
            if (line.Data is { } text)
            {
                say($"second prover: {text}");
            }
        }
    }
}
