using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Backups;

/// <summary>Answers the <see cref="PointQuery"/> of a client that may delete the topic. Thread-safe.</summary>
internal sealed class PointQueryHandler(PointDemands demands) : TaggedQuery(ExtensionTags.RestorePoint)
{
    /// <summary>Enough for over 100,000 partitions. The query's own fields are decoded outside the request's memory budget.</summary>
    private const int MaxQueryBytes = 1 << 20;

    public override async ValueTask<IResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request)
    {
        if (request.UnknownTaggedFields!.Exists(static tagged => tagged.Data.Length > MaxQueryBytes))
        {
            return new DescribeClusterResponse { ErrorCode = ErrorCode.InvalidRequest };
        }

        PointQuery query = ExtensionField.Find<PointQuery>(Tag, request.UnknownTaggedFields)!;
        var reply = new PointReply { Outcome = (sbyte)PointOutcome.Denied };

        // The deletion that follows is refused and logged by itself, and other callers only wait for a regular point.
        if (context.Has(Right.DeleteTopic, query.Topic) || context.Has(Right.DeleteInCluster))
        {
            context.ReleaseBody();
            reply = await demands.AnswerAsync(query, context.ConnectionClosed).ConfigureAwait(false);
        }

        return new DescribeClusterResponse { UnknownTaggedFields = [ExtensionField.Of(Tag, reply)] };
    }
}
