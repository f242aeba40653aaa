using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.ShareRecords;

namespace Barnabas.Coordination.ShareState;

/// <summary>The share partitions of a shard, and where their records are in its log. Only replaying changes it. Owned by the shard's loop.</summary>
internal sealed class ShareStateTable
{
    private readonly Dictionary<SharePartitionKey, Entry> _entries = [];

    public IReadOnlyDictionary<SharePartitionKey, Entry> Entries => _entries;

    /// <summary>The offset of the first record that was replayed; null if there was none.</summary>
    public long? FirstOffset { get; private set; }

    /// <summary>The offset after the last record that was replayed.</summary>
    public long EndOffset { get; private set; }

    /// <summary>The offset of the last record that is not a cold snapshot.</summary>
    public long LastChangeOffset { get; private set; } = -1;

    /// <summary>Returns the offset from which replaying gives the same state as replaying the whole log.</summary>
    public long FirstNeededOffset() => _entries.Count == 0 ? EndOffset : _entries.Values.Min(static entry => entry.SnapshotOffset);

    public void Replay(CoordinatorRecord record, long offset)
    {
        FirstOffset ??= offset;
        EndOffset = offset + 1;
        if (record.Value is not ShareSnapshotValue snapshot || snapshot.CreateTimestamp == snapshot.WriteTimestamp)
        {
            LastChangeOffset = offset;
        }

        switch (record.Key, record.Value)
        {
            case (ShareSnapshotKey key, ShareSnapshotValue value):
                var replaced = Open(new(key.GroupId, key.TopicId, key.Partition), offset);
                replaced.Replace(ShareStateRecords.Read(value), offset);
                replaced.HighestLeaderEpoch = Math.Max(replaced.HighestLeaderEpoch, value.LeaderEpoch);
                break;
            case (ShareSnapshotKey key, null):
                _entries.Remove(new(key.GroupId, key.TopicId, key.Partition));
                break;
            case (ShareUpdateKey key, ShareUpdateValue value):
                // If pruning has removed the update's snapshot, a newer snapshot or a tombstone follows.
                var updated = Open(new(key.GroupId, key.TopicId, key.Partition), offset);
                updated.Apply(value);
                updated.HighestLeaderEpoch = Math.Max(updated.HighestLeaderEpoch, value.LeaderEpoch);
                break;
        }
    }

    private Entry Open(SharePartitionKey key, long offset) =>
        _entries.TryGetValue(key, out var entry) ? entry : _entries[key] = new() { SnapshotOffset = offset };

    internal sealed class Entry
    {
        private StoredBatches _batches = new([], -1);

        /// <summary>The state without its batches.</summary>
        public ShareSnapshot Summary { get; private set; } = new();

        /// <summary>The whole state, which takes time for each of its batches.</summary>
        public ShareSnapshot State => Summary with { Batches = _batches.Merge() };

        public long SnapshotOffset { get; set; }

        /// <summary>The number of updates since the snapshot.</summary>
        public int Updates { get; private set; }

        /// <summary>Initializing again resets the recorded leader epoch to 0, but earlier leaders stay fenced.</summary>
        public int HighestLeaderEpoch { get; set; }

        public void Replace(ShareSnapshot state, long offset)
        {
            Summary = state with { Batches = [] };
            _batches = new StoredBatches(state.Batches, state.StartOffset);
            SnapshotOffset = offset;
            Updates = 0;
        }

        public void Apply(ShareUpdateValue update)
        {
            Summary = ShareStateRecords.Apply(Summary, update);
            _batches.Add(ShareStateRecords.BatchesOf(update), Summary.StartOffset);
            Updates++;
        }
    }
}
