using System.Collections.Immutable;
using Cloud.Consensus.Ports;

namespace Cloud.Consensus.Members;

/// <summary>
/// The validators that are awake in this silo, and the slots that they propose. Safe for several threads.
/// </summary>
internal sealed class Residents : IDisposable
{
    // In an order of their own: a simulation asks them in the same order each time.
    private ImmutableSortedDictionary<Address, IValidator> _validators =
        ImmutableSortedDictionary<Address, IValidator>.Empty;
    private ImmutableList<IProposer> _proposers = [];

    internal ImmutableSortedDictionary<Address, IValidator> Validators => _validators;

    internal ImmutableList<IProposer> Proposers => _proposers;

    /// <summary>
    /// Whether two silos with so many validators would be more even if one went from the first to the second.
    /// </summary>
    internal static bool IsUneven(int from, int to) => from - 1 > to;

    public void Dispose()
    {
        foreach (IProposer duty in _proposers)
        {
            duty.Dispose();
        }
    }

    internal void Join(Address validator, IValidator reference) =>
        ImmutableInterlocked.Update(ref _validators, validators => validators.SetItem(validator, reference));

    internal void Leave(Address validator) =>
        ImmutableInterlocked.Update(ref _validators, validators => validators.Remove(validator));

    internal void Join(IProposer duty) =>
        ImmutableInterlocked.Update(ref _proposers, duties => duties.Contains(duty) ? duties : duties.Add(duty));

    internal void Leave(IProposer duty) => ImmutableInterlocked.Update(ref _proposers, duties => duties.Remove(duty));

    /// <summary>There may be more, or less, to build.</summary>
    internal void OnAvailable()
    {
        foreach (IProposer duty in _proposers)
        {
            duty.OnAvailable();
        }
    }
}
