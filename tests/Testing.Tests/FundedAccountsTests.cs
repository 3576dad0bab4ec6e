using Cloud.Protocol.Deposits;

namespace Cloud.Testing.Tests;

public sealed class FundedAccountsTests
{
    [Fact]
    public void An_account_whose_deposit_the_inbox_has_forgotten_counts_by_its_money()
    {
        TestAccount[] accounts = [.. Enumerable.Range(0, 3).Select(TestAccount.Of)];
        Inbox inbox = accounts[..2].Aggregate(Inbox.Empty, static (before, account) =>
            before.Add(new InboxMessage(before.Count + 1, account.Address, account.Address, 1, 21_000, default)));

        Assert.Equal(accounts[..2], FundedAccounts.Deposited(inbox, accounts, static _ => true));
        Assert.Equal(accounts[..2], FundedAccounts.Deposited(inbox.Forget(1), accounts, one => one == accounts[0]));
    }
}
