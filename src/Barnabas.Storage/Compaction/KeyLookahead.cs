using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// Runs ahead of a loop over the records of a batch, and prefetches the slots of their keys. The loop would otherwise wait for
/// the memory once for each record. For one loop, over a batch that has been checked.
/// </summary>
internal struct KeyLookahead(KeyOffsets keys, RecordIterator records)
{
    /// <summary>About as many loads as a processor can have under way.</summary>
    private const int Keys = 16;

    private RecordIterator _ahead = records;
    private bool _hasMore = keys.GainsByPrefetch;
    private int _steps;

    /// <summary>Called before each record of the loop.</summary>
    public void Step()
    {
        if (_steps++ % Keys == 0)
        {
            for (int i = 0; i < Keys && _hasMore && (_hasMore = _ahead.MoveNext()); i++)
            {
                keys.Prefetch(_ahead.Current.KeySpan);
            }
        }
    }
}
