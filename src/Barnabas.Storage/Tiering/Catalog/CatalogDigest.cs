using Barnabas.Protocol.Wire;

namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>
/// Picks the records of one partition of the metadata topic that still matter. Replayed alone, they give the same segments.
/// Replayed after the originals, they change nothing. Pure, and not thread-safe.
/// </summary>
internal sealed class CatalogDigest(long nowMs)
{
    /// <summary>The sweep needs an abandoned upload's records to delete its parts, and objects that arrive late.</summary>
    private const long AbandonedLifeMs = 7 * TimeSpan.MillisecondsPerDay;

    private readonly RemoteMetadataState _state = new();
    private readonly Dictionary<Guid, List<(long Order, byte[] Value)>> _records = [];
    private readonly List<(long Order, byte[] Value)> _unknown = [];
    private readonly List<RemoteSegment> _outdatingMarks = [];

    /// <summary>Each tells a new leader how far its log has expired.</summary>
    private readonly Dictionary<RemotePartition, RemoteSegment> _lastDeleted = [];

    /// <summary>How many records were added.</summary>
    public long Count { get; private set; }

    public void Add(byte[] value)
    {
        Count++;
        try
        {
            if (_state.Replay(value) is { } segment)
            {
                Keep(segment, value);
            }
        }
        catch (Exception failure) when (failure is ProtocolException or InvalidDataException)
        {
            // Other software may understand it.
            _unknown.Add((Count, value));
        }
    }

    /// <summary>Returns the values in their order, on which Apache Kafka and the marks depend.</summary>
    public List<byte[]> Needed(Func<Guid, bool> topicExists)
    {
        var spent = _outdatingMarks.Where(mark => !HasOutdated(_state.LogOf(mark.Partition)))
            .Concat(_lastDeleted.Values.Where(segment => !topicExists(segment.Partition.TopicId)));
        var kept = _records.ExceptBy(spent.Select(static segment => segment.Id), static entry => entry.Key);
        var records = kept.SelectMany(static entry => entry.Value).Concat(_unknown);
        return [.. records.OrderBy(static record => record.Order).Select(static record => record.Value)];
    }

    private static bool HasOutdated(RemoteLog log) => log.Outdated.Concat(log.Unfinished).Any(static one => one.IsOutdated);

    private void Keep(RemoteSegment segment, byte[] value)
    {
        if (segment.State == RemoteSegmentState.CopyStarted)
        {
            _records[segment.Id] = [];
        }

        _records[segment.Id].Add((Count, value));
        if (segment.State != RemoteSegmentState.DeleteFinished || segment.Id == _state.StoreId)
        {
            return;
        }

        if (CatalogMark.IsOfCompaction(segment) || CatalogMark.LostSegment(segment) is not null)
        {
            _outdatingMarks.Add(segment);
        }
        else if (!_state.IsAbandoned(segment.Id))
        {
            KeepIfLast(segment);
        }
        else if (segment.EventTimestampMs < nowMs - AbandonedLifeMs)
        {
            _records.Remove(segment.Id);
        }
    }

    private void KeepIfLast(RemoteSegment deleted)
    {
        RemoteSegment? last = _lastDeleted.GetValueOrDefault(deleted.Partition);
        if (last?.Id == deleted.Id)
        {
            return;
        }

        // An outdated segment may have been replaced, which says nothing about the log start.
        if (deleted.IsOutdated || (last is not null && ReachOf(last).CompareTo(ReachOf(deleted)) > 0))
        {
            _records.Remove(deleted.Id);
            return;
        }

        _lastDeleted[deleted.Partition] = deleted;
        if (last is not null && _state.Find(last.Id) is null)
        {
            _records.Remove(last.Id);
        }

        static (int, long) ReachOf(RemoteSegment segment) => (segment.LastEpoch, segment.EndOffset);
    }
}
