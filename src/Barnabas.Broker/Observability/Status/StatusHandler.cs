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
    /// <summary>Leaves room for later releases. The query's own fields are decoded outside the request's memory budget.</summary>
    private const int MaxQueryBytes = 1024;

    public override async ValueTask<IResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request)
    {
        if (request.UnknownTaggedFields!.Exists(static tagged => tagged.Data.Length > MaxQueryBytes))
        {
            return new DescribeClusterResponse { ErrorCode = ErrorCode.InvalidRequest };
        }

        var reply = new StatusReply { ErrorCode = ErrorCode.ClusterAuthorizationFailed };

        // Every page of the console asks, so a denial is not worth a line in the audit log.
        if (context.Has(isOfController ? Right.ClusterAction : Right.DescribeCluster))
        {
            reply = await inspect(ExtensionField.Find<StatusQuery>(Tag, request.UnknownTaggedFields)!).ConfigureAwait(false);

            // The broker that fetches a controller's report filters it for its own caller.
            if (!isOfController)
            {
                reply.Nodes.AddRange(BrokersWithout(context.Connection.ListenerName));
                Redact(context, reply);
            }
        }

        return new DescribeClusterResponse { UnknownTaggedFields = [ExtensionField.Of(Tag, reply)] };
    }

    /// <summary>Kafka's responses omit these brokers, so the caller would overlook them or report them as down.</summary>
    private IEnumerable<StatusReply.NodeReport> BrokersWithout(string listener) =>
        from broker in image().Cluster.Brokers.Values
        where !broker.Fenced && broker.Endpoint(listener) is null
        select new StatusReply.NodeReport
        {
            NodeId = broker.Id,
            Unchecked = [$"Broker {broker.Id}: it is running, but has no listener {listener}. Use a listener that all brokers have."],
        };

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
