using Cloud.Deployment.Folders;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Joining;
using Cloud.Silo.Rollups;

namespace Cloud.Silo.Peering;

/// <summary>How a node finds its rollup before it opens its stores. Each refusal has a remedy.</summary>
/// <param name="folder">The data folder.</param>
/// <param name="peers">The peers that it dials.</param>
/// <param name="connect">Opens a connection to L1.</param>
/// <param name="progress">Told of each step; null for nobody.</param>
internal sealed class PeerStart(
    string folder, IReadOnlyList<PeerClient> peers, Func<FailoverJsonRpc> connect, Action<string>? progress)
{
    private const string Register = "Run cloud join and cloud validator register on the data folder, or name a "
        + "registered key in Silo:Keys:Validators. --follow needs no key.";

    // A restart waits no longer for peers that are down: its validator may be proposing.
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromSeconds(3);

    // A node that misses the clock of a peer's local L1 gets no link to it, so a peer that is up is asked again.
    private const int AttemptsWhileUp = 10;

    /// <summary>The rollup that the user has named; null for none.</summary>
    internal Address? Meant { get; init; }

    /// <summary>The time of a peer's local L1; null for the real time.</summary>
    internal TimeProvider? Clock { get; private set; }

    /// <summary>What the first peer of this rollup has said of its idle time; null for nothing.</summary>
    internal RestNotice? Rest { get; private set; }

    /// <summary>Refuses another operator's rollup to a founder.</summary>
    /// <param name="found">The folder's rollup; null for none.</param>
    /// <returns>The same.</returns>
    internal RollupDeployment? CheckOwn(RollupDeployment? found) =>
        found is not { IsAdopted: true } ? found : throw new RollupStartException(
            $"The data folder {folder} follows or has joined the rollup of another operator.",
            "Start with --follow URL or --join URL, as before.");

    /// <summary>As <see cref="FollowAsync"/>, and refuses a folder or a rollup with which nobody can join.</summary>
    /// <param name="found">The folder's rollup; null for none.</param>
    /// <param name="needsKeyFile">Whether the validators can only come from the folder's key file.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    internal async Task<RollupDeployment> JoinAsync(
        RollupDeployment? found, bool needsKeyFile, CancellationToken cancellationToken)
    {
        // Its keys sign in the installation that deployed it, and would sign a second time here.
        if (found is { IsAdopted: false })
        {
            throw new RollupStartException(
                $"The data folder {folder} holds the deployment of the rollup, whose validators must not sign twice.",
                "Prepare a new folder with cloud join. The deploying installation dials peers with Silo:Peers:Urls.");
        }

        if (needsKeyFile && !File.Exists(Path.Combine(folder, RollupKeys.FileName)))
        {
            throw NoValidator();
        }

        RollupDeployment deployment = found ?? await AdoptAsync(cancellationToken).ConfigureAwait(false);
        return RollupAdopter.RefuseMembers(deployment) is { } refused
            ? throw new RollupStartException(refused.What, refused.Remedy)
            : await EnterAsync(deployment, isNew: found is null, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Gives a new folder the peers' rollup, and checks that of an old one against them.</summary>
    /// <param name="found">The folder's rollup; null for none.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    /// <exception cref="RollupStartException">The folder, the peers and L1 do not fit.</exception>
    internal async Task<RollupDeployment> FollowAsync(RollupDeployment? found, CancellationToken cancellationToken)
    {
        RollupDeployment deployment = found ?? await AdoptAsync(cancellationToken).ConfigureAwait(false);
        return await EnterAsync(deployment, isNew: found is null, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Refuses a member none of whose validators L1 knows.</summary>
    /// <param name="keys">Its keys.</param>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="l1">L1; null while it does not answer.</param>
    /// <param name="cancellationToken">Ends the start.</param>
    internal async Task CheckValidatorsAsync(
        RollupKeys keys, Address rollup, IL1Client? l1, CancellationToken cancellationToken)
    {
        if (keys.Signers.IsEmpty)
        {
            throw NoValidator();
        }

        int unknown = 0;
        foreach (Address key in keys.Signers.Select(static signer => signer.Address))
        {
            if (l1 is not null
                && await RegisteredValidator.ReadAsync(l1, rollup, key, cancellationToken).OrDefaultAsync()
                    .ConfigureAwait(false) is { } validator)
            {
                progress?.Invoke($"validator {key}: {validator.Describe()}");
                unknown += validator.Status == RegistrationStatus.None ? 1 : 0;
            }
        }

        if (unknown == keys.Signers.Length)
        {
            throw new RollupStartException(
                $"The key {keys.Signers[0].Address} is no registered validator of the rollup {rollup}.", Register);
        }
    }

    private RollupStartException NoValidator() =>
        new($"The data folder {folder} has no validator key to join with.", Register);

    private async Task<RollupDeployment> EnterAsync(
        RollupDeployment deployment, bool isNew, CancellationToken cancellationToken)
    {
        if (isNew)
        {
            deployment.Save(folder);
        }

        await MeetAsync(deployment, isNew ? AttemptsWhileUp : 1, cancellationToken).ConfigureAwait(false);
        return deployment;
    }

    private async Task<RollupDeployment> AdoptAsync(CancellationToken cancellationToken)
    {
        using FailoverJsonRpc rpc = connect();
        Adoption outcome =
            await new RollupAdopter(new L1Client(rpc)).AdoptAsync(peers, cancellationToken).ConfigureAwait(false);
        Adoption.Adopted adopted = outcome is Adoption.Refused refused
            ? throw new RollupStartException(refused.What, refused.Remedy)
            : (Adoption.Adopted)outcome;
        if (RollupAdopter.RefuseUnmeant(adopted.Deployment, Meant, "--rollup") is { } other)
        {
            throw new RollupStartException(other.What, other.Remedy);
        }

        progress?.Invoke($"rollup {adopted.Deployment.Genesis.Rollup}. {adopted.Caveat ?? "L1 confirms its rules."}");
        return adopted.Deployment;
    }

    /// <summary>Waits for the first peer of this rollup. Without one the node starts, and keeps dialing.</summary>
    private async Task MeetAsync(RollupDeployment deployment, int attempts, CancellationToken cancellationToken)
    {
        using CancellationTokenSource met = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        int others = 0;
        await foreach (Task<(PeerClient, PeerDescription?, TimeSpan)> answer
            in Task.WhenEach(peers.Select(peer => AskAsync(peer, attempts, met.Token))).ConfigureAwait(false))
        {
            (PeerClient peer, PeerDescription? description, _) = await answer.ConfigureAwait(false);
            if (description?.Runs(deployment) == true)
            {
                Rest = description.Rest;
                await met.CancelAsync().ConfigureAwait(false);

                // Only where ETH is free does a peer decide what time it is. L1's newest block must still agree.
                if (description.HasOwnClock && RollupPlan.IsDevelopmentChain(deployment.L1ChainId))
                {
                    // A second request has an open connection, so that half its time is the way back.
                    (_, description, TimeSpan ahead) =
                        await AskAsync(peer, AttemptsWhileUp, cancellationToken).ConfigureAwait(false);
                    Clock = description is null ? null : new OffsetClock(ahead);
                }

                return;
            }

            others += description is null ? 0 : 1;
        }

        if (others == peers.Count)
        {
            throw new RollupStartException(
                $"The data folder {folder} holds the rollup {deployment.Genesis.Rollup}, and {peers[0].Url} runs "
                    + "another one.",
                "Name a peer of the folder's rollup, or another folder with --data.");
        }
    }

    /// <returns>The peer, its description or null, and how far its clock is ahead of this machine's.</returns>
    private async Task<(PeerClient, PeerDescription?, TimeSpan)> AskAsync(
        PeerClient peer, int attempts, CancellationToken cancellationToken)
    {
        for (int attempt = 1; ; attempt++)
        {
            DateTimeOffset before = TimeProvider.System.GetUtcNow();
            try
            {
                PeerDescription description =
                    await peer.DescribeAsync(RestartTimeout, cancellationToken).ConfigureAwait(false);
                DateTimeOffset middle = before + ((TimeProvider.System.GetUtcNow() - before) / 2);
                return (peer, description, description.Now - middle);
            }
            catch (IOException failure)
            {
                if (attempt == attempts)
                {
                    progress?.Invoke($"{failure.Message} The node starts, and keeps dialing.");
                    return (peer, null, default);
                }
            }
        }
    }
}
