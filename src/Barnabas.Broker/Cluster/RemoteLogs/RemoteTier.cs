using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Reading;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.RemoteLogs;

/// <summary>A broker's access to the records in its remote store. Thread-safe.</summary>
internal sealed class RemoteTier
{
    /// <summary>Writes and deletes only while this cluster holds the <see cref="Claim"/>.</summary>
    public required IObjectStore Store { get; init; }

    public required RemoteSegments Segments { get; init; }

    public required RemoteReader Reader { get; init; }

    public required RemoteCatalog Catalog { get; init; }

    public required RemoteMetadata Metadata { get; init; }

    public required RemoteClaim Claim { get; init; }

    public required TieringProblems Problems { get; init; }

    /// <summary>Tells whether the backup still needs the segments of a deleted topic. Set before the node starts.</summary>
    public Func<Guid, Task<bool>> KeepsDeletedAsync { get; set; } = static _ => Task.FromResult(false);

    /// <summary>Returns a test for the expired segments that restore points still need. Set before the node starts.</summary>
    public Func<Task<Predicate<RemoteSegment>>> FindHeldAsync { get; set; } =
        static () => Task.FromResult<Predicate<RemoteSegment>>(static _ => false);

    /// <summary>Brings the <see cref="Catalog"/> of a partition up to date. Concurrent calls share their requests.</summary>
    /// <exception cref="ObjectStoreException">The metadata topic cannot be read now.</exception>
    public Task RefreshAsync(RemotePartition partition, CancellationToken cancellation) =>
        Metadata.Of(partition).RefreshAsync(cancellation);

    /// <summary>Shows the failure in the log, the metrics, the health check and the history.</summary>
    public void ReportReadFailure(RemotePartition partition, Exception failure) => Problems.OnReadFailed(partition, failure);
}
