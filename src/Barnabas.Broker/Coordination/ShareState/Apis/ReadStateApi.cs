using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Request = Barnabas.Protocol.Messages.ReadShareGroupStateRequest;
using Response = Barnabas.Protocol.Messages.ReadShareGroupStateResponse;

namespace Barnabas.Broker.ShareState.Apis;

/// <summary>ReadShareGroupState: a partition's leader loads a share partition, and fences earlier leaders.</summary>
internal sealed class ReadStateApi : ShareStateApi<ShareStateOperation.Read, Request, Response>
{
    public static ReadStateApi Instance { get; } = new();

    public override List<List<ShareStateOperation.Read>> OperationsOf(Request request) =>
    [
        .. from topic in request.Topics
           select topic.Partitions.ConvertAll(data => new ShareStateOperation.Read(new(request.GroupId, topic.TopicId, data.Partition), data.LeaderEpoch)),
    ];

    public override Response ResponseOf(IEnumerable<IGrouping<Guid, PartitionResult>> topics) => new()
    {
        Results = [.. topics.Select(static topic => new Response.ReadStateResult
        {
            TopicId = topic.Key,
            Partitions = [.. topic.Select(static done => new Response.PartitionResult
            {
                Partition = done.Partition,
                ErrorCode = done.Result.Error,
                ErrorMessage = done.Result.Message,
                StateEpoch = done.Result.StateEpoch,
                StartOffset = done.Result.Error == ErrorCode.None ? done.Result.StartOffset : 0,
                StateBatches = [.. done.Result.Batches.Select(static batch => new Response.StateBatch
                {
                    FirstOffset = batch.FirstOffset,
                    LastOffset = batch.LastOffset,
                    DeliveryState = batch.DeliveryState,
                    DeliveryCount = batch.DeliveryCount,
                })],
            })],
        })],
    };

    protected override Request RequestOf(string groupId, IEnumerable<IGrouping<Guid, ShareStateOperation.Read>> topics) => new()
    {
        GroupId = groupId,
        Topics = [.. topics.Select(static topic => new Request.ReadStateData
        {
            TopicId = topic.Key,
            Partitions = [.. topic.Select(static operation => new Request.PartitionData
            {
                Partition = operation.Key.Partition,
                LeaderEpoch = operation.LeaderEpoch,
            })],
        })],
    };

    protected override IEnumerable<PartitionResult> ResultsOf(Response response) =>
        from topic in response.Results
        from data in topic.Partitions
        select new PartitionResult(topic.TopicId, data.Partition, new(data.ErrorCode, data.ErrorMessage)
        {
            StateEpoch = data.StateEpoch,
            StartOffset = data.StartOffset,
            Batches = data.StateBatches.ConvertAll(
                static batch => new StateBatch(batch.FirstOffset, batch.LastOffset, batch.DeliveryState, batch.DeliveryCount)),
        });
}
