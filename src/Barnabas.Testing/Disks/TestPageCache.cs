using System.Collections.Concurrent;

namespace Barnabas.Testing.Disks;

/// <summary>
/// Tracks which pages of a <see cref="TestDisk"/> are cached: all of them at first, and after a drop only those read or written since. Thread-safe.
/// </summary>
internal sealed class TestPageCache
{
    private const int PageBytes = 4096;

    private volatile ConcurrentDictionary<(string Path, long Page), bool>? _cached;

    public void Drop() => _cached = new();

    public void Add(string path, long position, int length)
    {
        if (_cached is { } cached)
        {
            for (long page = position / PageBytes; page * PageBytes < position + length; page++)
            {
                cached[(path, page)] = true;
            }
        }
    }

    public bool Holds(string path, long position, int length)
    {
        if (_cached is { } cached)
        {
            for (long page = position / PageBytes; page * PageBytes < position + length; page++)
            {
                if (!cached.ContainsKey((path, page)))
                {
                    return false;
                }
            }
        }

        return true;
    }
}
