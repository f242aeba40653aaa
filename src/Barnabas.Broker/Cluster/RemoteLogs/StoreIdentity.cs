using System.Text;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.RemoteLogs;

/// <summary>
/// Keeps the brokers of one cluster from using two stores. The store has a random id, which the catalog records once. A URL
/// would not do: equal ones can lead to different disks, and different ones to the same bucket. Not thread-safe.
/// </summary>
internal sealed class StoreIdentity(RemoteSegments segments, RemoteMetadata metadata, Random random, CancellationToken stopping)
{
    public const string Key = "_barnabas/store-id";

    private const int MaxBytes = 1024;
    private const int MaxSegmentsToFind = 20;

    private Guid? _confirmed;

    private IObjectStore Store => segments.Store;

    /// <summary>Returns the id that the catalog records, as far as this broker has read it. Thread-safe.</summary>
    public static Guid? RecordedIn(RemoteMetadata metadata) => metadata.Image is { } topic
        ? metadata.Of(new RemotePartition(RemoteMetadataRecords.Topic, topic.Id, 0)).Inspect(static state => state.StoreId)
        : null;

    /// <summary>Returns null if the store responds that it has no id. Thread-safe.</summary>
    /// <exception cref="ObjectStoreException">The store failed.</exception>
    public static async Task<Guid?> ReadAsync(IObjectStore store, CancellationToken cancellation)
    {
        StoredObject? stored = await store.GetAsync(Key, MaxBytes, cancellation).ConfigureAwait(false);
        string text = stored is null ? "" : Encoding.UTF8.GetString(TextFile.WithoutMark(stored.Content.Span)).Trim();
        return KafkaUuid.TryParse(text, out Guid id) ? id : null;
    }

    /// <summary>Tells the operator what to do about a store that lacks the cluster's id.</summary>
    public static string AdviceFor(Guid id) =>
        "All brokers must share one store: check the URL. To move the cluster here, copy all objects. To go on here "
        + $"without them, create the object {Key} with the text {KafkaUuid.ToText(id)}.";

    /// <param name="catalogId">The id of the metadata topic.</param>
    /// <param name="isClaimed">Whether the store names this cluster as its owner.</param>
    /// <exception cref="ObjectStoreException">This is not the cluster's store, or that cannot be told now.</exception>
    public async Task RequireAsync(Guid catalogId, bool isClaimed)
    {
        var marked = new RemotePartition(RemoteMetadataRecords.Topic, catalogId, 0);
        RemoteMetadataPartition catalog = metadata.Of(marked);
        if (isClaimed && _confirmed is not null && _confirmed == Recorded())
        {
            return;
        }

        await catalog.RefreshAsync(stopping).ConfigureAwait(false);
        if (Recorded() is null)
        {
            Guid id = await ReadAsync().ConfigureAwait(false) ?? await CreateAsync(catalogId, isClaimed).ConfigureAwait(false);
            await catalog.RecordAsync(CatalogMark.OfStore(marked, id), stopping).ConfigureAwait(false);
        }

        Guid recorded = Recorded()
            ?? throw new ObjectStoreException(StoreFault.Unavailable, $"{catalog} does not show the id of the store yet.");
        _confirmed = await ReadAsync().ConfigureAwait(false) == recorded ? recorded : throw WrongStore(recorded);

        Guid? Recorded() => catalog.Inspect(static state => state.StoreId);
    }

    private Task<Guid?> ReadAsync() => ReadAsync(Store, stopping);

    private async Task<Guid> CreateAsync(Guid catalogId, bool isClaimed)
    {
        if (!isClaimed && await LacksEarlierUploadsAsync().ConfigureAwait(false))
        {
            throw WrongStore(catalogId);
        }

        byte[] text = Encoding.UTF8.GetBytes(KafkaUuid.ToText(KafkaUuid.Create(random)));
        await Store.TryPutAsync(Key, text, expectedVersion: null, stopping).ConfigureAwait(false);
        return await ReadAsync().ConfigureAwait(false) ?? throw new ObjectStoreException(
            StoreFault.Unavailable, $"{Store.Location} neither has nor accepts a valid {Key}. If that object exists, delete it.");
    }

    /// <summary>Apache Kafka and earlier releases record no id, so only their segments show which store they used.</summary>
    private async Task<bool> LacksEarlierUploadsAsync()
    {
        List<RemoteSegment> latest = [];
        foreach (RemoteMetadataPartition partition in metadata.Partitions)
        {
            await partition.RefreshAsync(stopping).ConfigureAwait(false);
            var logs = partition.Inspect(static state => state.Logs.ToList());
            latest.AddRange(logs.Select(static entry => entry.Log.Finished.Max).OfType<RemoteSegment>());
        }

        foreach (RemoteSegment segment in latest.OrderByDescending(static one => one.EventTimestampMs).Take(MaxSegmentsToFind))
        {
            if (await segments.IsCompleteAsync(segment, stopping).ConfigureAwait(false))
            {
                return false;
            }
        }

        return latest.Count > 0;
    }

    private ObjectStoreException WrongStore(Guid id) => new(
        StoreFault.WrongStore,
        $"{Store.Location} is not the store that this cluster has used, so this broker neither uploads nor deletes. {AdviceFor(id)}");
}
