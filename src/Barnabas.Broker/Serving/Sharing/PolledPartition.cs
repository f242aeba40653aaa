using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Sharing;

/// <summary>One partition of a <see cref="SharePoll"/>, and what the poll has found there. Owned by the poll.</summary>
internal sealed class PolledPartition(SessionPartition asked)
{
    public SessionPartition Asked => asked;

    public ApiError Error { get; set; }

    /// <summary>Why the last read of remote records failed. The poll waits all the same, and reports this when it ends.</summary>
    public ErrorCode StoreError { get; set; }

    /// <summary>Null until the session is attached.</summary>
    public SharePartitionHost? Leader { get; set; }

    /// <summary>The version of the share partition when the poll last found nothing.</summary>
    public long SeenVersion { get; set; } = -1;

    /// <summary>The poll's place among the fetches that wait for the share partition.</summary>
    public LinkedListNode<QueuedFetch>? Place { get; set; }

    /// <summary>Whether the poll has tried to acquire records, so that it has to end its turn.</summary>
    public bool HasTurn { get; set; }

    public List<Delivery>? Deliveries { get; set; }

    public FileRegionSource? Records { get; set; }

    /// <summary>The batches in <see cref="Records"/>, if the delivery is a small part of them.</summary>
    public List<LogBatch>? LargeBatches { get; set; }

    /// <summary>What is sent if <see cref="Records"/> is null.</summary>
    public ReadOnlyMemory<byte> Excerpt { get; set; }
}
