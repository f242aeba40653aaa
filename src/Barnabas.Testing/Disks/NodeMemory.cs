using System.Collections.Concurrent;
using Barnabas.Storage.Disk;

namespace Barnabas.Testing.Disks;

/// <summary>The memory of an embedded broker's machine, which outlasts a kill of the broker. Thread-safe.</summary>
internal sealed class NodeMemory(TimeProvider time) : IHostMemory
{
    private readonly ConcurrentDictionary<string, MemoryFile> _blocks = [];

    public byte[]? Read(string name)
    {
        if (!_blocks.TryGetValue(name, out MemoryFile? block))
        {
            return null;
        }

        byte[] bytes = new byte[block.Length];
        block.Read(bytes, 0);
        return bytes;
    }

    public IDiskFile Create(string name) => _blocks[name] = new MemoryFile(time);

    public void Delete(string name) => _blocks.TryRemove(name, out _);

    public void Tidy(string prefix, string inUse)
    {
        // The blocks end with the embedded broker.
    }
}
