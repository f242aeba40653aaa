using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.RemoteLogs;

/// <summary>
/// Records a partition's segments again from their manifests, after the metadata topic has lost them to retention, damage or
/// an unclean election. A manifest is written last and deleted first, so only a complete segment has one.
/// </summary>
internal sealed class SegmentRecovery(RemoteTier tier, RemotePartition partition, CancellationToken stopping)
{
    private const int MaxStartsAtOnce = 100;

    private readonly RemoteMetadataPartition _metadata = tier.Metadata.Of(partition);
    private Rollback? _rollback;

    /// <summary>Where the first listed segment starts, whether or not it is recorded or intact.</summary>
    public long? FirstListed { get; private set; }

    /// <summary>Recovers the segments that overlap a range of offsets, whose end is exclusive. Returns how many.</summary>
    /// <exception cref="ObjectStoreException">The store or the metadata topic failed.</exception>
    public async Task<int> RunAsync(long from, long to)
    {
        await tier.Claim.RequireAsync(stopping).ConfigureAwait(false);
        Dictionary<SegmentKey, long> sizes = await ListUnrecordedAsync(to).ConfigureAwait(false);
        var manifests = sizes.Keys.Where(static key => key.Suffix == ObjectSuffix.Manifest).OrderBy(static key => key.StartOffset);
        int count = 0;
        foreach (var some in manifests.GroupBy(static key => key.StartOffset).Chunk(MaxStartsAtOnce))
        {
            List<RemoteSegment> found = [];
            try
            {
                // Segments with one start are recorded together, because any of them may contain the others.
                foreach (var sameStart in some)
                {
                    var read = await Task.WhenAll(sameStart.Select(key => ReadIfCompleteAsync(key, sizes))).ConfigureAwait(false);
                    found.AddRange(read.OfType<RemoteSegment>().Where(segment => segment.EndOffset >= from && !WasGivenUp(segment)));
                }
            }
            finally
            {
                // Otherwise a store that fails now and then would never let a long list end.
                await RecordAsync(found).ConfigureAwait(false);
            }

            count += found.Count;
        }

        return count;
    }

    /// <summary>Such a segment would hide the recorded ones. Called in the order of the starts.</summary>
    private bool WasGivenUp(RemoteSegment segment)
    {
        RemoteLog? known = _metadata.Inspect(state => state.Find(segment.Id) is null ? state.LogOf(partition) : null);
        if (known is null)
        {
            return false;
        }

        if (_rollback?.GaveUp(segment) != true)
        {
            var shown = known.Containing(segment.StartOffset).Select(recorded => Rollback.Between(segment, recorded));
            _rollback = shown.OfType<Rollback>().FirstOrDefault() ?? _rollback;
        }

        return _rollback?.GaveUp(segment) == true;
    }

    /// <summary>A nested segment stays unfinished, and so is deleted like any upload that others cover.</summary>
    private Task RecordAsync(List<RemoteSegment> found)
    {
        if (found.Count == 0 || stopping.IsCancellationRequested)
        {
            return Task.CompletedTask;
        }

        RemoteLog known = _metadata.Inspect(state => state.LogOf(partition));
        var around = found.SelectMany(segment => known.Containing(segment.StartOffset)).Where(static segment => !segment.IsOutdated);
        var finished = NestedSegments.Without(found.Union(around)).Intersect(found);
        var started = found.Select(static segment => segment with { State = RemoteSegmentState.CopyStarted });
        return _metadata.RecordAsync(started.Concat(finished), stopping);
    }

    private async Task<Dictionary<SegmentKey, long>> ListUnrecordedAsync(long below)
    {
        Dictionary<SegmentKey, long> sizes = [];
        string? continuation = null;
        do
        {
            ObjectPage page = await tier.Store.ListAsync(ObjectKeys.PrefixOf(partition), continuation, stopping).ConfigureAwait(false);
            foreach (ListedObject listed in page.Objects)
            {
                if (!ObjectKeys.TryParse(listed.Key, out SegmentKey key))
                {
                    continue;
                }

                if (key.Suffix == ObjectSuffix.Manifest)
                {
                    FirstListed = Math.Min(key.StartOffset, FirstListed ?? long.MaxValue);
                }

                if (key.StartOffset < below && IsUnrecorded(key.SegmentId))
                {
                    sizes[key with { Partition = partition }] = listed.Size;
                }
            }

            continuation = page.Continuation;
        }
        while (continuation is not null);

        return sizes;
    }

    private bool IsUnrecorded(Guid id) =>
        _metadata.Inspect(state => state.Find(id) is null or { State: RemoteSegmentState.CopyStarted } && !state.IsAbandoned(id));

    private async Task<RemoteSegment?> ReadIfCompleteAsync(SegmentKey key, Dictionary<SegmentKey, long> sizes)
    {
        try
        {
            var (segment, layout) = await tier.Segments.ReadManifestAsync(ObjectKeys.Of(key), stopping).ConfigureAwait(false);
            return Has(ObjectSuffix.Log, layout.StoredLogBytes) && Has(ObjectSuffix.Indexes, layout.StoredIndexBytes) ? segment : null;
        }
        catch (ObjectStoreException failure) when (failure.Fault is StoreFault.Unreadable or StoreFault.NoSuchObject)
        {
            // The other segments are still worth having.
            tier.ReportReadFailure(partition, failure);
            return null;
        }

        bool Has(ObjectSuffix suffix, long bytes) => sizes.GetValueOrDefault(key with { Suffix = suffix }, -1) >= bytes;
    }
}
