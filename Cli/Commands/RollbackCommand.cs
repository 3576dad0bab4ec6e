using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Deployment.Folders;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Committees;
using Cloud.Replica.Blocks;
using Cloud.Settlement.Proving;
using Cloud.Settlement.Watching;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud rollback</c>: the committee's vote to remove what the provers dispute.</summary>
/// <remarks>It needs only L1 and keys, because the node has just shown a bug.</remarks>
internal sealed class RollbackCommand
{
    private readonly Terminal _terminal;
    private readonly PayerOptions _payer = new();
    private readonly ValidatorKeyOptions _keys;
    private readonly Option<DirectoryInfo> _data = RollupOptions.Data();
    private readonly Option<bool> _json = CommonOptions.Json();
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Print what would go, and sign nothing" };

    private readonly Option<ulong?> _from = new("--from")
    {
        Description = "The first checkpoint to remove; needed only if the provers object to several",
    };

    public RollbackCommand(Terminal terminal) => (_terminal, _keys) = (terminal, new(terminal, _data, _payer.Password));

    public Command Create()
    {
        Command command = new(
            "rollback",
            "Votes with this operator's validators to remove the checkpoint that the provers dispute, and all later "
                + "ones, for good. With --signer and no --address, all members in that signer vote. The paying key "
                + $"comes from --keystore or {L1Options.PayerVariable}. Exit code 1: the chain is not rolled back "
                + "yet; 2: nothing was sent.")
        {
            _payer.L1, _data, _from, _dryRun, _payer.Keystore, _payer.Password, _json,
        };
        _keys.AddTo(command);
        command.SetAction(async (arguments, token) =>
        {
            RollupDeployment found = RollupOptions.Load(arguments.GetRequiredValue(_data));
            try
            {
                return await _payer.RunAsync(
                    _terminal, arguments, (found.Genesis.Rollup, found),
                    (rollup, payer) => RunAsync(arguments, rollup, found, payer, token), token);
            }
            catch (IOException failure)
            {
                return new Refusal(failure.Message, "check L1 and the signer, then try again").Report(_terminal);
            }
        });
        return command;
    }

    private static async Task<RollupState> ReadStateAsync(Chain l1, WatcherOptions options, CancellationToken token)
    {
        ulong head = (await l1.HeadAsync(token)).Number;
        RollupWatcher watcher =
            new(l1.Client, options with { FirstBlock = head - Math.Min(head, (ulong)options.ReorgDepth) });
        do
        {
            _ = await watcher.PollAsync(token);
        }
        while (watcher.View is null || watcher.Behind > 0);

        return watcher.View.State;
    }

    private static Refusal Undecided(List<Dispute> disputes) => disputes.Count == 0
        ? new(
            "the provers object to no checkpoint on L1",
            $"nothing was sent; if the disputed block is not on L1 yet, {Launcher.Cli} publish posts it")
        : new(
            $"the provers object to checkpoint {string.Join(" and ", disputes.Select(static one => one.First.Number))}",
            "nothing was sent; name one of them with --from");

    private async Task<int> RunAsync(
        ParseResult arguments, RollupOnL1 rollup, RollupDeployment deployment, Payer payer, CancellationToken token)
    {
        if (!rollup.Deployed.Contract.HasRemedies)
        {
            return (rollup.Lacks("a roll-back") with { Remedy = "nothing was sent" }).Report(_terminal);
        }

        RollupState state = await ReadStateAsync(rollup.L1, RebuiltRollup.WatcherOptionsOf(deployment), token);
        List<Dispute> disputes = await Dispute.FindAsync(
            new ProofReader(rollup.L1.Client, rollup.Address), rollup.L1ChainId, rollup.Address, state, token);
        ulong? from = arguments.GetValue(_from);
        if (disputes.FindAll(one => from is null || one.First.Number == from) is not [var dispute])
        {
            return Undecided(disputes).Report(_terminal);
        }

        ulong epoch = rollup.Deployed.Clock.EpochOf(dispute.Entry.Slot);
        Committee committee = state.Committees.GetValueOrDefault(epoch)
            ?? throw new IOException($"L1 does not show the committee of epoch {epoch}.");
        return arguments.GetValue(_dryRun)
            ? await ReportAsync(arguments, rollup, dispute, committee, null, token)
            : await VoteAsync(arguments, rollup, dispute, committee, payer.Key, token);
    }

