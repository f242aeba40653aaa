using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Quorum;

namespace Barnabas.Broker.Quorum;

/// <summary>
/// DescribeQuorum (KIP-595): the request must name exactly one partition, that of the metadata log. v1 adds the times of the voters' last fetches (KIP-836); v2
/// adds directory ids, error messages and the controllers' endpoints (KIP-853). Thread-safe.
/// </summary>
internal sealed class DescribeQuorumHandler(Func<QuorumDescription> quorum, Func<MetadataImage> image) : ApiHandler<DescribeQuorumRequest, DescribeQuorumResponse>
{
    private const short FirstVersionWithDirectories = 2;

    /// <summary>The channel to the leader, which may be another node; null if requests are not forwarded.</summary>
    internal IControllerChannel? Leader { get; init; }

    private protected override DescribeQuorumResponse? Authorize(RequestContext context, DescribeQuorumRequest request) =>
        context.May(Right.DescribeCluster) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed, ErrorMessage = Refusals.OfCluster.Message };

    protected override async ValueTask<DescribeQuorumResponse?> AnswerAsync(RequestContext context, DescribeQuorumRequest request)
    {
        if (request.Topics is not [{ TopicName: TopicName.ClusterMetadata, Partitions: [{ PartitionIndex: 0 }] }])
        {
            return Failed(request, ErrorCode.UnknownTopicOrPartition, "This server does not host this topic-partition.");
        }

        var status = quorum();
        if (status.Voters.Count == 0)
        {
            // Only the leader knows the voters' progress.
            return Leader is { } leader ? await AskAsync(leader, context, request).ConfigureAwait(false) : Failed(request, ErrorCode.NotLeaderOrFollower, null);
        }

        var response = new DescribeQuorumResponse();
        response.Topics.Add(new()
        {
            TopicName = TopicName.ClusterMetadata,
            Partitions =
            [
                new()
                {
                    LeaderId = status.Leader.LeaderId,
                    LeaderEpoch = status.Leader.Epoch,
                    HighWatermark = status.HighWatermark,
                    CurrentVoters = Describe(status.Voters, context.ApiVersion),
                    Observers = Describe(status.Observers, context.ApiVersion),
                },
            ],
        });
        if (context.ApiVersion >= FirstVersionWithDirectories)
        {
            AddVoterEndpoints(status, image().Cluster, response);
        }

        return response;
    }

    private static List<DescribeQuorumResponse.ReplicaState> Describe(IReadOnlyList<QuorumDescription.Replica> replicas, short version)
    {
        var states = new List<DescribeQuorumResponse.ReplicaState>(replicas.Count);
        foreach (var replica in replicas)
        {
            states.Add(new()
            {
                ReplicaId = replica.NodeId,
                ReplicaDirectoryId = version >= FirstVersionWithDirectories ? replica.DirectoryId : Guid.Empty,
                LogEndOffset = replica.LogEndOffset,
                LastFetchTimestamp = replica.LastFetchTimestamp,
                LastCaughtUpTimestamp = replica.LastCaughtUpTimestamp,
            });
        }

        return states;
    }

    private static void AddVoterEndpoints(QuorumDescription status, ClusterImage cluster, DescribeQuorumResponse response)
    {
        foreach (var voter in status.Voters)
        {
            if (voter.Endpoints.Count > 0)
            {
                response.Nodes.Add(new()
                {
                    NodeId = voter.NodeId,
                    Listeners = [.. voter.Endpoints.Select(static endpoint => new DescribeQuorumResponse.Listener
                    {
                        Name = endpoint.Listener,
                        Host = endpoint.Address.Host,
                        Port = (ushort)endpoint.Address.Port,
                    })],
                });
            }
            else if (cluster.Controllers.TryGetValue(voter.NodeId, out var controller))
            {
                response.Nodes.Add(new()
                {
                    NodeId = voter.NodeId,
                    Listeners = [.. controller.Endpoints.Select(static endpoint => new DescribeQuorumResponse.Listener { Name = endpoint.Name, Host = endpoint.Host, Port = endpoint.Port })],
                });
            }
        }
    }

    private static async Task<DescribeQuorumResponse> AskAsync(IControllerChannel leader, RequestContext context, DescribeQuorumRequest request)
    {
        try
        {
            DescribeQuorumResponse response = await new EnvelopeChannel(leader, context).AskAsync(ApiKey.DescribeQuorum, _ => request).ConfigureAwait(false);
            if (context.ApiVersion < FirstVersionWithDirectories)
            {
                response.Nodes = [];
            }

            return response;
        }
        catch (ControllerUnavailableException failure)
        {
            return Failed(request, ErrorCode.NotLeaderOrFollower, failure.Message);
        }
    }

    private static DescribeQuorumResponse Failed(DescribeQuorumRequest request, ErrorCode error, string? message) => new()
    {
        Topics = request.Topics.ConvertAll(topic => new DescribeQuorumResponse.TopicData
        {
            TopicName = topic.TopicName,
            Partitions = topic.Partitions.ConvertAll(partition => new DescribeQuorumResponse.PartitionData
            {
                PartitionIndex = partition.PartitionIndex,
                ErrorCode = error,
                ErrorMessage = message,
            }),
        }),
    };
}
