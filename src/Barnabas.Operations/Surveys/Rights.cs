using System.Collections.Immutable;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Calls;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Surveys;

/// <summary>What a user may do with a topic or the cluster (KIP-430). By default that is unknown. Immutable.</summary>
internal readonly record struct Rights(ImmutableArray<AclOperation>? Operations)
{
    public static Rights Of(DescribeClusterResponse cluster) =>
        new(AuthorizedOperations.From(cluster.ClusterAuthorizedOperations));

    /// <summary>A broker that describes a topic, yet denies Describe on it, has not filled in the field.</summary>
    public static Rights Of(MetadataResponse.MetadataResponseTopic topic)
    {
        var rights = new Rights(AuthorizedOperations.From(topic.TopicAuthorizedOperations));
        return rights.Allow(AclOperation.Describe) ? rights : default;
    }

    /// <summary>True if the rights are unknown, because the broker then decides.</summary>
    public bool Allow(AclOperation operation) => Operations?.Contains(operation) != false;
}
