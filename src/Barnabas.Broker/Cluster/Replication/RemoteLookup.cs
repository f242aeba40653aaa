using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Broker.Replication;

/// <summary>What a follower does in the background to continue after the leader's remote records. Read only when <see cref="Work"/> has completed.</summary>
internal sealed class RemoteLookup
{
    /// <summary>Never fails.</summary>
    public Task Work { get; set; } = Task.CompletedTask;

    /// <summary>The leader's offset for which the catalog was refreshed, or -1.</summary>
    public long RefreshedFor { get; set; } = -1;

    public (RemoteSegment Segment, SegmentEndState EndState)? Found { get; set; }

    /// <summary>Committed batches from the store, the offset that they were read at, and the one after them.</summary>
    public (byte[] Batches, long From, long To)? Copied { get; set; }
}
