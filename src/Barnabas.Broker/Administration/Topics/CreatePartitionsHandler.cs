using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Topics;

/// <summary>CreatePartitions (KIP-195): the versions differ in their encoding and in how quotas apply. Thread-safe.</summary>
internal sealed class CreatePartitionsHandler(IActiveController controller, TimeProvider time) : ApiHandler<CreatePartitionsRequest, CreatePartitionsResponse>
{
    /// <summary>Needs ALTER on each topic, which is checked with the topic.</summary>
    private protected override CreatePartitionsResponse? Authorize(RequestContext context, CreatePartitionsRequest request) => null;

    protected override async ValueTask<CreatePartitionsResponse?> AnswerAsync(RequestContext context, CreatePartitionsRequest request)
    {
        var refused = context.TakeRefused(request.Topics, Right.AlterTopic, static topic => topic.Name);
        var answer = request.Topics.Count == 0 ? default : await ControllerAnswer<CreatePartitionsResponse>.AskAsync(
            () => controller.For(context).CreatePartitionsAsync(request), request.TimeoutMs, time).ConfigureAwait(false);
        var response = answer.Response ?? new() { Results = Failed(request.Topics, answer.Error) };
        response.Results.AddRange(Failed(refused, ErrorCode.TopicAuthorizationFailed));
        return response;
    }

    private static List<CreatePartitionsResponse.CreatePartitionsTopicResult> Failed(List<CreatePartitionsRequest.CreatePartitionsTopic> topics, ErrorCode error) =>
        topics.ConvertAll(topic => new CreatePartitionsResponse.CreatePartitionsTopicResult { Name = topic.Name, ErrorCode = error, ErrorMessage = null });
}
