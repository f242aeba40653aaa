using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Client.Clusters;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Applies each partition's part of a fetch response to its log, and sends the further requests that a refused offset
/// needs. <see cref="FollowerLog"/> decides each step. Used by the loop of one <see cref="ReplicaFetcher"/>.
/// </summary>
internal sealed partial class FetchedData
{
    private readonly BrokerLink _link;
    private readonly LeaderOffsets _offsets;
    private readonly RemoteRestarts _restarts;
    private readonly ILogger _logger;

    public FetchedData(BrokerLink link, FetchPlanOptions options, NodeTasks tasks, ILogger logger, CancellationToken stopping)
    {
        _link = link;
        _offsets = new LeaderOffsets(link, options.BrokerId, stopping);
        _restarts = new RemoteRestarts(_offsets, options.SkipsUploaded, tasks, stopping);
        _logger = logger;
    }

    /// <summary>Returns the error for which the partition has to back off, if any.</summary>
    public async ValueTask<ErrorCode> ApplyAsync(Partition partition, FollowedPartition followed, FetchResponse.PartitionData data)
    {
        long? deletedBelow = DeletedBelowField.Read(data.UnknownTaggedFields);
        if (deletedBelow is not null)
        {
            partition.AsFollower.BeginRefusal(deletedBelow.Value, followed.LeaderEpoch);
        }

        var error = data.ErrorCode switch
        {
            _ when followed.IsAtDamage => FollowerLog.CutDamage(partition, followed, data.ErrorCode),
            ErrorCode.OffsetOutOfRange => await AlignAsync(partition, followed).ConfigureAwait(false),
            ErrorCode.OffsetMovedToTieredStorage => await _restarts.StepAsync(partition, followed).ConfigureAwait(false),
            _ => Take(partition, followed, data),
        };
        if (deletedBelow is not null)
        {
            partition.AsFollower.EndRefusal(deletedBelow.Value, followed.LeaderEpoch, error);
        }

        return error;
    }

    private ErrorCode Take(Partition partition, FollowedPartition followed, FetchResponse.PartitionData data)
    {
        long end = partition.Log.LogEndOffset;
        try
        {
            var error = FollowerLog.Take(partition, followed, data);
            LogIfTruncated(partition, end);
            return error;
        }
        catch (Exception failure)
        {
            // Only this partition pauses; the others of the same leader continue.
            LogNotTaken(followed.Failures == 0 ? LogLevel.Error : LogLevel.Debug, failure, partition.Id, _link.Node);
            return ErrorCode.UnknownServerError;
        }
    }

    private async Task<ErrorCode> AlignAsync(Partition partition, FollowedPartition followed)
    {
        var latest = await _offsets.ListAsync(partition.Id, followed.LeaderEpoch, ListOffsetsTimestamp.Latest).ConfigureAwait(false);
        if (latest.ErrorCode != ErrorCode.None)
        {
            return latest.ErrorCode;
        }

        long end = partition.Log.LogEndOffset;
        if (FollowerLog.AlignEnd(partition, followed, latest.Offset) is { } outcome)
        {
            LogIfTruncated(partition, end);
            return outcome;
        }

        var earliest = await _offsets.ListAsync(partition.Id, followed.LeaderEpoch, ListOffsetsTimestamp.Earliest).ConfigureAwait(false);
        if (earliest.ErrorCode != ErrorCode.None)
        {
            return earliest.ErrorCode;
        }

        var error = FollowerLog.AlignStart(partition, followed, earliest.Offset);
        if (partition.Log.LogEndOffset > end)
        {
            partition.Report(new ReplicationEvent.LeaderStartsLater(partition.Id, end, _link.Node, earliest.Offset));
        }

        return error;
    }

    private void LogIfTruncated(Partition partition, long before)
    {
        if (partition.Log.LogEndOffset is var end && end < before)
        {
            partition.Report(new ReplicationEvent.Diverged(partition.Id, before, _link.Node, end));
        }
    }

    [LoggerMessage(Message = "The response of {Leader} for {Partition} could not be applied; retrying. If the replica stays behind, please report it")]
    private partial void LogNotTaken(LogLevel level, Exception failure, TopicPartition partition, BrokerNode leader);
}
