using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Groups;

/// <summary>
/// Tells how long the records of one partition have been waiting. Transaction markers and aborted records at the log's end
/// do not wait, because a consumer that commits its last record never passes them. It remembers how far it knows the log,
/// so an idle partition needs no search. Not thread-safe.
/// </summary>
internal sealed class WaitingRecords
{
    private readonly EndOffsetHistory _history = new();

    /// <summary>The end of the log at the last search.</summary>
    private long _searchedEnd;

    /// <summary>The offset after the last record below <see cref="_searchedEnd"/>.</summary>
    private long _recordsEnd;

    /// <summary>Null if there is nothing new, or if an open transaction may still go either way.</summary>
    public RecordsEnd? SearchFor(long end, long? stable)
    {
        if (end < _searchedEnd)
        {
            // The log was truncated, or the topic was recreated.
            _searchedEnd = 0;
            _recordsEnd = 0;
        }

        return end > _searchedEnd && stable >= end ? new RecordsEnd(_searchedEnd, end) : null;
    }

    /// <summary>Ignores a search that another collection has overtaken.</summary>
    public void OnFound(RecordsEnd search, long recordsEnd)
    {
        if (search.From == _searchedEnd)
        {
            _searchedEnd = search.To;
            _recordsEnd = recordsEnd > search.From ? recordsEnd : _recordsEnd;
        }
    }

    /// <summary>Offsets that no search has covered count as records.</summary>
    public void Add(long end, long nowMs) => _history.Add(end == _searchedEnd ? _recordsEnd : end, nowMs);

    /// <inheritdoc cref="EndOffsetHistory.AgeMs"/>
    public long AgeMs(long offset, long nowMs) => _history.AgeMs(offset, nowMs);
}
