using System.CommandLine;
using System.Security.Cryptography;
using Cloud.Cli.Challenges;
using Cloud.Cli.CommandLine;
using Cloud.Cli.Funds;
using Cloud.L1.Client;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Proofs;
using Cloud.Settlement.BlobStores;
using Cloud.Settlement.Promises;

namespace Cloud.Cli.Commands;

/// <summary><c>cloud challenge PROOF</c>: brings a broken promise to L1, and says what that yields.</summary>
internal sealed class ChallengeCommand(Terminal terminal)
{
    private readonly Argument<FileInfo> _proof = new("proof") { Description = "The proof of the promise" };
    private readonly Option<FileInfo?> _against = new("--against") { Description = "A proof that contradicts it" };
    private readonly Option<string> _url = CommonOptions.Url();
    private readonly PayerOptions _payer = new();
    private readonly Option<bool> _json = CommonOptions.Json();

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Send nothing, and say what it would yield. It needs no key",
    };

    private readonly Option<Uri?> _beacon = new("--beacon", "--l1-beacon")
    {
        Description = "L1's beacon node, for blobs (default: PRECONF_L1_BEACON, or the first address of --l1)",
        CustomParser = OptionValues.Server,
    };

    private readonly Option<ulong?> _deploymentBlock = new("--deployment-block")
    {
        Description = "L1 block of the rollup's deployment, if that was more than a week before its genesis",
        CustomParser = OptionValues.Quantity,
    };

    /// <summary>Makes the command.</summary>
    public Command Create()
    {
        _url.Description = "Gateways or followers to ask, with commas between them (default: the variable "
            + $"{CommonOptions.UrlVariable}, or {CommonOptions.DefaultUrl})";
        Command command = new(
            "challenge",
            "Brings a broken promise to L1. Validators with slashable signatures are slashed, and a locked checkpoint "
            + $"that L1 lacks is posted or called for. The key comes from --keystore or {L1Options.PayerVariable}. "
            + "Exit code 0: it yields something; 1: it yields nothing; 2: something failed, or a bad argument.")
        {
            _proof, _against, _url, _payer.L1, _beacon, _deploymentBlock, _payer.Keystore, _payer.Password, _dryRun,
            _json,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        if (await ReadAsync(arguments.GetRequiredValue(_proof), cancellationToken).ConfigureAwait(false)
            is not { } promise)
        {
            return ExitCode.Unusable;
        }

        List<SignedStatement> signatures = [];
        if (arguments.GetValue(_against) is { } file)
        {
            if (await ReadAsync(file, cancellationToken).ConfigureAwait(false) is not { } other)
            {
                return ExitCode.Unusable;
            }

            if (other.Proof.Context != promise.Proof.Context)
            {
                return new Refusal($"{file.Name} is of another rollup", "name two proofs of one rollup")
                    .Report(terminal);
            }

            signatures.AddRange(SignedStatement.In(other.Proof));
        }

        List<GatewayWitness> witnesses = [];
        try
        {
            foreach (string url in arguments.GetRequiredValue(_url).Split(',', StringSplitOptions.TrimEntries))
            {
                witnesses.Add(new GatewayWitness(terminal, CommonOptions.Connect(url), promise));
            }

            using Payer? payer = OpenPayer(arguments);
            return payer is null ? ExitCode.Unusable : await payer.RunAsync(
                terminal,
                promise.Proof.Context.Rollup,
                null,
                rollup => ChallengeAsync(arguments, promise, signatures, witnesses, payer, rollup, cancellationToken),
                cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            witnesses.ForEach(static witness => witness.Gateway.Dispose());
        }
    }

    private async Task<int> ChallengeAsync(
        ParseResult arguments,
        SignedPromise promise,
        List<SignedStatement> signatures,
        List<GatewayWitness> witnesses,
        Payer payer,
        RollupOnL1 rollup,
        CancellationToken cancellationToken)
    {
        List<Evidence> evidence = [];
        foreach (GatewayWitness witness in witnesses)
        {
            signatures.AddRange(await witness.ReadSignaturesAsync(cancellationToken).ConfigureAwait(false));
            evidence.AddRange(await witness.ReadEvidenceAsync(cancellationToken).ConfigureAwait(false));
        }

        L1Client client = rollup.L1.Client;
        Uri beacon = L1Options.Beacon(arguments.GetValue(_beacon))
            ?? L1Options.Servers(arguments.GetValue(_payer.L1))![0];
        using BeaconBlobSource blobs = new(new BeaconOptions { Endpoint = beacon }, terminal.Time);
        SlotOnL1 slot = await SlotOnL1.ReadAsync(
            client,
            blobs,
            promise.Proof.Context,
            rollup.Deployed,
            arguments.GetValue(_deploymentBlock),
            promise.Slot,
            cancellationToken).ConfigureAwait(false);
        L1Sender sender =
            await L1Options.OpenAsync(terminal, client, payer.Key, cancellationToken).ConfigureAwait(false);
        bool isDryRun = arguments.GetValue(_dryRun);
        PromiseChallenge challenge = new(promise, slot, sender, isDryRun);
        ChallengeReport report = new(terminal, promise, isDryRun, arguments.GetValue(_json));
        report.Begin(challenge.Fate);
        await foreach (ChallengeStep step in
            challenge.SlashAsync(signatures, evidence, cancellationToken).ConfigureAwait(false))
        {
            report.Add(step);
        }

        if (challenge.AwaitsLockedCheckpoint && !await PostAsync().ConfigureAwait(false))
        {
            report.Add(await challenge.CallAsync(cancellationToken).ConfigureAwait(false));
        }

        return report.End();

        // Whether a node has the data. One that hands out damaged data must not keep the call from L1.
        async Task<bool> PostAsync()
        {
            bool hasPosted = false;
            bool hasFailed = false;
            foreach (GatewayWitness witness in witnesses)
            {
                if (await witness.FindMissingAsync(cancellationToken).ConfigureAwait(false) is not { } missing)
                {
                    continue;
                }

                ChallengeStep quote = challenge.Quote(missing);
                if (isDryRun || quote is not ChallengeStep.Posted)
                {
                    report.Add(quote);
                    if (quote is ChallengeStep.Posted)
                    {
                        return true;
                    }

                    continue;
                }

                BacklogDrain drain = new(terminal, witness.Gateway, payer, rollup.Address, isJson: true);
                int code = await drain.PostAllAsync(promise.Slot, cancellationToken).ConfigureAwait(false);
                hasFailed |= code != ExitCode.Right;
                foreach ((ulong posted, L1Receipt receipt) in drain.Receipts)
                {
                    report.Add(new ChallengeStep.Posted(posted, L1Expense.Of(receipt)));
                    hasPosted = true;
                    if (posted == promise.Slot)
                    {
                        return true;
                    }
                }
            }

            if (hasPosted || hasFailed)
            {
                string cause = hasFailed ? ": a posting failed" : "";
                report.Add(new ChallengeStep.Failed($"the checkpoint of slot {promise.Slot} is not on L1 yet{cause}"));
            }

            // A call would be built on the tip from before these postings.
            return hasPosted;
        }
    }

    /// <summary>A dry run without a key simulates from a new address.</summary>
    private Payer? OpenPayer(ParseResult arguments) =>
        !arguments.GetValue(_dryRun) || arguments.GetValue(_payer.Keystore) is not null
        || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(L1Options.PayerVariable))
            ? _payer.Open(terminal, arguments)
            : new Payer(
                L1Options.Connect(terminal, arguments.GetValue(_payer.L1)),
                ((KeyResult.Loaded)LocalSigner.Create(RandomNumberGenerator.GetBytes(32))).Signer);

    /// <returns>Null where the file holds no promise, and that was said.</returns>
    private async Task<SignedPromise?> ReadAsync(FileInfo file, CancellationToken cancellationToken)
    {
        if (await ProofFile.ReadAsync(terminal, file, cancellationToken).ConfigureAwait(false) is not { } proof)
        {
            return null;
        }

        if (new ProofVerifier().Verify(proof) is { IsSound: false })
        {
            terminal.Fail($"{file.Name} is not a valid proof", $"{Launcher.Cli} verify says what is wrong with it");
            return null;
        }

        SignedPromise? promise = SignedPromise.Of(proof);
        if (promise is null)
        {
            terminal.Fail(
                $"{file.Name} shows only that the transaction was stored or ordered, and no stake backs that",
                "name a proof of preconfirmed or a higher status");
        }

        return promise;
    }
}
