using Barnabas.Broker.Background;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.RemoteLogs;

/// <summary>
/// Keeps two clusters from writing to one store. A reading of the claim that names this cluster is a lease, which the
/// <see cref="GuardedStore"/> needs for every change. The claim is read only on demand. Thread-safe.
/// </summary>
internal sealed class RemoteClaim
{
    /// <summary>The first reading may be slow because it connects, or creates the claim.</summary>
    private const int MaxReadings = 2;

    private readonly IObjectStore _store;
    private readonly string _clusterId;
    private readonly RemoteMetadata _metadata;
    private readonly TimeSpan _validity;
    private readonly NodeTasks _tasks;
    private readonly SharedRounds<Answer> _checks;
    private volatile Answer? _last;

    public RemoteClaim(IObjectStore store, string clusterId, RemoteMetadata metadata, TimeSpan validity, NodeTasks tasks)
    {
        _store = store;
        _clusterId = clusterId;
        _metadata = metadata;
        _validity = validity;
        _tasks = tasks;
        _checks = new SharedRounds<Answer>("checking the owner of the remote store", tasks, CheckAsync);
    }

    /// <summary>Does <see cref="StoreIdentity.RequireAsync"/>, before the store is claimed or a claim counts.</summary>
    public required Func<Guid, bool, Task> RequireIdentity { get; init; }

    /// <summary>
    /// Returns if this cluster owned the store within the last task interval, so that work is worth beginning. Claims a
    /// store that has no owner.
    /// </summary>
    /// <exception cref="ObjectStoreException">Another cluster owns it, or the store fails.</exception>
    public async Task RequireAsync(CancellationToken cancellation)
    {
        Answer answer = _last is { } last && IsRecent(last) ? last : await NextAsync(cancellation).ConfigureAwait(false);
        answer.ThrowIfFailed();
    }

    /// <summary>Returns if this cluster may change the store now.</summary>
    /// <exception cref="ObjectStoreException">Another cluster owns it, or the store fails.</exception>
    public async Task RequireLeaseAsync(CancellationToken cancellation)
    {
        Answer? answer = _last;
        for (int readings = 0; answer is not { Failure: null } || !IsWithinLease(answer); readings++)
        {
            if (readings == MaxReadings)
            {
                throw new ObjectStoreException(
                    StoreFault.Unavailable,
                    $"Reading {StoreClaims.Key} in {_store.Location} takes more than {StoreClaims.Lease.TotalSeconds:0} s, so "
                    + "this cluster cannot be sure that it still owns the store. Check the load on the store and the network.");
            }

            answer = await NextAsync(cancellation).ConfigureAwait(false);
            answer.ThrowIfFailed();
        }
    }

    /// <summary>Any renewal of the lease may fail, which must not stop uploads and backups for a long task interval.</summary>
    private bool IsRecent(Answer answer)
    {
        TimeSpan age = _tasks.Time.GetElapsedTime(answer.Ended);
        return age < _validity && (answer.Failure is null || age < StoreClaims.Lease);
    }

    /// <summary>A restore may have replaced the claim while the response was on its way.</summary>
    private bool IsWithinLease(Answer answer) => _tasks.Time.GetElapsedTime(answer.Began) < StoreClaims.Lease;

    private Task<Answer> NextAsync(CancellationToken cancellation) => _checks.NextAsync().WaitAsync(cancellation);

    private async Task<Answer> CheckAsync()
    {
        if (_last is { } last && IsRecent(last) && IsWithinLease(last))
        {
            return last;
        }

        long began = _tasks.Time.GetTimestamp();
        ObjectStoreException? failure = null;
        try
        {
            await ClaimAsync().ConfigureAwait(false);
        }
        catch (ObjectStoreException refusal)
        {
            failure = refusal;
        }

        return _last = new Answer(failure, began, _tasks.Time.GetTimestamp());
    }

    private async Task ClaimAsync()
    {
        if (_metadata.Image is not { } topic)
        {
            throw new ObjectStoreException(StoreFault.Unavailable, $"The topic {RemoteMetadataRecords.Topic} does not exist yet.");
        }

        var us = new StoreOwner(_clusterId, topic.Id);
        var found = await StoreClaims.ReadAsync(_store, _tasks.Stopping).ConfigureAwait(false);
        if (found is null || found.Value.Owner == us)
        {
            await RequireIdentity(topic.Id, found is not null).ConfigureAwait(false);
        }

        if (found is null)
        {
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

    private sealed record Answer(ObjectStoreException? Failure, long Began, long Ended)
    {
        public void ThrowIfFailed()
        {
            if (Failure is not null)
            {
                throw new ObjectStoreException(Failure.Fault, Failure.Message, Failure);
            }
        }
    }
}
