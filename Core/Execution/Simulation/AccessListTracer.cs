using System.Collections.Immutable;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Evm;

namespace Cloud.Execution.Simulation;

/// <summary>Collects the accounts and slots that a call touches, whether or not the calls around them fail.</summary>
internal sealed class AccessListTracer : Tracer
{
    private readonly List<Address> _addresses = [];
    private readonly Dictionary<Address, List<Hash256>> _slots = [];
    private readonly HashSet<(Address, Hash256)> _seen = [];
    private readonly Func<Address, bool> _isWarm;

    public AccessListTracer(ImmutableArray<AccessListEntry> known, Func<Address, bool> isWarm)
    {
        _isWarm = isWarm;
        foreach (AccessListEntry entry in known)
        {
            Add(entry.Address);
            foreach (Hash256 key in entry.StorageKeys)
            {
                Add(entry.Address, in key);
            }
        }

        HasGrown = false;
    }

    /// <summary>Whether something was touched that was not known before.</summary>
    public bool HasGrown { get; private set; }

    public ImmutableArray<AccessListEntry> ToList() => [.. _addresses.Select(address => new AccessListEntry(address, [.. _slots[address]]))];

    internal override void OnAccount(in Address address)
    {
        if (!_isWarm(address))
        {
            Add(address);
        }
    }

    internal override void OnSlot(in Address contract, in UInt256 key) => Add(contract, Words.ToHash(key));

    private void Add(Address address)
    {
        if (_slots.TryAdd(address, []))
        {
            _addresses.Add(address);
            HasGrown = true;
        }
    }

    private void Add(Address address, in Hash256 key)
    {
        Add(address);
        if (_seen.Add((address, key)))
        {
            _slots[address].Add(key);
            HasGrown = true;
        }
    }
}
