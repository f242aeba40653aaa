using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Topics;

/// <summary>
/// CreateTopics: v1 adds a dry run and error messages; v4 accepts -1 for the default partition count and replication factor (KIP-464); v5 returns the topic's
/// configuration (KIP-525), v7 its id. Thread-safe.
/// </summary>
internal sealed class CreateTopicsHandler(IActiveController controller, TimeProvider time) : ApiHandler<CreateTopicsRequest, CreateTopicsResponse>
{
    /// <summary>Null ignores the <see cref="FailureSource"/> of a topic, as Apache Kafka does.</summary>
    internal Func<FailureTopicSettings>? FailureTopics { get; init; }

    /// <summary>Needs CREATE on the cluster or on each topic, and DESCRIBE_CONFIGS on a topic to learn its settings. Both are checked with the topic.</summary>
    private protected override CreateTopicsResponse? Authorize(RequestContext context, CreateTopicsRequest request) => null;

    protected override async ValueTask<CreateTopicsResponse?> AnswerAsync(RequestContext context, CreateTopicsRequest request)
    {
        var refused = MayCreateAll(context, request) ? [] : context.TakeRefused(request.Topics, Right.CreateTopic, static topic => topic.Name);
        refused = [.. refused, .. TakeRefusedReplacements(context, request)];
        HashSet<string> likeTheirSources = CompleteFailureTopics(context, request);
        var answer = request.Topics.Count == 0 ? default : await ControllerAnswer<CreateTopicsResponse>.AskAsync(
            () => controller.For(context).CreateTopicsAsync(request), request.TimeoutMs, time).ConfigureAwait(false);
        var response = answer.Response ?? new() { Topics = Failed(request.Topics, new(answer.Error)) };
        foreach (var topic in response.Topics.Where(topic => topic.ErrorCode == ErrorCode.None && !context.Has(Right.DescribeTopicConfigs, topic.Name)))
        {
            (topic.TopicConfigErrorCode, topic.NumPartitions, topic.ReplicationFactor, topic.Configs) = (ErrorCode.TopicAuthorizationFailed, -1, -1, []);
        }

        foreach (var topic in response.Topics.Where(topic => likeTheirSources.Contains(topic.Name)))
        {
            topic.UnknownTaggedFields = [FailureSource.Confirmation];
        }

        response.Topics.AddRange(Failed(refused, Refusals.OfTopic));
        return response;
    }

    /// <summary>Returns the topics that have got the settings of their sources.</summary>
    private HashSet<string> CompleteFailureTopics(RequestContext context, CreateTopicsRequest request)
    {
        HashSet<string> completed = [];
        foreach (var topic in request.Topics)
        {
            if (FailureSource.In(topic.UnknownTaggedFields) is { } source && FailureTopics?.Invoke().Complete(context, topic, source) == true)
            {
                completed.Add(topic.Name);
            }
        }

        return completed;
    }

    /// <summary>A broker creates the topics of its coordinators on its own behalf.</summary>
    private static bool MayCreateAll(RequestContext context, CreateTopicsRequest request) =>
        context.Has(Right.CreateInCluster) || (request.Topics.TrueForAll(static topic => TopicName.IsInternal(topic.Name)) && context.Has(Right.ClusterAction));

    /// <summary>
    /// A topic with a condition replaces another, so it also needs the permission to delete. No controller can tell
    /// whether the records come back, so replacing a protected topic needs the permission with which it could be exempted.
    /// </summary>
    private static List<CreateTopicsRequest.CreatableTopic> TakeRefusedReplacements(RequestContext context, CreateTopicsRequest request)
    {
        HashSet<CreateTopicsRequest.CreatableTopic> refused =
        [
            .. from topic in request.Topics
               where ExtensionField.Has(ExtensionTags.TopicCondition, topic.UnknownTaggedFields)
               let isProtected = context.Change is { Before: var image } && TopicRules.Of(image).ProtectorOf(topic.Name) is not null
               where (!context.Has(Right.DeleteInCluster) && !context.May(Right.DeleteTopic, topic.Name))
                   || (isProtected && !context.May(Right.AlterClusterConfigs))
               select topic,
        ];
        request.Topics.RemoveAll(refused.Contains);
        return [.. refused];
    }

    private static List<CreateTopicsResponse.CreatableTopicResult> Failed(List<CreateTopicsRequest.CreatableTopic> topics, ApiError error) =>
        topics.ConvertAll(topic => new CreateTopicsResponse.CreatableTopicResult { Name = topic.Name, ErrorCode = error.Code, ErrorMessage = error.Message });
}
