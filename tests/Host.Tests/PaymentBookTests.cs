using Cloud.Ethereum.Primitives;
using Cloud.Gateway.Operators;
using Cloud.Silo.Operating;

namespace Cloud.Host.Tests;

public sealed class PaymentBookTests : IDisposable
{
    private static readonly Address Brought = Address.Parse(new string('1', 40));
    private static readonly Address OfGenesis = Address.Parse(new string('2', 40));

    private readonly string _folder = Directory.CreateTempSubdirectory("payments-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_stake_counts_for_the_keys_above_its_owner_until_it_is_back_and_another_stake_is_no_credit()
    {
        string file = Path.Combine(_folder, "validators.json");
        ValidatorPayment stake = new(default, "child", Brought, "register", default, 101UL, default);
        new PaymentBook(file).Replace(PaymentBook.Encode([stake with { Sponsors = ["admin"] }]));
        PaymentBook book = new(file);
        Add(new ValidatorPayment(default, "admin", OfGenesis, "withdraw", default, 1UL, 100UL));
        Assert.Equal<UInt256>([101UL, 102UL], [CostOf("child"), CostOf("admin")]);
        Add(new ValidatorPayment(default, "child", Brought, "withdraw", default, 1UL, 100UL));
        Assert.Equal<UInt256>([2UL, 3UL], [CostOf("child"), CostOf("admin")]);

        void Add(ValidatorPayment payment) => book.Replace(PaymentBook.Encode(book.All.Add(payment)));
        UInt256 CostOf(string key) => PaymentBook.CostOf(book.All, key);
    }
}
