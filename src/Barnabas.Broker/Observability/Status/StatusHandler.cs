using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Status;

/// <summary>Answers a <see cref="StatusQuery"/> with as much as the caller's ACLs allow. Thread-safe.</summary>
internal sealed class StatusHandler(Func<StatusQuery, Task<StatusReply>> inspect, Func<MetadataImage> image, bool isOfController)
    : TaggedQuery(ExtensionTags.Status)
{
    public override async ValueTask<IResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request)
    {
        var reply = new StatusReply { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

        // Every page of the console asks, so a denial is not worth a line in the audit log.
        if (context.Has(isOfController ? Right.ClusterAction : Right.DescribeCluster))
        {
            reply = await inspect(ExtensionField.Find<StatusQuery>(Tag, request.UnknownTaggedFields)!).ConfigureAwait(false);

            // The broker that fetches a controller's report filters it for its own caller.
            if (!isOfController)
            {
                Redact(context, reply);
            }
        }

        return new DescribeClusterResponse { UnknownTaggedFields = [ExtensionField.Of(Tag, reply)] };
    }

    private void Redact(RequestContext context, StatusReply reply)
    {
        bool hidesTopics = image().Topics.ById.Values.Any(topic => IsHidden(topic.Name));
        if (hidesTopics)
        {
            reply.Nodes[0].Unchecked.Add("The partitions of topics on which you lack the Describe permission.");
        }

        // Details may name any resource. Whoever may alter the cluster can grant any permission.
        bool showsDetails = !hidesTopics && context.Has(Right.AlterCluster);
        reply.Partitions.RemoveAll(partition => IsHidden(partition.Topic));
        foreach (var problem in reply.Nodes.SelectMany(static node => node.Problems))
        {
            problem.Topics.RemoveAll(topic => IsHidden(topic.Name));
            if (!showsDetails && problem.Details.Count > 0)
            {
                problem.Details = ["The details need the permissions to alter the cluster and to describe all topics."];
            }
        }

        bool IsHidden(string topic) => !context.Has(Right.DescribeTopic, topic);
    }
}
