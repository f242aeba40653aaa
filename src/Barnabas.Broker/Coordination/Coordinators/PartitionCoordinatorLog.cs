using Barnabas.Broker.Partitions;
using Barnabas.Coordination.Runtime;
using Barnabas.Memory;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Coordinators;

/// <summary>Lets a coordinator use a hosted partition as its log. Thread-safe, like the partition.</summary>
internal sealed class PartitionCoordinatorLog(Partition partition) : ICoordinatorLog
{
    /// <summary>The size that is assumed for a coordinator's next batch. Nearly all are smaller.</summary>
    private const int MaxBytesOfADecision = 64 * 1024;

    public string Name { get; } = partition.Id.ToString();

    public long StartOffset => partition.Log.LogStartOffset;

    public long EndOffset => partition.Log.LogEndOffset;

    /// <summary>
    /// The partition follows a new leader a moment before its coordinator is unloaded. Its high watermark may then pass the offsets of records that it has just dropped.
    /// </summary>
    public long CommittedOffset
    {
        get
        {
            long highWatermark = partition.HighWatermark;
            return partition.Role.IsLeader ? highWatermark : -1;
        }
    }

    public bool MayWaitForDisk => partition.Log.MayWaitToAppend(MaxBytesOfADecision);

    public int MaxBatchBytes
    {
        get
        {
            var config = partition.Log.Config;
            return Math.Min(config.MaxMessageBytes, config.SegmentBytes);
        }
    }

    public CoordinatorAppend Append(Memory<byte> batch, int leaderEpoch) => Append(batch, leaderEpoch, AppendOrigin.Coordinator);

    public CoordinatorAppend AppendEpochEnd(Memory<byte> marker, int leaderEpoch) => Append(marker, leaderEpoch, AppendOrigin.EpochEnd);

    public CoordinatorRead Read(long offset, int maxBytes)
    {
        // A long load reuses one buffer.
        int pageBytes = Math.Min(maxBytes, SharedArrays.MaxPooledLength);
        var (error, memory, length) = partition.Log.ReadToMemory(offset, pageBytes, minOneMessage: true, long.MaxValue);
        return new(error, memory, length);
    }

    public IDisposable OnCommitted(Action moved)
    {
        partition.HighWatermarkMoved += moved;
        return new Watch(() => partition.HighWatermarkMoved -= moved);
    }

    private CoordinatorAppend Append(Memory<byte> batch, int leaderEpoch, AppendOrigin origin)
    {
        var result = partition.AppendAsCoordinator(batch, leaderEpoch, origin);
        return new(result.ErrorCode, result.BaseOffset, result.ErrorMessage);
    }

    private sealed class Watch(Action end) : IDisposable
    {
        public void Dispose() => end();
    }
}
