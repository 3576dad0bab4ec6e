using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Testing;
using Cloud.Traffic;

namespace Cloud.Load;

/// <summary>Transfers of many users, the plainest load there is.</summary>
internal static class Transfers
{
    private static readonly Address Sink = Address.Parse(new string('d', 40));

    internal static LoadSender Of(IEnumerable<TestAccount> users, ILoadTarget target, ulong chainId, ILoadWatch? watch) =>
        new(target, chainId, [.. users.Select(static user => new LoadAccount(Hex.Decode(user.PrivateKey)))], watch, TimeProvider.System);

    internal static TransactionFields Next(LoadAccount from, long number) => new()
    {
        GasLimit = 21_000,
        MaxFeePerGas = 10_000_000_000,
        MaxPriorityFeePerGas = 1_000_000,
        To = Sink,
        Value = 1,
    };
}
