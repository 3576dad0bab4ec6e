using System.CommandLine;
using Cloud.Bridge.Tokens;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.Deployment.Folders;
using Cloud.Execution.State;
using Cloud.Migrations;
using Cloud.Replica.Blocks;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Following;
using Cloud.Storage;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud claim</c>: an account's money from a chain whose committee is gone.</summary>
internal static class ClaimCommand
{
    /// <summary>Makes the command.</summary>
    public static Command Create(Terminal terminal)
    {
        PayerOptions payer = new();
        Option<Uri?> beacon = new("--beacon", "--l1-beacon") { Description = "L1's beacon node, for blobs that the data folder does not have (default: PRECONF_L1_BEACON)", CustomParser = OptionValues.Server };
        ArchiveOption archive = new("The rollup's archive, for the blobs that the data folder does not have");
        Option<DirectoryInfo> data = RollupOptions.Data();
        Option<Address?> to = new("--to") { Description = "Recipient of the funds on L1 (default: the account)", CustomParser = OptionValues.Receiver };
        Option<Address?> token = new("--token") { Description = "L1 address of a bridged ERC-20 token (default: ETH)", CustomParser = OptionValues.Account };
        Option<string?> snapshot = SnapshotCommand.Option();
        Option<Address?> redirect = new("--redirect")
        {
            Description = "Pay the account's withdrawals of ETH that their receiver rejects to this address",
            CustomParser = OptionValues.Receiver,
        };
        Option<bool> wait = new("--wait")
        {
            Description = "Wait until the chain has ended, and the withdrawals in flight are paid",
        };
        Option<bool> yes = new("--yes") { Description = "End a chain on a public L1 without asking" };
        Option<bool> json = CommonOptions.Json();
        Command command = new(
            "claim",
            "Pays out an account's balance on L1 after the chain has ended, refunds deposits that never reached the "
                + "L2, and pays its withdrawals in flight. Ends the chain first if no proof has arrived for the "
                + "deployment's close delay, or if it has not gone on after a veto. On a public L1 it asks "
                + "before that. The last state is rebuilt from L1 "
                + "and blobs; the data folder needs only the two files of cloud fetch. The account's key comes from "
                + $"--keystore or {L1Options.PayerVariable}. Exit code 1: the chain goes on; 2: nothing could be "
                + "done; 4: a withdrawal still waits for its delay.")
        {
            payer.L1, beacon, archive, data, snapshot, to, token, redirect, wait, yes, payer.Keystore, payer.Password,
            json,
        };
        command.SetAction(async (arguments, cancellationToken) =>
        {
            DirectoryInfo folder = arguments.GetRequiredValue(data);
            if (!TryOpenArchive(terminal, archive.AddressOf(arguments), out ArchiveStore? named))
            {
                return ExitCode.Unusable;
            }

            RollupDeployment deployment = RollupOptions.Load(folder);
            if (deployment.Portal is not { } portal)
            {
                terminal.Fail($"the rollup {deployment.Genesis.Rollup} has a contract version without payouts", "this feature needs a new deployment");
                return ExitCode.Unusable;
            }

            return await payer
                .RunAsync(terminal, arguments, (deployment.Genesis.Rollup, deployment), OpenAsync, cancellationToken)
                .ConfigureAwait(false);

            Task<int> OpenAsync(RollupOnL1 rollup, Payer paying) => RunAsync(
                new BridgeSession(terminal, rollup, null, paying.Key, arguments.GetValue(json), SkipsChecks: false),
                deployment,
                portal,
                named,
                arguments,
                cancellationToken);
        });
        return command;

        async Task<int> RunAsync(
            BridgeSession session,
            RollupDeployment deployment,
            Address portal,
            ArchiveStore? named,
            ParseResult arguments,
            CancellationToken cancellationToken)
        {
            DirectoryInfo folder = arguments.GetRequiredValue(data);
            Address receiver = arguments.GetValue(to) ?? session.Account;
            if (session.Rollup.Deployed.Contradicts(deployment.Genesis))
            {
                return new Refusal(
                    "the data folder's genesis.json is not the one that the rollup commits to on L1",
                    "nothing was sent; get the rollup's own genesis.json, such as with cloud fetch").Report(terminal);
            }

            BridgedPair? pair = null;
            if (arguments.GetValue(token) is { } erc20
                && !(await TokenFinder.FindOnL1Async(session, erc20, receiver, cancellationToken).ConfigureAwait(false))
                    .TryGet(out pair, out Refusal? unknown))
            {
                return unknown.Report(terminal);
            }

            (bool waits, bool isMeant) = (arguments.GetValue(wait), arguments.GetValue(yes));
            if (await ChainEnding.EndAsync(session, waits, isMeant, cancellationToken) is { } refusal)
            {
                return refusal.Report(terminal);
            }

            using BeaconBlobSource? source = L1Options.Beacon(arguments.GetValue(beacon)) is { } node
                ? new BeaconBlobSource(new BeaconOptions { Endpoint = node, SecondsPerSlot = (ulong)deployment.Genesis.Timing.L1Slot.TotalSeconds }, terminal.Time)
                : null;
            FolderStore own = new(Path.Combine(folder.FullName, "blobs"));
            BlobArchive blobs = new(named is null ? own : new BlobStorePair(own, named), source);
            LastState ended = await LastState.FindAsync(session.Rollup, blobs, cancellationToken).ConfigureAwait(false);
            new FolderMigration(folder.FullName, terminal.Errors.WriteLine).Run();
            string rebuilt = Path.Combine(folder.FullName, "claim");
            if (arguments.GetValue(snapshot) is { } store && !Directory.Exists(rebuilt)
                && await SnapshotCommand.InstallAsync(
                    terminal,
                    store,
                    deployment,
                    session.L1.Client,
                    installer => installer.InstallStateAsync(rebuilt, cancellationToken),
                    ended.Number).ConfigureAwait(false) is null)
            {
                return ExitCode.Unusable;
            }

            using WorldState world = RebuiltRollup.OpenWorld(rebuilt, deployment.Genesis);
            SeenWithdrawals seen = new(rebuilt);
            if (!(await ended.RebuildAsync(session, deployment, world, seen, cancellationToken).ConfigureAwait(false))
                .TryGet(out FollowedCheckpoint? last, out Refusal? missed))
            {
                return missed.Report(terminal);
            }

            ClaimWithdrawals withdrawals = new(session, portal, last)
            {
                Waits = waits,
                RedirectTo = arguments.GetValue(redirect),
            };
            return await new ClaimRun(session, portal, last, pair, receiver)
                .RunAsync(deployment.DeploymentBlock, seen, withdrawals, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Comes first, so that a typo is found before a payment.</summary>
    private static bool TryOpenArchive(Terminal terminal, string? address, out ArchiveStore? store)
    {
        store = null;
        try
        {
            store = address is null ? null : ArchiveStore.Open(address);
        }
        catch (StorageException unfit)
        {
            terminal.Fail($"{unfit.File}: {unfit.Rule}", unfit.Remedy);
            return false;
        }

        if (store is FolderStore && !Directory.Exists(address))
        {
            terminal.Fail($"the archive {address} is no folder", $"give --blobs {ArchiveStore.Forms}");
            return false;
        }

        return true;
    }
}
