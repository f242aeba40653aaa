using Barnabas.Broker.RemoteLogs;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Finds the segments that the catalog has and the store lacks, with the sweep's listing. It marks them as outdated, so that
/// their leaders upload again what is still local, and reports them until they are replaced, back or expired. Not thread-safe.
/// </summary>
internal sealed class SegmentAudit(RemoteTier tier, Random random, CancellationToken stopping)
{
    private const int ObjectsOfSegment = 3;

    /// <summary>The segments that were finished before the listing began, and how many of their objects it has shown.</summary>
    private Dictionary<Guid, (RemoteSegment Segment, int Listed)> _expected = [];

    private List<RemoteSegment> _missing = [];

    public void Begin(IEnumerable<RemoteLog> logs) =>
        _expected = logs.SelectMany(static log => log.Finished).ToDictionary(static one => one.Id, static one => (one, 0));

    public void OnListed(SegmentKey key, long size)
    {
        if (_expected.TryGetValue(key.SegmentId, out var entry)
            && (key.Suffix == ObjectSuffix.Log ? size == entry.Segment.SizeInBytes : size > 0))
        {
            _expected[key.SegmentId] = (entry.Segment, entry.Listed + 1);
        }
    }

    /// <summary>The listing only raises a doubt: a segment may be compressed, have other keys, or have expired meanwhile.</summary>
    public async Task FinishAsync()
    {
        List<RemoteSegment> missing = [];
        foreach ((RemoteSegment segment, _) in _expected.Values.Where(static entry => entry.Listed < ObjectsOfSegment))
        {
            if (await IsMissingAsync(segment).ConfigureAwait(false))
            {
                missing.Add(segment);
            }
        }

        _expected = [];
        _missing = missing;
        foreach (RemoteSegment segment in missing.Where(static segment => !segment.IsOutdated))
        {
            RemoteSegment[] mark = CatalogMark.OfLoss(segment, KafkaUuid.Create(random));
            await tier.Metadata.Of(segment.Partition).RecordAsync(mark, stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Looks at the missing segments again, up to the first that still is.</summary>
    public async Task ReportAsync()
    {
        _missing.RemoveAll(segment => !IsFinished(segment));
        while (_missing.Count > 0 && !await IsMissingAsync(_missing[^1]).ConfigureAwait(false))
        {
            _missing.RemoveAt(_missing.Count - 1);
        }

        if (_missing is not [.., var last])
        {
            tier.Problems.OnSucceeded(TieringWork.Audit, partition: null);
            return;
        }

        string message = $"{_missing.Count} segments are missing or cut short in {tier.Store.Location}, such as offsets "
            + $"{last.StartOffset} to {last.EndOffset} of {last.Partition} ({ObjectKeys.StemOf(last)}). Leaders upload again what "
            + "they still have. Put the other objects back, and check that no lifecycle rule deletes them.";
        tier.Problems.OnFailed(TieringWork.Audit, partition: null, new ObjectStoreException(StoreFault.NoSuchObject, message));
    }

    private async Task<bool> IsMissingAsync(RemoteSegment segment)
    {
        if (!IsFinished(segment) || await tier.Segments.IsCompleteAsync(segment, stopping).ConfigureAwait(false))
        {
            return false;
        }

        // A deletion is recorded before it begins.
        await tier.RefreshAsync(segment.Partition, stopping).ConfigureAwait(false);
        return IsFinished(segment);
    }

    private bool IsFinished(RemoteSegment segment) =>
        tier.Metadata.Of(segment.Partition).Inspect(state => state.Find(segment.Id)) is { State: RemoteSegmentState.CopyFinished };
}
