using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Request = Barnabas.Protocol.Messages.ReadShareGroupStateSummaryRequest;
using Response = Barnabas.Protocol.Messages.ReadShareGroupStateSummaryResponse;

namespace Barnabas.Broker.ShareState.Apis;

/// <summary>ReadShareGroupStateSummary: a group coordinator reads the start offset. v1 adds the count of finished records (KIP-1226).</summary>
internal sealed class SummarizeStateApi : ShareStateApi<ShareStateOperation.Summarize, Request, Response>
{
    public static SummarizeStateApi Instance { get; } = new();

    public override List<List<ShareStateOperation.Summarize>> OperationsOf(Request request) =>
    [
        .. from topic in request.Topics
           select topic.Partitions.ConvertAll(data => new ShareStateOperation.Summarize(new(request.GroupId, topic.TopicId, data.Partition))),
    ];

    public override Response ResponseOf(IEnumerable<IGrouping<Guid, PartitionResult>> topics) => new()
    {
        Results = [.. topics.Select(static topic => new Response.ReadStateSummaryResult
        {
            TopicId = topic.Key,
            Partitions = [.. topic.Select(static done => new Response.PartitionResult
            {
                Partition = done.Partition,
                ErrorCode = done.Result.Error,
                ErrorMessage = done.Result.Message,
                StateEpoch = done.Result.StateEpoch,
                LeaderEpoch = done.Result.LeaderEpoch,
                StartOffset = done.Result.Error == ErrorCode.None ? done.Result.StartOffset : 0,
                DeliveryCompleteCount = done.Result.DeliveryCompleteCount,
            })],
        })],
    };

    protected override Request RequestOf(string groupId, IEnumerable<IGrouping<Guid, ShareStateOperation.Summarize>> topics) => new()
    {
        GroupId = groupId,
        Topics = [.. topics.Select(static topic => new Request.ReadStateSummaryData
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
        select new PartitionResult(topic.TopicId, data.Partition, new(data.ErrorCode, data.ErrorMessage)
        {
            StateEpoch = data.StateEpoch,
            LeaderEpoch = data.LeaderEpoch,
            StartOffset = data.StartOffset,
            DeliveryCompleteCount = data.DeliveryCompleteCount,
        });
}
