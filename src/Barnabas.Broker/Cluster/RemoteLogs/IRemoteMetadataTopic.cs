using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.RemoteLogs;

/// <summary>
/// Reads and writes <c>__remote_log_metadata</c> at its leaders, wherever they are. Every call ends in bounded time, and
/// every failure is an <see cref="ObjectStoreException"/>. Thread-safe.
/// </summary>
internal interface IRemoteMetadataTopic
{
    /// <summary>Returns committed batches from an offset on, or null if the partition does not have that offset.</summary>
    Task<(byte[] Batches, long HighWatermark)?> ReadAsync(int partition, long offset);

    Task<long> LogStartAsync(int partition);

    /// <summary>Returns the offset of the batch when it is committed. After a failure it may be in the log all the same.</summary>
    Task<long> AppendAsync(int partition, byte[] batch);
}
