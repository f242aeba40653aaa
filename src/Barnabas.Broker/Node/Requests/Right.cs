using Barnabas.Metadata.Security;

namespace Barnabas.Broker.Requests;

/// <summary>An operation on resources of one type, as checked by a handler. Immutable.</summary>
internal readonly record struct Right(AclOperation Operation, ResourceType Type)
{
    public static Right ReadTopic => new(AclOperation.Read, ResourceType.Topic);

    public static Right WriteTopic => new(AclOperation.Write, ResourceType.Topic);

    public static Right CreateTopic => new(AclOperation.Create, ResourceType.Topic);

    public static Right DeleteTopic => new(AclOperation.Delete, ResourceType.Topic);

    public static Right AlterTopic => new(AclOperation.Alter, ResourceType.Topic);

    public static Right DescribeTopic => new(AclOperation.Describe, ResourceType.Topic);

    public static Right DescribeTopicConfigs => new(AclOperation.DescribeConfigs, ResourceType.Topic);

    public static Right AlterTopicConfigs => new(AclOperation.AlterConfigs, ResourceType.Topic);

    public static Right ReadGroup => new(AclOperation.Read, ResourceType.Group);

    public static Right DeleteGroup => new(AclOperation.Delete, ResourceType.Group);

    public static Right DescribeGroup => new(AclOperation.Describe, ResourceType.Group);

    public static Right DescribeGroupConfigs => new(AclOperation.DescribeConfigs, ResourceType.Group);

    public static Right WriteTransactionalId => new(AclOperation.Write, ResourceType.TransactionalId);

    public static Right DescribeTransactionalId => new(AclOperation.Describe, ResourceType.TransactionalId);

    public static Right ClusterAction => new(AclOperation.ClusterAction, ResourceType.Cluster);

    public static Right CreateInCluster => new(AclOperation.Create, ResourceType.Cluster);

    public static Right DeleteInCluster => new(AclOperation.Delete, ResourceType.Cluster);

    public static Right AlterCluster => new(AclOperation.Alter, ResourceType.Cluster);

    public static Right DescribeCluster => new(AclOperation.Describe, ResourceType.Cluster);

    public static Right AlterClusterConfigs => new(AclOperation.AlterConfigs, ResourceType.Cluster);

    public static Right DescribeClusterConfigs => new(AclOperation.DescribeConfigs, ResourceType.Cluster);

    public static Right IdempotentWrite => new(AclOperation.IdempotentWrite, ResourceType.Cluster);

    public static Right DescribeToken => new(AclOperation.Describe, ResourceType.DelegationToken);

    public static Right CreateTokensOfUser => new(AclOperation.CreateTokens, ResourceType.User);

    public static Right DescribeTokensOfUser => new(AclOperation.DescribeTokens, ResourceType.User);
}
