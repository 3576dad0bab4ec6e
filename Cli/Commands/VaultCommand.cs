using System.CommandLine;
using Cloud.Bridge.Withdrawals;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Cli.Governance;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Inputs;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Vault;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud vault</c>: where a rollup's fees are, and the steps that bring them to L1.</summary>
internal sealed class VaultCommand(Terminal terminal)
{
    private readonly GovernOptions _rollup = new(terminal);
    private readonly Option<string> _url = CommonOptions.Url();
    private readonly Option<FileInfo?> _keystore = KeyOptions.Keystore();
    private readonly Option<FileInfo?> _password = KeyOptions.PasswordFile();

    private readonly Option<bool> _collect = new("--collect")
    {
        Description = "Send each step that is possible now, whatever its gas costs; repeat it for the later steps",
    };

    private readonly Option<int?> _history = new("--history")
    {
        Description = $"Newest withdrawals to look at, 1 to 100000 (default: {VaultReader.DefaultHistory})",
        CustomParser = static result => OptionValues.Number(result, 1, 100_000),
    };

    /// <summary>Makes the command.</summary>
    public Command Create()
    {
        Command command = _rollup.Reading(
            "vault",
            "Shows the fees in the L2's vault, on their way to L1, and in the treasury. With --collect, anyone "
                + $"moves them on; the key comes from --keystore or {L1Options.PayerVariable}. "
                + "Exit code 1: a step failed on L1; 2: a step was not sent, or a chain cannot be read.");
        foreach (Option option in (Option[])[_collect, _history, _url, _keystore, _password])
        {
            command.Options.Add(option);
        }

        command.SetAction((arguments, token) => _rollup.ReadAsync(
            arguments, (rollup, state) => RunAsync(arguments, rollup, state.Treasury, token), token));
        return command;
    }

    private static string StageOf(WithdrawalStage stage) => stage switch
    {
        WithdrawalStage.Waiting { IsVetoed: true } => "a veto stops payouts",
        WithdrawalStage.Waiting => "wait until the portal has a proven state with it",
        WithdrawalStage.Provable => "it can be proven",
        WithdrawalStage.Delayed delayed => delayed.Advice,
        _ => "it can be paid",
    };

    private async Task<int> RunAsync(
        ParseResult arguments, RollupOnL1 rollup, TreasuryState? treasury, CancellationToken token)
    {
        if (treasury is null || rollup.Portal is not { } portal)
        {
            return rollup.Lacks("a fee vault").Report(terminal);
        }

        string url = arguments.GetRequiredValue(_url);
        using GatewayClient gateway = CommonOptions.Connect(url);
        using HttpJsonRpc rpc = CommonOptions.ConnectRpc(terminal, url);
        if (await GatewayCheck.RunAsync(gateway, Chain.L2(rpc), rollup, token)
            is (GatewayCheck.Other or GatewayCheck.Unreachable) and var wrong)
        {
            return new Refusal(wrong.Message, $"name a gateway of {rollup.Address} with --url").Report(terminal);
        }

        VaultReader reader = new(rollup.L1.Client, new RpcL2Reader(rpc), rollup.Address, portal)
        {
            History = arguments.GetValue(_history) ?? VaultReader.DefaultHistory,
        };
        Wallet? wallet = null;
        if (arguments.GetValue(_collect))
        {
            if (!(await rollup.L1.ReadAsync(rollup.Address, RollupAbi.UnbackedEther, token)).IsZero)
            {
                return new Refusal(
                    "block 0 of this rollup has ether that nothing backs, so its fees would be paid from deposits",
                    "leave out --collect").Report(terminal);
            }

            if (KeyOptions.ReadPayer(
                terminal, arguments.GetValue(_keystore), arguments.GetValue(_password), L1Options.PayerVariable)
                is not { } key)
            {
                return ExitCode.Unusable;
            }

            wallet = new Wallet(rollup.L1, key, terminal.Time);
        }

        return await CollectAsync(rollup, reader, wallet, arguments.GetValue(_rollup.Json), token);
    }

    /// <summary>Tries each step once. The wallet is null where nothing is to be sent.</summary>
    private async Task<int> CollectAsync(
        RollupOnL1 rollup, VaultReader reader, Wallet? wallet, bool isJson, CancellationToken token)
    {
        Chain l1 = rollup.L1;
        HashSet<object> tried = [];
        List<(string Step, string Transaction)> sent = [];
        int code = ExitCode.Right;
        while (true)
        {
            L1Block head = await l1.HeadAsync(token);
            TreasuryState treasury =
                (await new GovernanceReader(l1.Client, rollup.Address).ReadAsync(token))!.Treasury!;
            VaultState vault = await reader.ReadAsync(head.Number, 0, token);

            // The amounts of a withdrawal and of a distribution change between two readings.
            if (wallet is null || new VaultRules(vault, treasury, head).Possible().FirstOrDefault(one =>
                    tried.Add(one is VaultStep.Withdraw or VaultStep.Distribute ? one.GetType() : (object)one))
                is not { } step)
            {
                Show(vault, treasury, sent, isJson);
                return code;
            }

            Checked<L1Receipt> result;
            try
            {
                L1Call call = await reader.CallOfAsync(step, token);
                result = await wallet.SendAsync(step.Describe(), call, "try again later", token);
            }
            catch (L1Exception exception)
            {
                result = new Refusal(exception.Message, $"{step.Describe()} was not sent; try another gateway");
            }

            if (result.TryGet(out L1Receipt? receipt, out Refusal? refusal))
            {
                sent.Add((step.Describe(), receipt.TransactionHash.ToString()));
            }
            else
            {
                code = refusal.Report(terminal);
            }
        }
    }

    private void Show(
        VaultState vault, TreasuryState treasury, List<(string Step, string Transaction)> sent, bool isJson)
    {
        if (isJson)
        {
            terminal.Json(new
            {
                vaultWei = vault.Balance.ToString(),
                withdrawals = vault.Open.Select(static open => new
                {
                    index = open.Index,
                    hash = open.Withdrawal.Hash.ToString(),
                    valueWei = open.Withdrawal.Value.ToString(),
                    next = StageOf(open.Stage),
                }),
                treasury = TreasuryReport.Document(treasury),
                sent = sent.Select(static one => new { step = one.Step, transaction = one.Transaction }),
            });
            return;
        }

        List<string> lines =
        [
            .. sent.Select(static one => $"sent {one.Step} in L1 transaction {one.Transaction}"),
            $"vault {VaultContract.Address} on the L2: {EtherAmount.Text(vault.Balance)}",
            .. vault.Open.Select(static open =>
                $"withdrawal {open.Index} of {EtherAmount.Text(open.Withdrawal.Value)}: {StageOf(open.Stage)}"),
            .. TreasuryReport.Lines(treasury),
        ];
        lines.ForEach(terminal.Say);
    }
}
