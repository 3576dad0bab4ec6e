using System.Collections.Immutable;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Primitives;
using Cloud.Protocol.Deposits;
using Cloud.Settlement.Rollups;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Testing;

/// <summary>The test accounts that have money on a chain.</summary>
public static class FundedAccounts
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    /// <summary>What each account gets, in wei.</summary>
    internal static UInt256 Funds { get; } = UInt256.Parse("10000000000000000000000");

    /// <summary>Gives the first test accounts money on a new chain, 10,000 ETH each.</summary>
    /// <param name="plan">The new chain.</param>
    /// <param name="count">How many accounts.</param>
    /// <param name="throughInbox">Whether they get it by deposits on L1, as users do; otherwise they have it at genesis.</param>
    /// <returns>The plan with them.</returns>
    public static RollupPlan AddTo(RollupPlan plan, int count, bool throughInbox)
    {
        ArgumentNullException.ThrowIfNull(plan);
        IEnumerable<Address> accounts = AllOf(count).Select(static account => account.Address);
        return throughInbox
            ? plan with { Deposits = [.. plan.Deposits, .. accounts.Select(static account => (account, Funds))] }
            : plan with { Accounts = [.. plan.Accounts, .. accounts.Select(static account => new GenesisAccount(account, Funds))] };
    }

    /// <summary>Those of the first test accounts that have money by the genesis, or on an L1 of the chain's own by a deposit. Waits for deposits that are on their way.</summary>
    /// <param name="rollup">The chain.</param>
    /// <param name="count">How many accounts.</param>
    /// <param name="progress">Told of a wait; null for nobody.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The accounts.</returns>
    public static async Task<ImmutableArray<TestAccount>> FindAsync(RollupHost rollup, int count, Action<string>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(rollup);
        TestAccount[] accounts = [.. AllOf(count)];
        HashSet<Address> funded = [.. rollup.Deployment.Genesis.Accounts.Select(static account => account.Address)];
        TestAccount[] others = [.. accounts.Where(account => !funded.Contains(account.Address))];
        if (others.Length > 0 && rollup.HasOwnL1)
        {
            Inbox inbox = await ReadInboxAsync(rollup, cancellationToken).ConfigureAwait(false);
            foreach (TestAccount account in Deposited(inbox, others, account => HasMoney(rollup, account)))
            {
                if (!HasMoney(rollup, account))
                {
                    // Once is enough, although the deposits can arrive in several blocks.
                    progress?.Invoke("bringing deposits from L1");
                    progress = null;
                }

                while (!HasMoney(rollup, account))
                {
                    await Task.Delay(Poll, TimeProvider.System, cancellationToken).ConfigureAwait(false);
                }

                funded.Add(account.Address);
            }
        }

        return [.. accounts.Where(account => funded.Contains(account.Address))];
    }

    /// <summary>The accounts that got a deposit. For deposits that the inbox has forgotten, the state tells.</summary>
    internal static IEnumerable<TestAccount> Deposited(
        Inbox inbox, IEnumerable<TestAccount> accounts, Func<TestAccount, bool> hasMoney)
    {
        HashSet<Address> deposited = [];
        for (ulong index = inbox.Forgotten + 1; index <= inbox.Count; index++)
        {
            deposited.Add(inbox[index].To);
        }

        return accounts.Where(
            account => deposited.Contains(account.Address) || (inbox.Forgotten > 0 && hasMoney(account)));
    }

    private static IEnumerable<TestAccount> AllOf(int count) => Enumerable.Range(0, count).Select(TestAccount.Of);

    private static async Task<Inbox> ReadInboxAsync(RollupHost rollup, CancellationToken cancellationToken)
    {
        RollupL1 l1 = rollup.Services.GetRequiredService<RollupL1>();
        while (l1.View is null)
        {
            await Task.Delay(Poll, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }

        return l1.View.State.Inbox;
    }

    private static bool HasMoney(RollupHost rollup, TestAccount account) =>
        rollup.Replica.View.Latest.State.TryGetAccount(account.Address, out Execution.State.Account state) && (!state.Balance.IsZero || state.Nonce > 0);
}
