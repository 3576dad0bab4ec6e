using System.Runtime.CompilerServices;

namespace Cloud.Execution.State.Tries;

/// <summary>The branches that were used last, in arrays that the collector need not search. Thread-safe.</summary>
/// <remarks>A branch counts only if it has the hash that its parent names, so no entry is ever out of date.</remarks>
/// <param name="bytes">The most that it takes.</param>
internal sealed class BranchCache(long bytes)
{
    private const int PageEntries = 256;

    private readonly int _capacity = (int)Math.Clamp(bytes / Unsafe.SizeOf<Entry>(), 1, 1 << 30);
    private readonly Dictionary<int, int> _indexes = [];
    private readonly List<Entry[]> _pages = [];
    private readonly Lock _gate = new();
    private int _hand;

    /// <summary>For all states of the process. One of 20 million leaves fills 130 MiB.</summary>
    public static BranchCache Process { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 16);

    /// <param name="place">A hash of the state and the place in it. A collision only costs time.</param>
    /// <param name="from">How many nibbles lead there.</param>
    /// <param name="reference">What the parent names.</param>
    public TrieBranch? Find(int place, int from, in NodeReference reference)
    {
        lock (_gate)
        {
            if (!_indexes.TryGetValue(place, out int index) || !At(index).Reference.Is(in reference))
            {
                return null;
            }

            At(index).IsUsed = true;
            return new TrieBranch(from, in At(index).Record) { Reference = reference, IsStored = true };
        }
    }

    /// <param name="place">As for <see cref="Find"/>.</param>
    /// <param name="branch">The branch.</param>
    /// <param name="owner">The hashed address whose storage has it; zero for the accounts.</param>
    /// <param name="missingIn">The number of the state whose disk lacks it; 0 for none.</param>
    public void Put(int place, TrieBranch branch, in Hash256 owner, int missingIn)
    {
        lock (_gate)
        {
            if (!_indexes.TryGetValue(place, out int index))
            {
                index = _indexes.Count < _capacity ? Grow() : Evict();
                _indexes.Add(place, index);
            }

            ref Entry entry = ref At(index);
            (entry.Place, entry.IsUsed, entry.Reference) = (place, true, branch.Reference);
            (entry.Owner, entry.From, entry.MissingIn) = (owner, (byte)branch.From, missingIn);
            entry.Record = branch.Record;
        }
    }

    /// <summary>Gives the branches that a state's disk lacks, each of them once.</summary>
    public IEnumerable<(Hash256 Owner, TrieBranch Branch)> TakeMissing(int state)
    {
        int count;
        lock (_gate)
        {
            count = _indexes.Count;
        }

        return Enumerable.Range(0, count).Select(Take).OfType<(Hash256, TrieBranch)>();

        (Hash256, TrieBranch)? Take(int index)
        {
            lock (_gate)
            {
                ref Entry entry = ref At(index);
                if (entry.MissingIn != state)
                {
                    return null;
                }

                entry.MissingIn = 0;
                return (entry.Owner, new TrieBranch(entry.From, in entry.Record));
            }
        }
    }

    private ref Entry At(int index) => ref _pages[index / PageEntries][index % PageEntries];

    private int Grow()
    {
        if (_indexes.Count % PageEntries == 0)
        {
            _pages.Add(new Entry[PageEntries]);
        }

        return _indexes.Count;
    }

    /// <summary>Takes the next entry that was not used since the hand last passed it.</summary>
    private int Evict()
    {
        while (At(_hand = (_hand + 1) % _capacity).IsUsed)
        {
            At(_hand).IsUsed = false;
        }

        _indexes.Remove(At(_hand).Place);
        return _hand;
    }

    private struct Entry
    {
        public int Place;
        public int MissingIn;
        public bool IsUsed;
        public byte From;
        public Hash256 Owner;
        public NodeReference Reference;
        public BranchRecord Record;
    }
}
