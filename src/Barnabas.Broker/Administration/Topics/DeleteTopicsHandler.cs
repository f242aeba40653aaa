using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Topics;

/// <summary>
/// DeleteTopics: v3 adds an error code for <c>delete.topic.enable=false</c>; v5 error messages; v6 accepts topic names or ids (KIP-516). Thread-safe.
/// </summary>
internal sealed class DeleteTopicsHandler(IActiveController controller, TimeProvider time) : ApiHandler<DeleteTopicsRequest, DeleteTopicsResponse>
{
    /// <summary>Needs DELETE on the cluster, or DESCRIBE and DELETE on each topic, which are checked with the topic.</summary>
    private protected override DeleteTopicsResponse? Authorize(RequestContext context, DeleteTopicsRequest request) => null;

    protected override async ValueTask<DeleteTopicsResponse?> AnswerAsync(RequestContext context, DeleteTopicsRequest request)
    {
        context.Connection.HasDeletedTopics = true;
        var refused = context.Has(Right.DeleteInCluster) ? [] : TakeRefused(context, request);
        var answer = request is { Topics: [], TopicNames: [] } ? default : await ControllerAnswer<DeleteTopicsResponse>.AskAsync(
            () => controller.For(context).DeleteTopicsAsync(request, context.ApiVersion), request.TimeoutMs, time).ConfigureAwait(false);
        var response = answer.Response ?? Failed(request, answer.Error);
        response.Responses.AddRange(refused);
        return response;
    }

    private static List<DeleteTopicsResponse.DeletableTopicResult> TakeRefused(RequestContext context, DeleteTopicsRequest request)
    {
        List<DeleteTopicsResponse.DeletableTopicResult> refused = [];
        request.TopicNames.RemoveAll(name => IsRefused(name, Guid.Empty));
        request.Topics.RemoveAll(topic => IsRefused(topic.Name, topic.TopicId));
        return refused;

        bool IsRefused(string? name, Guid id)
        {
            var (error, shownName) = Check(context, name, id);
            if (error != ErrorCode.None)
            {
                refused.Add(new() { Name = shownName, TopicId = id, ErrorCode = error, ErrorMessage = error.Facts.Message });
            }

            return error != ErrorCode.None;
        }
    }

    /// <summary>Only a client that may describe a topic learns whether it exists, or the name behind its id.</summary>
    private static (ErrorCode Error, string? ShownName) Check(RequestContext context, string? name, Guid id)
    {
        var topics = context.Authorizer!.Topics;
        return (name ?? topics.Find(id)?.Name) switch
        {
            null => (id == Guid.Empty ? ErrorCode.InvalidRequest : ErrorCode.UnknownTopicId, null),
            var known when !context.May(Right.DescribeTopic, known) => (ErrorCode.TopicAuthorizationFailed, name),
            var known when context.May(Right.DeleteTopic, known) => (ErrorCode.None, known),
            var known => (topics.Find(known) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.TopicAuthorizationFailed, known),
        };
    }

    private static DeleteTopicsResponse Failed(DeleteTopicsRequest request, ErrorCode error)
    {
        var response = new DeleteTopicsResponse();
        foreach (string name in request.TopicNames)
        {
            response.Responses.Add(new() { Name = name, ErrorCode = error });
        }

        foreach (var topic in request.Topics)
        {
            response.Responses.Add(new() { Name = topic.Name, TopicId = topic.TopicId, ErrorCode = error });
        }

        return response;
    }
}
