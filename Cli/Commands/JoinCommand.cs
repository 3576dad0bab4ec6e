using System.CommandLine;
using Cloud.Cli.CommandLine;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Settlement.Joining;
using Cloud.Storage;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud join</c>: prepares a data folder for a member of another operator's rollup.</summary>
internal sealed class JoinCommand(Terminal terminal)
{
    private readonly Argument<IReadOnlyList<Uri>?> _peers = new("url")
    {
        Description = "A gateway of the rollup; with several, separated by commas, all must agree",
        Arity = ArgumentArity.ExactlyOne,
        CustomParser = OptionValues.Servers,
    };

    private readonly Option<Address?> _rollup = new("--rollup")
    {
        Description = "Address of the rollup contract that you mean, which a public L1 needs; a gateway of another "
            + "one is refused",
        CustomParser = OptionValues.Account,
    };

    private readonly Option<UInt256?> _fund = new("--fund")
    {
        Description = "Send ETH on L1 until each of the three paying keys has this much; the paying key comes from "
            + $"--keystore or {L1Options.PayerVariable}",
        CustomParser = Ether.Read,
    };

    private readonly PayerOptions _payer = new();
    private readonly Option<DirectoryInfo> _data = RollupOptions.Data();
    private readonly Option<bool> _json = CommonOptions.Json();