    private async Task<int> VoteAsync(
        ParseResult arguments,
        RollupOnL1 rollup,
        Dispute dispute,
        Committee committee,
        IL1Signer payer,
        CancellationToken token)
    {
        using HttpClient? http = _keys.Connect(arguments);
        if (http is null || await _keys.ReadAsync(arguments, http, [.. committee.Members], token) is not { } keys)
        {
            return ExitCode.Unusable;
        }

        L1Sender sender = await L1Options.OpenAsync(_terminal, rollup.L1.Client, payer, token);
        if (Array.FindAll(keys, key => committee.IndexOf(key.Address) >= 0) is not [_, ..] members)
        {
            return new Refusal(
                $"no key of the committee of epoch {committee.Epoch} is here",
                "nothing was sent; name the keys with --key or --signer").Report(_terminal);
        }

        // The contract takes no vote in the checkpoint's inclusion window. If L1 stands still, it says so below.
        ulong closes = rollup.Deployed.Clock.DeadlineOf(dispute.Entry.Slot);
        ulong patience = 2 * (closes - rollup.Deployed.Clock.StartOf(dispute.Entry.Slot));
        for (; patience > 0 && (await rollup.L1.HeadAsync(token)).Timestamp < closes; patience--)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _terminal.Time, token);
        }

        Bytes call = await dispute.VoteAsync(committee, members, token);
        return await new ContractCaller(sender, rollup.L1.Client, rollup.Address).SendAsync(call, null, token) switch
        {
            ContractCallOutcome.Mined mined =>
                await ReportAsync(arguments, rollup, dispute, committee, mined.Receipt, token),
            ContractCallOutcome.Refused refused =>
                new Refusal($"L1 rejects it: {refused.Reason}", "nothing was sent; try again").Report(_terminal),
            ContractCallOutcome.Delayed delayed =>
                new Refusal(delayed.Reason, "check L1, then try again", ExitCode.Wrong).Report(_terminal),
            var other => throw new InvalidOperationException($"Unknown outcome {other}."),
        };
    }

    private async Task<int> ReportAsync(
        ParseResult arguments,
        RollupOnL1 rollup,
        Dispute dispute,
        Committee committee,
        L1Receipt? receipt,
        CancellationToken token)
    {
        (ulong from, ulong fromSlot) = (dispute.First.Number, dispute.First.Record.Slot);
        bool isDone = receipt?.Logs.Select(RollupEvent.Read).OfType<RollupEvent.CheckpointInvalidated>().Any() == true;
        UInt256 voters = await rollup.L1.ReadAsync(rollup.Address, RollupAbi.RollBackVotes(from), token);
        int missingVotes = isDone
            ? 0
            : committee.Quorum - Enumerable.Range(0, committee.Size).Count(i => !((voters >> i) & UInt256.One).IsZero);
        if (arguments.GetValue(_json))
        {
            _terminal.Json(new { from, fromSlot, missingVotes, transaction = receipt?.TransactionHash.ToString() });
        }
        else if (isDone)
        {
            _terminal.Say($"the chain is back at checkpoint {from - 1}, by L1 transaction {receipt!.TransactionHash}");
            _terminal.Say($"all promises from slot {fromSlot} on are lost, and the nodes report each as broken");
        }
        else
        {
            string votes = missingVotes == 1 ? "1 more vote removes" : $"{missingVotes} more votes remove";
            _terminal.Say($"{votes} checkpoint {from}, of slot {fromSlot}, and all after it");
        }

        return isDone || receipt is null ? ExitCode.Right : ExitCode.Wrong;
    }
}
