using Barnabas.Broker.Background;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.RemoteLogs;

/// <summary>
/// Keeps two clusters from writing to one store. Everything that uploads or deletes asks here first. The answer counts for
/// one interval of the remote tasks, so a cluster whose store was taken over by a restore stops soon. Thread-safe.
/// </summary>
internal sealed class RemoteClaim
{
    private readonly IObjectStore _store;
    private readonly string _clusterId;
    private readonly RemoteMetadata _metadata;
    private readonly TimeSpan _validity;
    private readonly NodeTasks _tasks;
    private readonly SharedRounds<bool> _checks;
    private volatile Answer? _last;

    public RemoteClaim(IObjectStore store, string clusterId, RemoteMetadata metadata, TimeSpan validity, NodeTasks tasks)
    {
        _store = store;
        _clusterId = clusterId;
        _metadata = metadata;
        _validity = validity;
        _tasks = tasks;
        _checks = new SharedRounds<bool>("checking the owner of the remote store", tasks, CheckAsync);
    }

    private Answer? Recent => _last is { } last && _tasks.Time.GetElapsedTime(last.Timestamp) < _validity ? last : null;

    /// <summary>Returns if this cluster owns the store. Claims a store that has no owner.</summary>
    /// <exception cref="ObjectStoreException">Another cluster owns it, or the store fails.</exception>
    public async Task RequireAsync(CancellationToken cancellation)
    {
        if (Recent is null)
        {
            await _checks.NextAsync().WaitAsync(cancellation).ConfigureAwait(false);
        }

        if (_last!.Failure is { } failure)
        {
            throw new ObjectStoreException(failure.Fault, failure.Message, failure);
        }
    }

    private async Task<bool> CheckAsync()
    {
        if (Recent is not null)
        {
            return true;
        }

        ObjectStoreException? failure = null;
        try
        {
            await ClaimAsync().ConfigureAwait(false);
        }
        catch (ObjectStoreException refusal)
        {
            failure = refusal;
        }

        _last = new Answer(failure, _tasks.Time.GetTimestamp());
        return true;
    }

    private async Task ClaimAsync()
    {
        if (_metadata.Image is not { } topic)
        {
            throw new ObjectStoreException(StoreFault.Unavailable, $"The topic {RemoteMetadataRecords.Topic} does not exist yet.");
        }

        var us = new StoreOwner(_clusterId, topic.Id);
        var found = await StoreClaims.ReadAsync(_store, _tasks.Stopping).ConfigureAwait(false);
        if (found is null)
        {
            // Only the catalog tells a new directory from a share that is not mounted.
            foreach (RemoteMetadataPartition partition in _metadata.Partitions.Where(static partition => !partition.IsLoaded))
            {
                await partition.RefreshAsync(_tasks.Stopping).ConfigureAwait(false);
            }

            // Only reading tells who has won: a write's answer can be wrong after a retry, or come from a proxy.
            await StoreClaims.TryWriteAsync(_store, us, expectedVersion: null, _tasks.Stopping).ConfigureAwait(false);
            found = await StoreClaims.ReadAsync(_store, _tasks.Stopping).ConfigureAwait(false);
        }

        if (found is not var (owner, _))
        {
            throw new ObjectStoreException(StoreFault.Unavailable, $"{_store.Location} neither has nor accepts {StoreClaims.Key}.");
        }

        if (owner != us)
        {
            string other = owner.ClusterId == _clusterId
                ? $"a cluster with the same id, but another topic {RemoteMetadataRecords.Topic}"
                : $"cluster {owner.ClusterId}";
            throw new ObjectStoreException(
                StoreFault.AccessDenied,
                $"{_store.Location} belongs to {other}, so this cluster neither uploads nor deletes. Give each cluster a prefix of its own. "
                + $"If the other cluster is gone, bring it back with barnabas restore, or give up its backup by deleting {StoreClaims.Key}.");
        }
    }

    private sealed record Answer(ObjectStoreException? Failure, long Timestamp);
}
