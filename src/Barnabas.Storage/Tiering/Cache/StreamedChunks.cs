namespace Barnabas.Storage.Tiering.Cache;

/// <summary>
/// The chunks of long sequential reads that have no file. Such a read rarely has a second reader, and writing its chunks
/// costs more than downloading them, on the disk and in the page cache that the logs need. The cache's lock guards it.
/// </summary>
internal sealed class StreamedChunks
{
    private const int MaxObjects = 1024;

    private readonly LinkedList<CacheEntry> _needed = [];
    private readonly LinkedList<CacheEntry> _passed = [];

    /// <summary>For each object, the end of the chunks that a reader has passed. The maximum once another has followed.</summary>
    private readonly Dictionary<string, long> _passedEnds = [];

    /// <summary>The chunk that its reader will need last, and so the first to get a file if memory is short.</summary>
    public CacheEntry? Newest => _needed.Last?.Value;

    /// <summary>The chunks that their readers are done with, oldest first.</summary>
    public LinkedList<CacheEntry> Passed => _passed;

    /// <summary>Called for every chunk that has been downloaded. Returns false if it is to be written to a file.</summary>
    public bool TryAdd(CacheEntry entry)
    {
        CacheKey key = entry.Source.Key;
        if (key.Position < _passedEnds.GetValueOrDefault(key.Object))
        {
            _passedEnds[key.Object] = long.MaxValue;
            return false;
        }

        if (entry.IsStreamed)
        {
            _needed.AddLast(entry.WritePlace);
        }

        return entry.IsStreamed;
    }

    public void Pass(CacheEntry entry)
    {
        if (entry.WritePlace.List != _needed)
        {
            return;
        }

        _needed.Remove(entry.WritePlace);
        _passed.AddLast(entry.WritePlace);
        if (_passedEnds.Count == MaxObjects)
        {
            _passedEnds.Clear();
        }

        CacheKey key = entry.Source.Key;
        _passedEnds[key.Object] = Math.Max(_passedEnds.GetValueOrDefault(key.Object), key.Position + key.Length);
    }

    /// <summary>Keeps a chunk for a further reader that is close behind.</summary>
    public void Touch(CacheEntry entry)
    {
        if (entry.WritePlace.List == _passed)
        {
            _passed.Remove(entry.WritePlace);
            _needed.AddLast(entry.WritePlace);
        }
    }
}
