using Barnabas.Broker.RemoteLogs;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Records a partition's segments again from their manifests, after the metadata topic has lost them to retention, damage or
/// an unclean election. A manifest is written last and deleted first, so only a complete segment has one.
/// </summary>
internal sealed class SegmentRecovery(RemoteTier tier, RemotePartition partition, CancellationToken stopping)
{
    private const int MaxRecordsAtOnce = 100;

    private readonly RemoteMetadataPartition _metadata = tier.Metadata.Of(partition);

    /// <summary>Recovers the segments that overlap a range of offsets, whose end is exclusive. Returns how many.</summary>
    /// <exception cref="ObjectStoreException">The store or the metadata topic failed.</exception>
    public async Task<int> RunAsync(long from, long to)
    {
        await tier.Claim.RequireAsync(stopping).ConfigureAwait(false);
        Dictionary<SegmentKey, long> sizes = await ListUnrecordedAsync(to).ConfigureAwait(false);
        var manifests = sizes.Keys.Where(static key => key.Suffix == ObjectSuffix.Manifest).OrderBy(static key => key.StartOffset);
        List<RemoteSegment> found = [];
        foreach (SegmentKey key in manifests)
        {
            if (await ReadIfCompleteAsync(key, sizes).ConfigureAwait(false) is { } segment && segment.EndOffset >= from)
            {
                found.Add(segment);
            }
        }

        // A nested segment stays unfinished, and so is deleted like any upload that others cover.
        await RecordAsync(found, RemoteSegmentState.CopyStarted).ConfigureAwait(false);
        await RecordAsync(NestedSegments.Without(found), RemoteSegmentState.CopyFinished).ConfigureAwait(false);
        return found.Count;
    }

    private async Task RecordAsync(IEnumerable<RemoteSegment> segments, RemoteSegmentState state)
    {
        foreach (RemoteSegment[] some in segments.Chunk(MaxRecordsAtOnce))
        {
            await _metadata.RecordAsync(some, state, stopping).ConfigureAwait(false);
        }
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
                if (ObjectKeys.TryParse(listed.Key, out SegmentKey key) && key.StartOffset < below && IsUnrecorded(key.SegmentId))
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
