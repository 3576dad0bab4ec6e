using System.Diagnostics.Metrics;
using Cloud.Tenants;

namespace Cloud.Silo.Books;

/// <summary>Shows the books as metrics. Every process of a cluster has the same.</summary>
internal static class BooksMetrics
{
    private const double WeiPerEther = 1e18;

    /// <summary>The label of a role.</summary>
    public static string NameOf(PayerRole role) =>
        role switch { PayerRole.Publisher => "publisher", PayerRole.Keeper => "keeper", _ => "prover" };

    /// <summary>Adds the instruments.</summary>
    /// <param name="meter">The node's meter.</param>
    /// <param name="read">The books; null until they were read, since a zero would look like a counter's reset.</param>
    public static void AddTo(Meter meter, Func<RollupBooks?> read)
    {
        meter.CreateObservableCounter(
            "preconf.books.income",
            () => Of(static books => [new(Ether(books.Total.Income))]),
            "{ether}",
            "The installation's base fees, tips and repayments");
        meter.CreateObservableCounter(
            "preconf.books.cost",
            () => Of(static books =>
                Enum.GetValues<PayerRole>().Select(role => For(role, Ether(books.Total.CostOf(role))))),
            "{ether}",
            "Fees of final L1 transactions, by role");
        meter.CreateObservableGauge(
            "preconf.books.margin",
            () => Of(static books => [new(Ether(books.Total.Margin()))]),
            "{ether}",
            "Income less cost");
        meter.CreateObservableGauge(
            "preconf.key.runway", () => Of(Runways), "s", "How long the L1 balance lasts, by role");

        IEnumerable<Measurement<double>> Of(Func<RollupBooks, IEnumerable<Measurement<double>>> measure) =>
            read() is { } books ? measure(books) : [];
    }

    private static IEnumerable<Measurement<double>> Runways(RollupBooks books) =>
        from key in books.Keys
        let seconds = books.RunwayOf(key)
        where seconds is not null
        select For(key.Role, seconds.Value);

    private static double Ether(decimal wei) => (double)wei / WeiPerEther;

    private static Measurement<double> For(PayerRole role, double value) =>
        new(value, new KeyValuePair<string, object?>("role", NameOf(role)));
}
