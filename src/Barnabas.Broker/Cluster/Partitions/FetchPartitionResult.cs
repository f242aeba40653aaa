using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// The result of a fetch for one partition. A fetch without a session copies one several times for each idle partition, so
/// the values that few results have are kept in an object of their own. Immutable.
/// </summary>
internal readonly record struct FetchPartitionResult(
    ErrorCode Error,
    long HighWatermark,
    long LastStableOffset,
    long LogStartOffset,
    RecordData Records)
{
    public const long UnknownOffset = -1;

    /// <summary>Null until one of its values is set.</summary>
    private readonly RareValues? _rare;

    /// <summary>Set if the fetcher's log has diverged: the largest epoch that both logs share, and its end offset (KIP-595).</summary>
    public (int Epoch, long EndOffset)? DivergingEpoch
    {
        get => _rare?.DivergingEpoch;
        init => _rare = value == DivergingEpoch ? _rare : Rare with { DivergingEpoch = value };
    }

    /// <summary>The aborted transactions among the records, for consumers with read_committed; null for others.</summary>
    public List<FetchResponse.AbortedTransaction>? AbortedTransactions { get; init; }

    /// <summary>The broker from which the consumer should read instead (KIP-392), or null.</summary>
    internal int? PreferredReplica
    {
        get => _rare?.PreferredReplica;
        init => _rare = value == PreferredReplica ? _rare : Rare with { PreferredReplica = value };
    }

    /// <summary>For the <see cref="Partitions.HolesField"/>. Null for consumers.</summary>
    internal List<(long From, long End)>? Holes
    {
        get => _rare?.Holes;
        init => _rare = value == Holes ? _rare : Rare with { Holes = value };
    }

    /// <summary>For the <see cref="Partitions.DeletedBelowField"/>. Null unless a follower's offset is refused.</summary>
    internal long? DeletedBelow
    {
        get => _rare?.DeletedBelow;
        init => _rare = value == DeletedBelow ? _rare : Rare with { DeletedBelow = value };
    }

    /// <summary>For the <see cref="ArrivalField"/>. Null unless the fetcher copies the records.</summary>
    internal Arrival? Arrival
    {
        get => _rare?.Arrival;
        init => _rare = value == Arrival ? _rare : Rare with { Arrival = value };
    }

    /// <summary>Whether the records are for a follower, and count towards the replication throttle.</summary>
    internal bool IsThrottled { get; init; }

    /// <summary>Whether the fetcher has all records, so that another read would return the same until the partition changes.</summary>
    internal bool IsAtEnd { get; init; }

    /// <summary>Whether waiting would add nothing to the records, because they are in a closed segment, or because the next batch does not fit.</summary>
    internal bool CannotGrow { get; init; }

    /// <inheritdoc cref="Partitions.PartitionRead.AwaitsStore"/>
    internal bool AwaitsStore { get; init; }

    /// <summary>Whether the error ends when the leader has committed its inherited records, so that a long poll should go on.</summary>
    internal bool AwaitsCommit { get; init; }

    private RareValues Rare => _rare ?? RareValues.None;

    public static FetchPartitionResult Failed(ErrorCode error) =>
        new(error, UnknownOffset, UnknownOffset, UnknownOffset, RecordData.Empty);

    private sealed record RareValues
    {
        public static RareValues None { get; } = new();

        public (int Epoch, long EndOffset)? DivergingEpoch { get; init; }

        public int? PreferredReplica { get; init; }

        public List<(long From, long End)>? Holes { get; init; }

        public long? DeletedBelow { get; init; }

        public Arrival? Arrival { get; init; }
    }
}
