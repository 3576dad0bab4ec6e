using Cloud.Duties.Memory;

namespace Cloud.Execution.Evm;

/// <summary>Compiled code by its hash. Past a bound in bytes the least recently used goes. Thread-safe.</summary>
public sealed class CodeCache
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Key, LinkedListNode<Entry>> _entries = [];
    private readonly LinkedList<Entry> _byUse = new();
    private readonly MemoryShare _memory;

    /// <summary>An empty cache.</summary>
    /// <param name="maxBytes">How much memory the cached code may take, in bytes; at least 1.</param>
    public CodeCache(long maxBytes)
        : this(new MemoryShare(maxBytes)) => ArgumentOutOfRangeException.ThrowIfLessThan(maxBytes, 1);

    private CodeCache(MemoryShare memory) => _memory = memory;

    /// <summary>The cache of this process: what code compiles to depends on nothing else.</summary>
    public static CodeCache Shared { get; } = new(MemoryBudget.Process[MemoryPart.Code]);

    /// <summary>How much memory the cached code takes, in bytes.</summary>
    public long Bytes => _memory.Used;

    internal CompiledCode Get(in Hash256 codeHash, ReadOnlyMemory<byte> code, OpcodeTable opcodes)
    {
        Key key = new(codeHash, opcodes);
        lock (_gate)
        {
            if (_entries.TryGetValue(key, out LinkedListNode<Entry>? found))
            {
                _byUse.Remove(found);
                _byUse.AddFirst(found);
                return found.Value.Code;
            }

            return Add(key, code);
        }
    }

    private CompiledCode Add(Key key, ReadOnlyMemory<byte> code)
    {
        CompiledCode compiled = new(code, key.Opcodes) { Grown = grown => Keep(key, grown) };
        Keep(key, compiled);
        return compiled;
    }

    /// <summary>Counts code at its present size. Code that was evicted, and is translated again, comes back.</summary>
    private void Keep(Key key, CompiledCode code)
    {
        lock (_gate)
        {
            Entry entry = new(key, code, code.Size);
            long bytes = _memory.Used + entry.Size;
            if (_entries.TryGetValue(key, out LinkedListNode<Entry>? former))
            {
                Remove(former);
            }

            _entries.Add(key, _byUse.AddFirst(entry));
            for (long limit = _memory.Limit; bytes > limit && _byUse.Count > 1;)
            {
                Remove(_byUse.Last!);
            }

            _memory.Resize(bytes);

            void Remove(LinkedListNode<Entry> node)
            {
                _byUse.Remove(node);
                _entries.Remove(node.Value.Key);
                bytes -= node.Value.Size;
                if (node.Value.Code != code)
                {
                    node.Value.Code.DropTranslation();
                }
            }
        }
    }

    private readonly record struct Key(Hash256 CodeHash, OpcodeTable Opcodes);

    private sealed record Entry(Key Key, CompiledCode Code, long Size);
}
