using System.Collections.Immutable;
using Cloud.Bridge.Tokens;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Folders;
using Cloud.Deployment.Genesis;
using Cloud.Deployment.Governance;
using Cloud.Execution.Processing;
using Cloud.L1.Bindings;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Rollups;
using Cloud.Silo.Rollups;

namespace Cloud.Cli.Funds;

/// <summary>A rollup that was found on L1.</summary>
/// <param name="L1">The chain.</param>
/// <param name="L1ChainId">Its chain id.</param>
/// <param name="Address">The rollup contract.</param>
/// <param name="Deployed">What its deployment fixed.</param>
/// <param name="Portal">The contract that pays withdrawals; null for a rollup that has none.</param>
internal sealed record RollupOnL1(Chain L1, ulong L1ChainId, Address Address, DeployedRollup Deployed, Address? Portal)
{
    /// <summary>Its token bridge, which need not be deployed yet.</summary>
    public TokenBridge Bridge { get; } = new(Address, Deployed.Contract);

    /// <summary>The accounts of its block 0; none where only its address is known.</summary>
    public ImmutableArray<GenesisAccount> GenesisAccounts { get; init; } = [];

    /// <summary>That of its genesis file; false where only its address is known.</summary>
    public bool WeighsProverGas { get; init; }

    /// <summary>Chain id of its L2; null where only its address is known.</summary>
    public ulong? ChainId { get; init; }

    /// <summary>Checks that an address is a rollup on this L1, and the one of the data folder.</summary>
    /// <param name="l1">L1.</param>
    /// <param name="address">What the user named.</param>
    /// <param name="deployment">The data folder's deployment; null where only the address is known.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public static async Task<Checked<RollupOnL1>> FindAsync(
        Chain l1, Address address, RollupDeployment? deployment, CancellationToken cancellationToken)
    {
        const string Remedy = "nothing was sent; check --rollup or --data, and that --l1 is the rollup's L1";
        ulong chainId = await l1.Client.GetChainIdAsync(cancellationToken).ConfigureAwait(false);
        DeployedRollup deployed;
        try
        {
            deployed = await DeployedRollup.ReadAsync(l1.Client, address, cancellationToken).ConfigureAwait(false);
        }
        catch (L1Exception exception) when (exception.Failure is L1Failure.WrongVersion { Got: null }
            || ExecutionFailures.In(exception.Failure) is not null)
        {
            return new Refusal($"{address} is no rollup on L1 (chain {chainId})", Remedy);
        }

        Address? portal =
            await WithdrawalGuide.FindPortalAsync(l1.Client, address, cancellationToken).ConfigureAwait(false);
        RollupOnL1 found = new(l1, chainId, address, deployed, portal);
        return deployment is null || found.Is(address, deployment.L1ChainId, deployment.Genesis.Timing.Genesis)
            ? found with
            {
                GenesisAccounts = deployment?.Genesis.Accounts ?? [],
                WeighsProverGas = deployment?.Genesis.WeighsProverGas == true,
                ChainId = deployment?.Genesis.Chain.ChainId,
            }
            : new Refusal($"the rollup {address} on L1 (chain {chainId}) is not that of the data folder", Remedy);
    }

    /// <summary>Whether an address is reserved, and neither the version nor block 0 shows a contract there.</summary>
    public bool MayBeVacant(Address address) => ReservedAddresses.All.Contains(address)
        && !(address == Withdrawal.MessagePasser && Deployed.Contract.HasPortal)
        && !(address == FeeRules.VaultAddress && Deployed.Contract.IsGoverned)
        && !GenesisAccounts.Any(account => account.Address == address
            && !account.Code.IsEmpty && account.Code != ReservedAddresses.RevertingCode);

    /// <summary>The refusal of something that this rollup's contracts lack.</summary>
    public Refusal Lacks(string feature) => new(
        $"the rollup {Address} is of a version without {feature}",
        "nothing was sent; this feature needs a new deployment");

    /// <summary>Refuses where the chain has ended: it takes no deposit, and no new withdrawal can be proven.</summary>
    public async Task<Refusal?> CheckRunsAsync(CancellationToken cancellationToken) =>
        !(await L1.ReadAsync(Address, RollupAbi.Ended, cancellationToken).ConfigureAwait(false)).IsEnded
            ? null
            : new Refusal(
                "the chain has ended on L1",
                $"nothing was sent; get the account's funds with {CommandLine.Launcher.Cli} claim");

    /// <summary>Refuses a deposit on a public L1 that its owner could not withdraw in time.</summary>
    public async Task<Refusal?> CheckProvingAsync(CancellationToken cancellationToken)
    {
        if (RollupPlan.IsDevelopmentChain(L1ChainId) || !Deployed.Contract.HasVetoes)
        {
            return null;
        }

        if ((await L1.ReadAsync(Address, RollupAbi.PayoutOf(0UL), cancellationToken).ConfigureAwait(false)).IsVetoed)
        {
            return new Refusal(
                "a prover has vetoed a proof of this rollup, so the deposit could not be withdrawn for weeks",
                $"nothing was sent; wait until the veto has ended, {BridgeSession.OrSkip}");
        }

        // Without a veto, this says that the contract counts the chain as stalled, also where it has no council.
        if (Deployed.Contract.HasRemedies
            && (await L1.ReadAsync(Address, RollupAbi.Council, cancellationToken).ConfigureAwait(false)).MayAct)
        {
            return new Refusal(
                "the proof of an earlier deposit is overdue, so this one might not be withdrawn for weeks",
                $"nothing was sent; wait until the rollup is proven again, {BridgeSession.OrSkip}");
        }

        GovernanceState? governance = await L1.AskAsync(
            new GovernanceReader(L1.Client, Address).ReadAsync(cancellationToken)).ConfigureAwait(false);
        return governance?.InescapableChange is { } change
            ? new Refusal(
                $"a scheduled change can run before this deposit could be withdrawn: {change.Description}",
                $"nothing was sent; read it with {CommandLine.Launcher.Cli} govern show, and wait until it has run, "
                    + BridgeSession.OrSkip)
            : null;
    }

    /// <summary>Refuses where the holders of block 0's ETH could withdraw what is deposited on a public L1.</summary>
    /// <remarks>L1 keeps no record of what was donated to back it.</remarks>
    public async Task<Refusal?> CheckBackedAsync(CancellationToken cancellationToken)
    {
        if (RollupPlan.IsDevelopmentChain(L1ChainId))
        {
            return null;
        }

        if (!Deployed.Contract.CommitsToGenesis && ChainId is null)
        {
            return new Refusal(
                "this version of the contracts does not show whether block 0 has ETH that no deposit backs",
                $"nothing was sent; name the rollup's folder with --data, {BridgeSession.OrSkip}");
        }

        bool isBacked = Deployed.Contract.CommitsToGenesis
            ? (await L1.ReadAsync(Address, RollupAbi.UnbackedEther, cancellationToken)
                .ConfigureAwait(false)).IsZero
            : GenesisAccounts.All(static account => account.Balance.IsZero);
        return isBacked ? null : new Refusal(
            "block 0 of this rollup has ETH that no deposit backs, so its holders could withdraw this deposit",
            "nothing was sent; if you know that donateETH() has backed it, give --skip-checks");
    }

    /// <summary>Whether this is a certain rollup. Development chains share addresses and chain ids.</summary>
    public bool Is(Address address, ulong l1ChainId, DateTimeOffset genesis) =>
        address == Address && l1ChainId == L1ChainId && genesis.ToUnixTimeSeconds() == (long)Deployed.Clock.GenesisTime;
}
