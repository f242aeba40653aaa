using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Checks the <see cref="TopicCondition"/> of a request, with which a restore makes sure that no other run has taken its
/// topic. A condition that fails refuses the whole request. Pure.
/// </summary>
internal static class TopicConditions
{
    /// <summary>Enough for the replicas of the largest new topic. The fields are decoded outside any memory budget.</summary>
    private const int MaxFieldBytes = 1 << 20;

    /// <summary>Returns the response if the request must not be applied.</summary>
    public static ControllerResult<IncrementalAlterConfigsResponse>? Intercept(
        MetadataImage image, IncrementalAlterConfigsRequest request)
    {
        foreach (var resource in request.Resources)
        {
            ApiError error = Read(ExtensionTags.TopicCondition, resource.UnknownTaggedFields, out TopicCondition? condition);
            if (condition is not null)
            {
                error = Check(image, resource.ResourceName, condition);
            }

            if (error.IsFailure)
            {
                ApiError outcome = request.Resources.Count == 1 && IsRepeated(image, resource, condition) ? ApiError.None : error;
                var results = request.Resources.ConvertAll(one => new IncrementalAlterConfigsResponse.AlterConfigsResourceResponse
                {
                    ResourceType = one.ResourceType,
                    ResourceName = one.ResourceName,
                    ErrorCode = outcome.Code,
                    ErrorMessage = outcome.Message,
                });
                return ControllerResults.Reply(new IncrementalAlterConfigsResponse { Responses = results });
            }
        }

        return null;
    }

    /// <summary>Returns the response if the request must not be applied.</summary>
    public static ControllerResult<DeleteTopicsResponse>? Intercept(MetadataImage image, DeleteTopicsRequest request)
    {
        foreach (var topic in request.Topics)
        {
            ApiError error = Read(ExtensionTags.TopicCondition, topic.UnknownTaggedFields, out TopicCondition? condition);
            if (condition is not null && (topic.Name ?? image.Topics.Find(topic.TopicId)?.Name) is { } name)
            {
                error = Check(image, name, condition);
            }

            if (error.IsFailure)
            {
                var results = request.Topics.ConvertAll(one => new DeleteTopicsResponse.DeletableTopicResult
                {
                    Name = one.Name,
                    TopicId = one.TopicId,
                    ErrorCode = error.Code,
                    ErrorMessage = error.Message,
                });
                return ControllerResults.Reply(new DeleteTopicsResponse { Responses = results });
            }
        }

        return null;
    }

    public static ApiError Check(MetadataImage image, string name, TopicCondition condition) =>
        image.Topics.Find(name)?.Id == condition.TopicId && MarkOf(image, name) == condition.Mark
            ? ApiError.None
            : new ApiError(ErrorCode.PolicyViolation, $"Another command has changed {name} meanwhile, so this one has stopped.");

    /// <summary>The message is null if no field has the tag, or if the field is malformed.</summary>
    public static ApiError Read<T>(int tag, List<RawTaggedField>? fields, out T? message)
        where T : class, IMessageType<T>, new()
    {
        message = null;
        if (fields?.Exists(field => field.Tag == tag && field.Data.Length > MaxFieldBytes) == true)
        {
            return new ApiError(ErrorCode.InvalidRequest, $"The tagged field {typeof(T).Name} is too large.");
        }

        try
        {
            message = ExtensionField.Find<T>(tag, fields);
            return ApiError.None;
        }
        catch (ProtocolException failure)
        {
            return new ApiError(ErrorCode.InvalidRequest, $"The tagged field {typeof(T).Name} is malformed. {failure.Message}");
        }
    }

    private static string MarkOf(MetadataImage image, string name) =>
        image.Configurations.OfTopic(name).GetValueOrDefault(MirrorSetting.Key) ?? "";

    /// <summary>Whether the topic already has the mark that the request gives it, as after a lost response.</summary>
    private static bool IsRepeated(
        MetadataImage image, IncrementalAlterConfigsRequest.AlterConfigsResource resource, TopicCondition? condition) =>
        image.Topics.Find(resource.ResourceName) is { } topic
        && topic.Id == condition?.TopicId
        && resource.Configs.Exists(config => config.Name == MirrorSetting.Key && (config.Value ?? "") == MarkOf(image, topic.Name));
}
