using System.CommandLine;
using System.Text.Json;
using Cloud.Cli.Diagnosis;
using Cloud.Cli.Funds;
using Cloud.Cli.Sites;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Storage;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud doctor --rehearse</c>: takes a little ETH the whole way, by the commands of users.</summary>
/// <param name="terminal">Gets the progress.</param>
/// <param name="site">The operator's folder.</param>
/// <param name="url">The gateway.</param>
internal sealed class Rehearsal(Terminal terminal, Site site, string url)
{
    // The difference pays for the withdrawal's gas on the L2, also at the highest floor of the base fee. And a portal
    // pays only a tenth of its ETH in a day before the whole challenge period is over.
    public const string Deposited = "0.05";
    public const string Withdrawn = "0.001";

    private static readonly TimeSpan DepositLimit = TimeSpan.FromHours(1);

    /// <summary>Finds what would stop the last step, before the first one pays.</summary>
    /// <exception cref="SettingException">Something is missing.</exception>
    public void Prepare()
    {
        _ = site.LoadDeployment();
        if (!File.Exists(site.Backup) || site.Archive is null)
        {
            throw new SettingException(
                $"a rehearsal needs the plan's archive and {site.Backup}",
                "name the archive in the plan, and put a copy of your backup there, or write one with cloud backup");
        }
    }

    /// <summary>Adds one finding for each step, up to the first that fails.</summary>
    public async Task RunAsync(List<Finding> findings, CancellationToken token)
    {
        const string Remedy = "the error above has the cause";
        terminal.Say($"depositing {Deposited} ETH of the payer's");
        using (CancellationTokenSource limit = new(DepositLimit, terminal.Time))
        using (CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, token))
        {
            if (!await CrossAsync(DepositCommand.Create(terminal), [Deposited], either.Token)
                || either.IsCancellationRequested)
            {
                findings.Add(new("deposit", "it has not arrived on the L2", Remedy));
                return;
            }
        }

        findings.Add(new("deposit", $"{Deposited} ETH have arrived on the L2", null));
        terminal.Say($"withdrawing {Withdrawn} ETH, which takes a proof and the withdrawal delay");
        if (!await CrossAsync(WithdrawCommand.Create(terminal), ["--amount", Withdrawn], token))
        {
            findings.Add(new("withdrawal", "it was not paid on L1", Remedy));
            return;
        }

        findings.Add(new("proof", "L1 has accepted the proof of the block with the withdrawal", null));
        findings.Add(new("withdrawal", $"{Withdrawn} ETH were paid on L1", null));
        terminal.Say("restoring the backup into a scratch folder");
        findings.Add(await RestoreAsync(token));

        // Last, so that its holders have the whole rehearsal's time.
        using GatewayClient gateway = CommonOptions.Connect(url);
        (JsonElement? proving, string? unread) = await gateway.GetAsync("proving", token);
        if (proving?.Field("standby").ValueKind != JsonValueKind.Null)
        {
            findings.Add(proving is { } known
                ? ProverFindings.OfStandby(known)
                : new("standby", unread ?? "it cannot be read", "repeat the rehearsal"));
        }
    }

    private async Task<bool> CrossAsync(Command command, string[] amount, CancellationToken token)
    {
        string[] arguments =
        [
            .. amount, "--wait", "--url", url, "--data", site.Data,
            .. DeployCommand.UsesOwnPayer(site)
                ? (string[])["--keystore", site.PayerKey, "--password-file", site.Password]
                : [],
        ];
        InvocationConfiguration inside = new()
        {
            Error = terminal.Errors,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        };

        // A failure of this step is a finding, and must not end the report.
        CloudCommand.ReportFailures(command, terminal);
        return await command.Parse(arguments).InvokeAsync(inside, token) == ExitCode.Right;
    }

    private async Task<Finding> RestoreAsync(CancellationToken token)
    {
        const string Name = "restore";
        using FailoverJsonRpc l1 = L1Options.Connect(terminal, null);
        using GatewayClient gateway = CommonOptions.Connect(url);
        using HttpJsonRpc l2 = CommonOptions.ConnectRpc(terminal, url);
        (JsonElement? tips, string? refusal) = await gateway.GetAsync("tips", token);
        if (tips is null || !KeyOptions.TryReadPassword(terminal, site.PasswordFile, false, out string? password))
        {
            return new(Name, refusal ?? "the password cannot be read", "repeat the rehearsal");
        }

        try
        {
            ulong proven = tips.Value.GetProperty("proven").GetProperty("number").GetUInt64();
            (ulong number, Hash256 hash) =
                await new RestoreRehearsal(terminal, site, password, new L1Client(l1)).RunAsync(proven, token);
            JsonElement block = await l2.CallAsync("eth_getBlockByNumber", [$"0x{number:x}", false], token);
            return block.Text("hash") == $"{hash}"
                ? new(Name, $"the backup, the archive and L1 give the node's keys and its block {number}", null)
                : new(Name, $"the backup and L1 give another block {number} than the gateway", "check --url");
        }
        catch (SettingException failure)
        {
            return new(Name, failure.Message, failure.Remedy);
        }
        catch (StorageException failure)
        {
            return new(Name, $"{failure.File}: {failure.Rule}", failure.Remedy);
        }
    }
}
