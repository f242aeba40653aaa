using Barnabas.Coordination.ShareState;
using Request = Barnabas.Protocol.Messages.InitializeShareGroupStateRequest;
using Response = Barnabas.Protocol.Messages.InitializeShareGroupStateResponse;

namespace Barnabas.Broker.ShareState.Apis;

/// <summary>InitializeShareGroupState: a group coordinator gives a share partition its first state, or a new start offset.</summary>
internal sealed class InitializeStateApi : ShareStateApi<ShareStateOperation.Initialize, Request, Response>
{
    public static InitializeStateApi Instance { get; } = new();

    public override List<List<ShareStateOperation.Initialize>> OperationsOf(Request request) =>
    [
        .. from topic in request.Topics
           where topic.Partitions.Count > 0
           select topic.Partitions.ConvertAll(data => new ShareStateOperation.Initialize(
               new(request.GroupId, topic.TopicId, data.Partition), data.StateEpoch, data.StartOffset)),
    ];

    public override Response ResponseOf(IEnumerable<IGrouping<Guid, PartitionResult>> topics) => new()
    {
        Results = [.. topics.Select(static topic => new Response.InitializeStateResult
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

    protected override Request RequestOf(string groupId, IEnumerable<IGrouping<Guid, ShareStateOperation.Initialize>> topics) => new()
    {
        GroupId = groupId,
        Topics = [.. topics.Select(static topic => new Request.InitializeStateData
        {
            TopicId = topic.Key,
            Partitions = [.. topic.Select(static operation => new Request.PartitionData
            {
                Partition = operation.Key.Partition,
                StateEpoch = operation.StateEpoch,
                StartOffset = operation.StartOffset,
            })],
        })],
    };

    protected override IEnumerable<PartitionResult> ResultsOf(Response response) =>
        from topic in response.Results
        from data in topic.Partitions
        select new PartitionResult(topic.TopicId, data.Partition, new(data.ErrorCode, data.ErrorMessage));
}
