using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Listeners;

/// <summary>
/// Tells a client that contacted the wrong broker which broker leads the partition and where it is, so that the client can retry without a metadata request
/// (KIP-951). Thread-safe.
/// </summary>
internal sealed class LeaderHints(Func<MetadataImage> image)
{
    private const short FirstProduceVersion = 10, FirstFetchVersion = 16;

    public void AddTo(ProduceResponse response, RequestContext context)
    {
        foreach (var topic in response.Responses)
        {
            foreach (var partition in topic.PartitionResponses)
            {
                if (partition.ErrorCode == ErrorCode.NotLeaderOrFollower && context.ApiVersion >= FirstProduceVersion
                    && Find(topic.Name, topic.TopicId, partition.Index, context) is var (epoch, leader, endpoint))
                {
                    partition.CurrentLeader = new() { LeaderId = leader.Id, LeaderEpoch = epoch };
                    int id = leader.Id;
                    if (!response.NodeEndpoints.Exists(node => node.NodeId == id))
                    {
                        response.NodeEndpoints.Add(new() { NodeId = leader.Id, Host = endpoint.Host, Port = endpoint.Port, Rack = leader.Rack });
                    }
                }
            }
        }
    }

    public void AddTo(FetchResponse response, RequestContext context)
    {
        foreach (var topic in response.Responses)
        {
            foreach (var partition in topic.Partitions)
            {
                if (partition.ErrorCode is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch && context.ApiVersion >= FirstFetchVersion
                    && Find(topic.Topic, topic.TopicId, partition.PartitionIndex, context) is var (epoch, leader, endpoint))
                {
                    partition.CurrentLeader = new() { LeaderId = leader.Id, LeaderEpoch = epoch };
                    int id = leader.Id;
                    if (!response.NodeEndpoints.Exists(node => node.NodeId == id))
                    {
                        response.NodeEndpoints.Add(new() { NodeId = leader.Id, Host = endpoint.Host, Port = endpoint.Port, Rack = leader.Rack });
                    }
                }
            }
        }
    }

    public void AddTo(ShareFetchResponse response, RequestContext context)
    {
        foreach (var topic in response.Responses)
        {
            foreach (var partition in topic.Partitions)
            {
                if (partition.ErrorCode == ErrorCode.NotLeaderOrFollower || partition.AcknowledgeErrorCode == ErrorCode.NotLeaderOrFollower)
                {
                    var found = Find("", topic.TopicId, partition.PartitionIndex, context);
                    partition.CurrentLeader = new() { LeaderId = found?.Leader.Id ?? -1, LeaderEpoch = found?.Epoch ?? -1 };
                    if (found is var (_, leader, endpoint) && response.NodeEndpoints.All(node => node.NodeId != leader.Id))
                    {
                        response.NodeEndpoints.Add(new() { NodeId = leader.Id, Host = endpoint.Host, Port = endpoint.Port, Rack = leader.Rack });
                    }
                }
            }
        }
    }

    public void AddTo(ShareAcknowledgeResponse response, RequestContext context)
    {
        foreach (var topic in response.Responses)
        {
            foreach (var partition in topic.Partitions)
            {
                if (partition.ErrorCode == ErrorCode.NotLeaderOrFollower)
                {
                    var found = Find("", topic.TopicId, partition.PartitionIndex, context);
                    partition.CurrentLeader = new() { LeaderId = found?.Leader.Id ?? -1, LeaderEpoch = found?.Epoch ?? -1 };
                    if (found is var (_, leader, endpoint) && response.NodeEndpoints.All(node => node.NodeId != leader.Id))
                    {
                        response.NodeEndpoints.Add(new() { NodeId = leader.Id, Host = endpoint.Host, Port = endpoint.Port, Rack = leader.Rack });
                    }
                }
            }
        }
    }

    /// <summary>Null if the partition has no leader on the client's listener.</summary>
    private (int Epoch, BrokerRegistration Leader, Endpoint Endpoint)? Find(string topic, Guid topicId, int index, RequestContext context)
    {
        var current = image();
        var partition = topicId == Guid.Empty ? current.Topics.Partition(topic, index) : current.Topics.Partition(topicId, index);
        return partition is not null && current.Cluster.Broker(partition.Leader) is { Fenced: false } leader && leader.Endpoint(context.Connection.ListenerName) is { } endpoint
            ? (partition.LeaderEpoch, leader, endpoint)
            : null;
    }
}
