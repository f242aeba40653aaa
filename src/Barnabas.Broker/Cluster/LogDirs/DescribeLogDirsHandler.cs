using Barnabas.Broker.Configuration;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.LogDirs;

/// <summary>
/// DescribeLogDirs (KIP-113): v3 adds an error for the whole request; v4 the size of the volume (KIP-827); v5 whether the directory is cordoned, so that it
/// gets no new replicas (KIP-1066). Thread-safe.
/// </summary>
internal sealed class DescribeLogDirsHandler(LogManager logs, Func<BrokerConfiguration> configuration) : ApiHandler<DescribeLogDirsRequest, DescribeLogDirsResponse>
{
    private const long UnknownEnd = -1;

    private protected override DescribeLogDirsResponse? Authorize(RequestContext context, DescribeLogDirsRequest request) =>
        context.May(Right.DescribeCluster) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

    protected override ValueTask<DescribeLogDirsResponse?> AnswerAsync(RequestContext context, DescribeLogDirsRequest request)
    {
        var asked = AskedFor(request);
        var wanted = logs.Logs.Concat(logs.Moving.All).Where(log => asked is null || asked.Contains(log.TopicPartition));
        var current = configuration();
        bool withRemote = RemoteSizes.IsMarked(request.UnknownTaggedFields);
        var response = new DescribeLogDirsResponse { UnknownTaggedFields = withRemote ? RemoteSizes.Mark() : null };
        foreach (var directory in logs.Directories)
        {
            var partitions = wanted.Where(log => log.Home == directory);
            response.Results.Add(Describe(directory, partitions, CordonedLogDirs.Contain(current, directory), withRemote));
        }

        return new(response);
    }

    protected override bool MayWaitForDisk(RequestContext context, DescribeLogDirsRequest request) => true;

    /// <summary>Returns the partitions that the client requests, or null for all of them.</summary>
    private static HashSet<TopicPartition>? AskedFor(DescribeLogDirsRequest request) =>
        request.Topics?.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition))).ToHashSet();

    private DescribeLogDirsResponse.DescribeLogDirsResult Describe(
        LogDirectory directory, IEnumerable<PartitionLog> partitions, bool isCordoned, bool withRemote)
    {
        var result = new DescribeLogDirsResponse.DescribeLogDirsResult { LogDir = directory.DirectoryPath };
        if (!directory.IsOnline)
        {
            result.ErrorCode = ErrorCode.KafkaStorageError;
            return result;
        }

        try
        {
            (result.TotalBytes, result.UsableBytes) = directory.Space;
        }
        catch (IOException)
        {
            // The disk failed between two checks. The client gets the error at once; the next write takes the directory offline.
            result.ErrorCode = ErrorCode.KafkaStorageError;
            return result;
        }

        result.IsCordoned = isCordoned;

        // Topic by topic, because tables of all logs would be garbage that only a full collection frees.
        var topics = partitions.GroupBy(static log => log.TopicPartition.Topic, StringComparer.Ordinal);
        foreach (var topic in topics.OrderBy(static topic => topic.Key, StringComparer.Ordinal))
        {
            // At the end of a move, the new log is for a moment among both the logs and the copies.
            var sorted = topic.OrderBy(static log => log.DirectoryPath, StringComparer.Ordinal).DistinctBy(static log => log.TopicPartition.Partition);
            result.Topics.Add(new() { Name = topic.Key, Partitions = [.. sorted.Select(log => Describe(log, withRemote))] });
        }

        return result;
    }

    /// <summary>The copy of a log that is being moved to another directory is a replica of its own, and lags behind the log.</summary>
    private DescribeLogDirsResponse.DescribeLogDirsPartition Describe(PartitionLog log, bool withRemote)
    {
        bool isCopy = logs.Moving.Find(log.TopicPartition) == log;
        long end = isCopy ? logs.Get(log.TopicPartition)?.LogEndOffset ?? UnknownEnd : log.HighWatermark;
        return new()
        {
            PartitionIndex = log.TopicPartition.Partition,
            PartitionSize = log.Size,
            OffsetLag = end == UnknownEnd ? UnknownEnd : Math.Max(0, end - log.LogEndOffset),
            IsFutureKey = isCopy,
            UnknownTaggedFields = withRemote ? RemoteSizes.FieldsFor(RemoteOnlyBytes(log)) : null,
        };
    }

    /// <summary>Null while the remote segments are still being loaded.</summary>
    private static long? RemoteOnlyBytes(PartitionLog log) =>
        log.LocalLogStartOffset <= log.LogStartOffset ? 0 : log.Tiering.Remote?.SizeBelow(log.LocalLogStartOffset);
}
