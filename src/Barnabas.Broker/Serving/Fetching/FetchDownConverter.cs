using Barnabas.Broker.Partitions;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// Down-converts records for old clients: to message format v0 up to Fetch v1, and to v1 up to Fetch v3. Later versions get the range of the file unchanged. That
/// includes zstd before v10 (KIP-110), which some clients of these versions can read. Stateless.
/// </summary>
internal sealed partial class FetchDownConverter(ILogger<FetchDownConverter> logger)
{
    private const short FirstVersionWithMagic1 = 2;
    private const short FirstVersionWithMagic2 = 4;

    /// <summary>Older clients do not know KAFKA_STORAGE_ERROR, and would give up instead of looking for the new leader.</summary>
    private const short FirstVersionWithStorageError = 6;

    /// <summary>Earlier clients, such as kafka-python 2.0, may throw REPLICA_NOT_AVAILABLE at the application.</summary>
    private const short FirstVersionWithUnavailableReplicas = 11;

    /// <summary>The size limit of one batch's decompressed records.</summary>
    private const int MaxUnfoldedBytes = 100 * 1024 * 1024;

    public static bool Converts(short version) => version < FirstVersionWithMagic2;

    public FetchPartitionResult Convert(FetchPartitionResult result, FetchedPartition asked, short version) =>
        Convert(result, asked, version, memory: null);

    /// <summary>If there is no memory for the conversion, the result has no records, and the client fetches them again.</summary>
    internal FetchPartitionResult Convert(FetchPartitionResult result, FetchedPartition asked, short version, RequestMemory? memory)
    {
        if ((result.Error, version) is (ErrorCode.KafkaStorageError, < FirstVersionWithStorageError)
            or (ErrorCode.ReplicaNotAvailable, < FirstVersionWithUnavailableReplicas))
        {
            return FetchPartitionResult.Failed(ErrorCode.NotLeaderOrFollower);
        }

        if (!Converts(version) || result.Records.Source is not FileRegionSource file)
        {
            return result;
        }

        using (file)
        {
            sbyte magic = version >= FirstVersionWithMagic1 ? (sbyte)1 : (sbyte)0;
            try
            {
                byte[] messages = memory is null
                    ? Read(file, magic, asked.FetchOffset, MaxUnfoldedBytes)
                    : ReadWithin(memory, file, magic, asked.FetchOffset);
                return result with { Records = new RecordData(messages) };
            }
            catch (InvalidRecordsException invalid)
            {
                LogRefusal(asked.Key.Topic, asked.Key.Partition, asked.FetchOffset, invalid.Message);
                return FetchPartitionResult.Failed(invalid.ErrorCode);
            }
            catch (IOException failure)
            {
                LogRefusal(asked.Key.Topic, asked.Key.Partition, asked.FetchOffset, failure.Message);
                return FetchPartitionResult.Failed(ErrorCode.NotLeaderOrFollower);
            }
        }
    }

    private static byte[] ReadWithin(RequestMemory memory, FileRegionSource file, sbyte magic, long offset)
    {
        byte[] messages = memory.Budget.Convert(memory.Owner, file.Length, MaxUnfoldedBytes, limit => Read(file, magic, offset, limit));

        // They are copied into the response, whose buffer grows by doubling.
        return memory.TryReserve(3L * messages.Length) ? messages : [];
    }

    private static byte[] Read(FileRegionSource file, sbyte magic, long offset, int maxBytes)
    {
        byte[] batches = new byte[file.Length];
        int length = file.Read(0, batches);
        return LegacyConverter.DownConvert(batches.AsMemory(0, length), magic, offset, maxBytes);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The records of {Topic}-{Partition} at offset {Offset} cannot be down-converted for an old client: {Reason}")]
    private partial void LogRefusal(string? topic, int partition, long offset, string reason);
}
