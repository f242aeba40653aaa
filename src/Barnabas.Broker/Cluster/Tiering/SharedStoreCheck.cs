using Barnabas.Broker.RemoteLogs;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Finds brokers that do not share their store, as with a directory on each machine's own disk. Each would claim its own store, and nothing would
/// fail before a leader changes. So one segment of each uploading broker has to be found in this one's store. Not thread-safe.
/// </summary>
internal sealed class SharedStoreCheck(RemoteTier tier)
{
    private readonly HashSet<int> _confirmed = [];

    /// <exception cref="ObjectStoreException">A segment is missing, or the store fails.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        RemoteSegment[] samples =
        [
            .. tier.Metadata.Partitions
                .SelectMany(static metadata => metadata.Inspect(static state => state.Logs.Select(static entry => entry.Log.Finished.Max).ToList()))
                .OfType<RemoteSegment>()
                .Where(segment => !_confirmed.Contains(segment.BrokerId))
                .OrderByDescending(static segment => segment.EventTimestampMs)
                .DistinctBy(static segment => segment.BrokerId),
        ];
        foreach (RemoteSegment segment in samples)
        {
            string key = tier.Segments.KeyOf(segment, ObjectSuffix.Manifest);
            if (await tier.Store.ListAsync(key, null, cancellation).ConfigureAwait(false) is { Objects.Count: > 0 })
            {
                _confirmed.Add(segment.BrokerId);
                continue;
            }

            // It may just have expired.
            await tier.RefreshAsync(segment.Partition, cancellation).ConfigureAwait(false);
            if (tier.Metadata.Of(segment.Partition).Inspect(state => state.Find(segment.Id)) is { State: RemoteSegmentState.CopyFinished })
            {
                throw new ObjectStoreException(
                    StoreFault.NoSuchObject,
                    $"{tier.Store.Location} lacks {key}, which broker {segment.BrokerId} has uploaded. All brokers must share one store, "
                    + "and nothing else may delete its objects.");
            }
        }
    }
}
