using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Fetching;

/// <summary>Reads the partitions of a fetch in order until the size limit is used up. Thread-safe.</summary>
internal sealed class FetchReader(PartitionTable partitions)
{
    public List<(FetchedPartition Partition, FetchPartitionResult Result)> Read(IReadOnlyList<FetchedPartition> asked, FetchLimits limits, out FetchOutcome outcome)
    {
        var results = new List<(FetchedPartition, FetchPartitionResult)>(asked.Count);
        outcome = Read(asked, limits, results);
        return results;
    }

    /// <summary>
    /// Fills the empty list of results. Returns false instead of waiting for the disk, and the list is then empty again.
    /// </summary>
    internal bool TryRead(
        IReadOnlyList<FetchedPartition> asked, FetchLimits limits, List<(FetchedPartition, FetchPartitionResult)> results, out FetchOutcome outcome)
    {
        using (DiskWaits.Refuse())
        {
            try
            {
                outcome = Read(asked, limits, results);
                return true;
            }
            catch (DiskWaitException)
            {
                ReleaseRecords(results);
                results.Clear();
                outcome = default;
                return false;
            }
        }
    }

    /// <summary>Fills the empty list of results, and may wait for the disk.</summary>
    internal FetchOutcome Read(IReadOnlyList<FetchedPartition> asked, FetchLimits limits, List<(FetchedPartition, FetchPartitionResult)> results)
    {
        results.Capacity = Math.Max(results.Capacity, asked.Count);
        int left = limits.MaxBytes;
        long bytes = 0;
        bool isUrgent = false;
        int remoteWaitMs = 0;
        for (int i = 0; i < asked.Count; i++)
        {
            Partition? partition = null;
            var error = limits.Rights?.RefusalOf(asked[i].Key) is { } refusal and not ErrorCode.None ? refusal : FindReplica(asked[i].Key, out partition);
            var result = partition is null
                ? FetchPartitionResult.Failed(error) with { AbortedTransactions = [] }
                : Read(partition, asked[i], Math.Max(left, 0), limits.AtLeastOneBatch && bytes == 0, limits);
            left -= result.Records.Length;
            bytes += result.Records.Length;
            if (result.AwaitsStore)
            {
                // A failure of the store waits too, because clients fetch again at once.
                remoteWaitMs = partition!.RemoteReads?.MaxWaitMs ?? int.MaxValue;
                limits = limits with { AwaitsOtherLoad = limits.AwaitsOtherLoad || result.Error == ErrorCode.None };
            }

            isUrgent |= result is { Error: not ErrorCode.None, AwaitsStore: false, AwaitsCommit: false };
            isUrgent |= result.DivergingEpoch is not null;

            // The leader may not know yet that a follower's disk hangs. Clients would then go back and forth without a pause.
            isUrgent |= result.PreferredReplica is not null && (partition!.Role.IsLeader || !partition.Log.Activity.WritesHang);
            isUrgent |= result.CannotGrow;
            isUrgent |= limits.ReplicaId >= 0 && partition is { IsReadFromFollowers: true } && asked[i].WasToldLessThan(result.HighWatermark);
            results.Add((asked[i], result));
        }

        return new(bytes, isUrgent) { RemoteWaitMs = remoteWaitMs };
    }

    /// <summary>If reads of the disk hang, serves only what is in memory, so that the other partitions of the fetch and the disk threads stay free.</summary>
    private static FetchPartitionResult Read(Partition partition, FetchedPartition asked, int maxBytes, bool atLeastOneBatch, FetchLimits limits)
    {
        // A consumer at the end of the log needs nothing from the disk. A follower may, to find out whether it has diverged.
        if ((limits.ReplicaId < 0 && asked.FetchOffset >= partition.Log.LogEndOffset) || !partition.Log.Activity.ReadsHang)
        {
            return partition.Read(asked, maxBytes, atLeastOneBatch, limits);
        }

        using var waits = DiskWaits.Refuse();
        try
        {
            var result = partition.Read(asked, maxBytes, atLeastOneBatch, limits);
            if (result.Records.Source is not FileRegionSource { Length: > 0 } records || IsInMemory(records))
            {
                return result;
            }

            records.Dispose();
            return FetchPartitionResult.Failed(ErrorCode.KafkaStorageError);
        }
        catch (DiskWaitException)
        {
            return FetchPartitionResult.Failed(ErrorCode.KafkaStorageError);
        }
    }

    private static bool IsInMemory(FileRegionSource records)
    {
        Span<byte> probe = stackalloc byte[1];
        try
        {
            return records.TryRead(0, probe, out _) && records.TryRead(records.Length - 1, probe, out _);
        }
        catch (IOException)
        {
            // The log has reported the failure.
            return false;
        }
    }

    /// <summary>Releases the file regions of results that are not sent.</summary>
    internal static void ReleaseRecords(List<(FetchedPartition Partition, FetchPartitionResult Result)> results)
    {
        foreach (var (_, result) in results)
        {
            (result.Records.Source as FileRegionSource)?.Dispose();
        }
    }

    private ErrorCode FindReplica(FetchKey key, out Partition? partition) =>
        key.Topic is { } name ? partitions.FindReplica(name, key.Partition, out partition) : partitions.FindReplica(key.TopicId, key.Partition, out partition);
}
