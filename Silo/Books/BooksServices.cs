using Cloud.Duties;
using Cloud.Replica.Node;
using Cloud.Silo.Health;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Silo.Books;

/// <summary>Adds the bookkeeping to a node.</summary>
internal static class BooksServices
{
    /// <summary>Call it after the tenants' store and before the senders: services stop in reverse order.</summary>
    public static void AddBooks(
        this IServiceCollection services,
        SentTransactions sent,
        KeyBalances balances,
        OwnAccounts own,
        Func<IServiceProvider, Func<bool>> isPublisher) =>
        services.AddDuties(all => ActivatorUtilities.CreateInstance<Bookkeeper>(
            all,
            sent,
            ActivatorUtilities.CreateInstance<BookingRounds>(all, balances, own),
            isPublisher(all),
            all.GetRequiredService<ReplicaNode>().Genesis.Timing.L1Slot));
}
