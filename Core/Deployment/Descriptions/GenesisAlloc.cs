using System.Collections.Immutable;
using System.Text.Json;
using Cloud.Bridge.Withdrawals;
using Cloud.Deployment.Genesis;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;

namespace Cloud.Deployment.Descriptions;

/// <summary>The accounts that a user wants in block 0, as in geth's genesis file.</summary>
internal static class GenesisAlloc
{
    private const int FaultsNamed = 5;

    private static readonly string[] AccountFields = ["balance", "nonce", "code", "storage"];

    /// <summary>2^128 wei: no sum of balances and deposits can then overflow.</summary>
    private static readonly UInt256 MaxBalance = UInt256.Parse("340282366920938463463374607431768211456");

    /// <exception cref="FormatException">An account is invalid. The message names the first faults.</exception>
    /// <exception cref="InvalidOperationException">A string has an unpaired surrogate.</exception>
    internal static ImmutableArray<GenesisAccount> Read(JsonElement alloc)
    {
        ImmutableArray<GenesisAccount> accounts = GenesisFile.ReadAccounts(alloc);
        Address[] system = [Withdrawal.MessagePasser, .. GenesisBlock.SystemAccounts.Select(one => one.Address)];
        string fields = string.Join(", ", AccountFields);
        string[] broken =
        [
            .. from account in alloc.EnumerateObject()
            from field in account.Value.EnumerateObject()
            where !AccountFields.Contains(field.Name)
            select $"{account.Name} in alloc can have no field {field.Name}; an account has {fields}.",
            .. from account in alloc.EnumerateObject()
            where TypedAddress.HasWrongChecksum(account.Name)
            select $"{account.Name} in alloc is {TypedAddress.WrongChecksum}.",
            .. from account in accounts
            where system.Contains(account.Address)
            select $"alloc cannot replace the system contract {account.Address}.",
            .. from account in accounts
            where account.Balance > MaxBalance
            select $"alloc gives {account.Address} more than 2^128 wei.",
        ];
        return broken is [] ? accounts : throw new FormatException(string.Join(' ', broken.Take(FaultsNamed)));
    }
}