    /// <summary>Makes the command.</summary>
    public Command Create()
    {
        Command command = new(
            "join",
            "Prepares a data folder for a member of another operator's rollup: fetches the rollup's files, checks "
                + "them against L1, and creates the keys that pay on L1. It can be repeated. Exit code 1: L1 rejected "
                + "a transfer; 2: nothing was paid.")
        {
            _peers, _payer.L1, _data, _rollup, _fund, _payer.Keystore, _payer.Password, _json,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            try
            {
                return await RunAsync(arguments, cancellationToken).ConfigureAwait(false);
            }
            catch (StorageException exception)
            {
                return Fail($"{exception.File}: {exception.Rule}", exception.Remedy);
            }
        });
        return command;
    }

    private static (string Role, Address Key)[] PayersOf(RollupKeys keys) =>
        [("publisher", keys.Publisher.Address), ("keeper", keys.Keeper.Address), ("prover", keys.Prover.Address)];

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken token)
    {
        FileInfo? passwordFile = arguments.GetValue(_payer.Password);
        string? password = Environment.GetEnvironmentVariable(KeyOptions.PasswordVariable);
        UInt256? fund = arguments.GetValue(_fund);
        IL1Signer? payer = fund is null ? null : KeyOptions.ReadPayer(
            terminal, arguments.GetValue(_payer.Keystore), passwordFile, L1Options.PayerVariable);
        if ((fund is not null && payer is null)
            || (passwordFile is not null && (password = KeyOptions.ReadPassword(terminal, passwordFile, true)) is null))
        {
            return ExitCode.Unusable;
        }

        using FailoverJsonRpc rpc = L1Options.Connect(terminal, arguments.GetValue(_payer.L1));
        L1Client l1 = new(rpc);
        Adoption outcome = await AdoptAsync(arguments, l1, token).ConfigureAwait(false);
        if (outcome is Adoption.Refused refused)
        {
            return Fail(refused.What, refused.Remedy);
        }

        string folder = arguments.GetRequiredValue(_data).FullName;
        Adoption.Adopted adopted = (Adoption.Adopted)outcome;
        if (Store(folder, adopted.Deployment, password) is not { } keys)
        {
            return ExitCode.Unusable;
        }

        int code = fund is { } wei
            ? await FundAsync(l1, payer!, keys, wei, token).ConfigureAwait(false)
            : ExitCode.Right;
        if (code == ExitCode.Right)
        {
            Show(folder, adopted, keys, isFunded: fund is not null, arguments.GetValue(_json));
        }

        return code;
    }

    private async Task<Adoption> AdoptAsync(ParseResult arguments, L1Client l1, CancellationToken token)
    {
        List<PeerClient> peers =
            [.. arguments.GetValue(_peers)!.Select(url => new PeerClient(new PeerUrl(url), terminal.Time))];
        try
        {
            Adoption outcome = await new RollupAdopter(l1).AdoptAsync(peers, token).ConfigureAwait(false);
            return outcome is not Adoption.Adopted { Deployment: var deployment } ? outcome
                : RollupAdopter.RefuseUnmeant(deployment, arguments.GetValue(_rollup), "--rollup")
                    ?? RollupAdopter.RefuseMembers(deployment) ?? outcome;
        }
        finally
        {
            peers.ForEach(static peer => peer.Dispose());
        }
    }

    /// <returns>The folder's keys; null if it belongs to something else, which was said.</returns>
    private RollupKeys? Store(string folder, RollupDeployment deployment, string? password)
    {
        using DirectoryLock held = DirectoryLock.Take(folder);
        RollupDeployment? found = RollupDeployment.Load(folder);
        if (found is not null
            && (!found.IsAdopted || GenesisFile.Write(found.Genesis) != GenesisFile.Write(deployment.Genesis)))
        {
            string what = found.IsAdopted ? "other files of a rollup" : "a deployment";
            terminal.Fail($"{folder} already holds {what}, {found.Genesis.Rollup}", "name another folder with --data");
            return null;
        }

        RollupKeys keys =
            RollupKeys.LoadOrCreateOn(deployment.L1ChainId, Path.Combine(folder, RollupKeys.FileName), 0, password);
        ((found ?? deployment) with { Prover = keys.Prover.Address }).Save(folder);
        return keys;
    }

    private async Task<int> FundAsync(
        L1Client l1, IL1Signer payer, RollupKeys keys, UInt256 wei, CancellationToken token)
    {
        L1Sender sender = await L1Options.OpenAsync(terminal, l1, payer, token).ConfigureAwait(false);
        foreach ((_, Address key) in PayersOf(keys))
        {
            UInt256 balance = await l1.GetBalanceAsync(key, BlockTag.Latest, token).ConfigureAwait(false);
            if (balance < wei
                && await sender.SendAsync(new L1Request(key, default, wei - balance), token).ConfigureAwait(false)
                    is not SenderOutcome.Mined and var outcome)
            {
                return SenderFailure.Report(terminal, outcome);
            }
        }

        return ExitCode.Right;
    }

    private void Show(string folder, Adoption.Adopted adopted, RollupKeys keys, bool isFunded, bool isJson)
    {
        RollupDeployment deployment = adopted.Deployment;
        if (isJson)
        {
            terminal.Json(PayersOf(keys).Prepend((Role: "rollup", Key: deployment.Genesis.Rollup))
                .ToDictionary(static one => one.Role, static one => one.Key.ToString()));
            return;
        }

        terminal.Say($"rollup     {deployment.Genesis.Rollup} on L1 chain {deployment.L1ChainId}");
        foreach ((string role, Address key) in PayersOf(keys))
        {
            terminal.Say($"{role,-10} {key}{(isFunded ? "" : "  needs ETH on L1: send it, or repeat with --fund")}");
        }

        terminal.Say(adopted.Caveat ?? "L1 confirms the rollup's rules.");
        terminal.Say($"Next:  {Launcher.Node} --follow URL --data {folder} --l1 L1");
        terminal.Say("Stop it once cloud doctor finds it ready, so that your first seat does not wait for a sync.");
        terminal.Say($"Then:  {Launcher.Cli} validator register --data {folder} --l1 L1 --withdrawer ADDRESS");
        terminal.Say($"       {Launcher.Node} --join URL --data {folder} --l1 L1");
    }

    private int Fail(string what, string remedy)
    {
        terminal.Fail(what, remedy);
        return ExitCode.Unusable;
    }
}
