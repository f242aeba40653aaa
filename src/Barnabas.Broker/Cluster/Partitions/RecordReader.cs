using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Reading;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Reads a partition's records from whichever tier has them, for consumers, share groups and dead letters. It never waits for
/// the object store. Only the local log says that an offset is out of range, so no failure of the store can. Stateless.
/// </summary>
internal static class RecordReader
{
    /// <exception cref="Storage.Disk.DiskWaitException">The read needs the disk, and this thread must not wait for it.</exception>
    public static PartitionRead Read(Partition partition, ReadBounds bounds)
    {
        while (true)
        {
            var local = partition.Log.Read(bounds.From, bounds.MaxBytes, bounds.AtLeastOneBatch, bounds.UpTo);
            if (local.ErrorCode != ErrorCode.OffsetMovedToTieredStorage)
            {
                return PartitionRead.Of(local);
            }

            if (bounds.From >= bounds.UpTo || bounds is { MaxBytes: <= 0, AtLeastOneBatch: false })
            {
                return default;
            }

            var remote = partition.RemoteReads?.Read(partition, bounds) ?? PartitionRead.Unavailable;
            if (remote.SkippedTo <= bounds.From)
            {
                return remote;
            }

            bounds = bounds with { From = remote.SkippedTo };
        }
    }

    /// <summary>
    /// Finds the aborted transactions among records that were read with <see cref="ReadBounds.WantsAborted"/>. They are null
    /// if the local segments have changed since, and the caller must then read again.
    /// </summary>
    public static ErrorCode ReadAborted(Partition partition, long from, in PartitionRead read, out IReadOnlyList<AbortedTransaction>? aborted)
    {
        aborted = read.Aborted;
        return read.Records is FileRecords local ? partition.Log.ReadAbortedTransactions(from, local, out aborted) : ErrorCode.None;
    }

    /// <summary>Returns a part of the records of a read, which takes over their file.</summary>
    public static FileRegionSource Narrow(FileRegionSource records, int offset, int length) =>
        records is FileRecords local ? local.Narrow(offset, length) : ((RemoteRecords)records).Narrow(offset, length);

    /// <summary>Counts the records that a reader has kept towards the limit on remote reads.</summary>
    public static void OnServed(Partition partition, FileRegionSource? records)
    {
        if (records is not (null or FileRecords))
        {
            partition.RemoteReads!.OnServed(records.Length);
        }
    }
}
