using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.ShareRecords;

namespace Barnabas.Coordination.ShareState;

/// <summary>Converts between the state of share partitions and Kafka's records in <c>__share_group_state</c>.</summary>
internal static class ShareStateRecords
{
    private const short SnapshotType = 0;
    private const short UpdateType = 1;

    public static CoordinatorRecordCodec Codec { get; } = new(
        [CoordinatorRecordType.Of<ShareSnapshotKey, ShareSnapshotValue>(SnapshotType), CoordinatorRecordType.Of<ShareUpdateKey, ShareUpdateValue>(UpdateType)]);

    public static CoordinatorRecord Snapshot(SharePartitionKey key, ShareSnapshot state) => new(
        SnapshotType,
        SnapshotKey(key),
        new ShareSnapshotValue
        {
            SnapshotEpoch = state.SnapshotEpoch,
            StateEpoch = state.StateEpoch,
            LeaderEpoch = state.LeaderEpoch,
            StartOffset = state.StartOffset,
            DeliveryCompleteCount = state.DeliveryCompleteCount,
            CreateTimestamp = state.CreatedMs,
            WriteTimestamp = state.WrittenMs,
            StateBatches = [.. state.Batches.Select(static batch => new ShareSnapshotValue.StateBatch
            {
                FirstOffset = batch.FirstOffset,
                LastOffset = batch.LastOffset,
                DeliveryState = batch.DeliveryState,
                DeliveryCount = batch.DeliveryCount,
            })],
        },
        0);

    /// <summary>An update has the new epochs and offsets of <paramref name="state"/>, but only the batches that changed.</summary>
    public static CoordinatorRecord Update(SharePartitionKey key, ShareSnapshot state, StateBatch[] changes) => new(
        UpdateType,
        new ShareUpdateKey { GroupId = key.GroupId, TopicId = key.TopicId, Partition = key.Partition },
        new ShareUpdateValue
        {
            SnapshotEpoch = state.SnapshotEpoch,
            LeaderEpoch = state.LeaderEpoch,
            StartOffset = state.StartOffset,
            DeliveryCompleteCount = state.DeliveryCompleteCount,
            StateBatches = [.. changes.Select(static batch => new ShareUpdateValue.StateBatch
            {
                FirstOffset = batch.FirstOffset,
                LastOffset = batch.LastOffset,
                DeliveryState = batch.DeliveryState,
                DeliveryCount = batch.DeliveryCount,
            })],
        },
        0);

    public static CoordinatorRecord Tombstone(SharePartitionKey key) => new(SnapshotType, SnapshotKey(key), null, 0);

    /// <summary>An upper bound for the encoded size of a record.</summary>
    public static long MaxBytes(SharePartitionKey key, int batches) => 128 + (3L * key.GroupId.Length) + (20L * batches);

    public static ShareSnapshot Read(ShareSnapshotValue value) => new()
    {
        SnapshotEpoch = value.SnapshotEpoch,
        StateEpoch = value.StateEpoch,
        LeaderEpoch = value.LeaderEpoch,
        StartOffset = value.StartOffset,
        DeliveryCompleteCount = value.DeliveryCompleteCount,
        CreatedMs = value.CreateTimestamp,
        WrittenMs = value.WriteTimestamp,
        Batches = StateBatches.Merge(
            [],
            [.. value.StateBatches.Select(static batch => new StateBatch(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount))],
            value.StartOffset),
    };

    /// <summary>Applies all but the batches. In an update, -1 means that the start offset or the leader epoch stays the same.</summary>
    public static ShareSnapshot Apply(ShareSnapshot state, ShareUpdateValue update) => state with
    {
        LeaderEpoch = update.LeaderEpoch == -1 ? state.LeaderEpoch : update.LeaderEpoch,
        StartOffset = update.StartOffset == -1 ? state.StartOffset : update.StartOffset,
        DeliveryCompleteCount = update.DeliveryCompleteCount,
    };

    public static IEnumerable<StateBatch> BatchesOf(ShareUpdateValue update) =>
        update.StateBatches.Select(static batch => new StateBatch(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount));

    private static ShareSnapshotKey SnapshotKey(SharePartitionKey key) => new() { GroupId = key.GroupId, TopicId = key.TopicId, Partition = key.Partition };
}
