using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Inputs;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.JsonRpc;

namespace Cloud.Silo.Health;

/// <summary>Reads the L1 balances of the keys that pay, for an alarm and for metrics.</summary>
/// <param name="keys">The keys with their roles; empty in a process that pays nothing.</param>
/// <param name="client">L1.</param>
/// <param name="alarms">The rollup's alarms.</param>
internal sealed class KeyBalances(
    IReadOnlyList<(string Role, Address Key)> keys, IL1Client client, AlarmRegistry alarms)
{
    // A mempool wants a transaction's gas limit at its fee cap up front. This covers a few of our largest.
    private const ulong ReserveGas = 20_000_000;
    private const ulong TipWei = 1_000_000_000;

    private readonly ConcurrentDictionary<string, (UInt256 Balance, UInt256 Reserve)> _read = [];

    /// <summary>Whether a key was below its reserve when it was last read.</summary>
    public bool IsAnyLow => _read.Values.Any(static key => key.Balance < key.Reserve);

    /// <summary>The balances in ETH, by role.</summary>
    public IEnumerable<Measurement<double>> Balances => _read.Select(static key => Of(key.Key, key.Value.Balance));

    /// <summary>The least that each key should hold, in ETH, by role.</summary>
    public IEnumerable<Measurement<double>> Reserves => _read.Select(static key => Of(key.Key, key.Value.Reserve));

    /// <summary>A role's key with its balance in wei; null before it was read.</summary>
    public (Address Key, UInt256 Balance)? Find(string role) =>
        _read.TryGetValue(role, out (UInt256 Balance, UInt256 Reserve) read)
            ? (keys.First(key => key.Role == role).Key, read.Balance)
            : null;

    /// <summary>Reads the balances. If L1 does not answer, which the check of L1 reports, the last ones stay.</summary>
    /// <param name="baseFee">L1's base fee in wei.</param>
    /// <param name="payer">The key that pays for hosted validators; null while there are none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task RefreshAsync(UInt256 baseFee, Address? payer, CancellationToken cancellationToken)
    {
        UInt256 reserve = (baseFee + TipWei) * ReserveGas;
        foreach ((string role, Address key) in payer is { } host ? keys.Prepend(("payer", host)) : keys)
        {
            if (await client.GetBalanceAsync(key, BlockTag.Latest, cancellationToken).OrNullAsync()
                .ConfigureAwait(false) is { } balance)
            {
                _read[role] = (balance, reserve);
                string cause = $"The {role}'s key {key} has {EtherAmount.Text(balance)} on L1; "
                    + $"at present fees it should have at least {EtherAmount.Text(reserve)}.";
                alarms.Update(
                    NodeAlarms.KeyUnderfunded, balance < reserve ? cause : null, role, $"Send ETH to {key} on L1.");
            }
        }
    }

    private static Measurement<double> Of(string role, UInt256 wei) => new(
        double.Parse(wei.ToString(), CultureInfo.InvariantCulture) / 1e18,
        new KeyValuePair<string, object?>("role", role));
}
