using Barnabas.Coordination.ShareState;
using Request = Barnabas.Protocol.Messages.WriteShareGroupStateRequest;
using Response = Barnabas.Protocol.Messages.WriteShareGroupStateResponse;

namespace Barnabas.Broker.ShareState.Apis;

/// <summary>WriteShareGroupState: a partition's leader stores a change. v1 adds the count of finished records (KIP-1226).</summary>
internal sealed class WriteStateApi : ShareStateApi<ShareStateOperation.Write, Request, Response>
{
    public static WriteStateApi Instance { get; } = new();

    public override List<List<ShareStateOperation.Write>> OperationsOf(Request request) =>
    [
        .. from topic in request.Topics
           select topic.Partitions.ConvertAll(data => new ShareStateOperation.Write(new(request.GroupId, topic.TopicId, data.Partition), new(
               data.StateEpoch,
               data.LeaderEpoch,
               data.StartOffset,
               data.DeliveryCompleteCount,
               data.StateBatches.ConvertAll(static batch => new StateBatch(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount))))),
    ];

    public override Response ResponseOf(IEnumerable<IGrouping<Guid, PartitionResult>> topics) => new()
    {
        Results = [.. topics.Select(static topic => new Response.WriteStateResult
        {
            TopicId = topic.Key,
            Partitions = [.. topic.Select(static done => new Response.PartitionResult
            {
                Partition = done.Partition,
                ErrorCode = done.Result.Error,
                ErrorMessage = done.Result.Message,
            })],
        })],
    };

    protected override Request RequestOf(string groupId, IEnumerable<IGrouping<Guid, ShareStateOperation.Write>> topics) => new()
    {
        GroupId = groupId,
        Topics = [.. topics.Select(static topic => new Request.WriteStateData
        {
            TopicId = topic.Key,
            Partitions = [.. topic.Select(static operation => new Request.PartitionData
            {
                Partition = operation.Key.Partition,
                StateEpoch = operation.Change.StateEpoch,
                LeaderEpoch = operation.Change.LeaderEpoch,
                StartOffset = operation.Change.StartOffset,
                DeliveryCompleteCount = operation.Change.DeliveryCompleteCount,
                StateBatches = [.. operation.Change.Batches.Select(static batch => new Request.StateBatch
                {
                    FirstOffset = batch.FirstOffset,
                    LastOffset = batch.LastOffset,
                    DeliveryState = batch.DeliveryState,
                    DeliveryCount = batch.DeliveryCount,
                })],
            })],
        })],
    };

    protected override IEnumerable<PartitionResult> ResultsOf(Response response) =>
        from topic in response.Results
        from data in topic.Partitions
        select new PartitionResult(topic.TopicId, data.Partition, new(data.ErrorCode, data.ErrorMessage));
}
