using Barnabas.Coordination.ShareState;
using Request = Barnabas.Protocol.Messages.DeleteShareGroupStateRequest;
using Response = Barnabas.Protocol.Messages.DeleteShareGroupStateResponse;

namespace Barnabas.Broker.ShareState.Apis;

/// <summary>DeleteShareGroupState: a group coordinator deletes a share partition's state.</summary>
internal sealed class DeleteStateApi : ShareStateApi<ShareStateOperation.Delete, Request, Response>
{
    public static DeleteStateApi Instance { get; } = new();

    public override List<List<ShareStateOperation.Delete>> OperationsOf(Request request) =>
    [
        .. from topic in request.Topics
           select topic.Partitions.ConvertAll(data => new ShareStateOperation.Delete(new(request.GroupId, topic.TopicId, data.Partition))),
    ];

    public override Response ResponseOf(IEnumerable<IGrouping<Guid, PartitionResult>> topics) => new()
    {
        Results = [.. topics.Select(static topic => new Response.DeleteStateResult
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

    protected override Request RequestOf(string groupId, IEnumerable<IGrouping<Guid, ShareStateOperation.Delete>> topics) => new()
    {
        GroupId = groupId,
        Topics = [.. topics.Select(static topic => new Request.DeleteStateData
        {
            TopicId = topic.Key,
            Partitions = [.. topic.Select(static operation => new Request.PartitionData
            {
                Partition = operation.Key.Partition,
            })],
        })],
    };

    protected override IEnumerable<PartitionResult> ResultsOf(Response response) =>
        from topic in response.Results
        from data in topic.Partitions
        select new PartitionResult(topic.TopicId, data.Partition, new(data.ErrorCode, data.ErrorMessage));
}
