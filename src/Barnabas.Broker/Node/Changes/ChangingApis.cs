using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Changes;

/// <summary>The APIs with which an administrator changes a cluster. Stateless.</summary>
internal static class ChangingApis
{
    public delegate IEnumerable<Change> Describe(RequestContext context, IRequest request, IResponse response);

    /// <summary>Whether a request to one of these APIs is the daily work of a consumer or a broker.</summary>
    public static bool IsRoutine(RequestContext context, IRequest request) => request.ApiKey switch
    {
        ApiKey.OffsetCommit => !context.ResetsOffsets,

        // Apache Kafka's transaction coordinators have such client ids too.
        ApiKey.WriteTxnMarkers => context.ClientId?.StartsWith("broker-", StringComparison.Ordinal) == true,
        _ => false,
    };

    public static Describe? Find(ApiKey key) => key switch
    {
        ApiKey.CreateTopics => static (_, request, response) =>
            TopicChanges.Of((CreateTopicsRequest)request, (CreateTopicsResponse)response),
        ApiKey.DeleteTopics => static (context, _, response) => TopicChanges.Of((DeleteTopicsResponse)response, context.Change!.Before),
        ApiKey.CreatePartitions => static (context, request, response) =>
            TopicChanges.Of((CreatePartitionsRequest)request, (CreatePartitionsResponse)response, context.Change!.Before),
        ApiKey.DeleteRecords => static (_, request, response) =>
            TopicChanges.Of((DeleteRecordsRequest)request, (DeleteRecordsResponse)response),
        ApiKey.WriteTxnMarkers => static (_, request, response) =>
            TopicChanges.Of((WriteTxnMarkersRequest)request, (WriteTxnMarkersResponse)response),
        ApiKey.AlterConfigs => static (context, request, response) =>
            SettingChanges.Of((AlterConfigsRequest)request, (AlterConfigsResponse)response, context.Change!.Before),
        ApiKey.IncrementalAlterConfigs => static (context, request, response) =>
            SettingChanges.Of((IncrementalAlterConfigsRequest)request, (IncrementalAlterConfigsResponse)response, context.Change!.Before),
        ApiKey.AlterClientQuotas => static (context, request, response) =>
            SettingChanges.Of((AlterClientQuotasRequest)request, (AlterClientQuotasResponse)response, context.Change!.Before),
        ApiKey.CreateAcls => static (_, request, response) =>
            AccessChanges.Of((CreateAclsRequest)request, (CreateAclsResponse)response),
        ApiKey.DeleteAcls => static (_, _, response) => AccessChanges.Of((DeleteAclsResponse)response),
        ApiKey.AlterUserScramCredentials => static (_, request, response) =>
            AccessChanges.Of((AlterUserScramCredentialsRequest)request, (AlterUserScramCredentialsResponse)response),
        ApiKey.CreateDelegationToken => static (_, _, response) =>
            AccessChanges.Of((CreateDelegationTokenResponse)response),
        ApiKey.RenewDelegationToken => static (context, _, response) =>
            AccessChanges.Of(context.Change!.TokenId, (RenewDelegationTokenResponse)response),
        ApiKey.ExpireDelegationToken => static (context, _, response) =>
            AccessChanges.Of(context.Change!.TokenId, (ExpireDelegationTokenResponse)response),
        ApiKey.OffsetCommit => static (context, request, response) =>
            GroupChanges.Of((OffsetCommitRequest)request, (OffsetCommitResponse)response, context),
        ApiKey.OffsetDelete => static (context, request, response) =>
            GroupChanges.Of((OffsetDeleteRequest)request, (OffsetDeleteResponse)response, context),
        ApiKey.DeleteGroups => static (_, _, response) => GroupChanges.Of((DeleteGroupsResponse)response),
        ApiKey.LeaveGroup => static (_, request, response) =>
            GroupChanges.Of((LeaveGroupRequest)request, (LeaveGroupResponse)response),
        ApiKey.AlterShareGroupOffsets => static (_, request, response) =>
            GroupChanges.Of((AlterShareGroupOffsetsRequest)request, (AlterShareGroupOffsetsResponse)response),
        ApiKey.DeleteShareGroupOffsets => static (_, request, response) =>
            GroupChanges.Of((DeleteShareGroupOffsetsRequest)request, (DeleteShareGroupOffsetsResponse)response),
        ApiKey.AlterPartitionReassignments => static (context, request, response) =>
            ClusterChanges.Of((AlterPartitionReassignmentsRequest)request, (AlterPartitionReassignmentsResponse)response, context.Change!.Before),
        ApiKey.AlterReplicaLogDirs => static (_, request, response) =>
            ClusterChanges.Of((AlterReplicaLogDirsRequest)request, (AlterReplicaLogDirsResponse)response),
        ApiKey.ElectLeaders => static (_, request, response) =>
            ClusterChanges.Of((ElectLeadersRequest)request, (ElectLeadersResponse)response),
        ApiKey.UpdateFeatures => static (context, request, response) =>
            ClusterChanges.Of((UpdateFeaturesRequest)request, (UpdateFeaturesResponse)response, context.Change!.Before),
        ApiKey.UnregisterBroker => static (_, request, response) =>
            ClusterChanges.Of((UnregisterBrokerRequest)request, (UnregisterBrokerResponse)response),
        ApiKey.UnregisterController => static (_, request, response) =>
            ClusterChanges.Of((UnregisterControllerRequest)request, (UnregisterControllerResponse)response),
        ApiKey.AddRaftVoter => static (_, request, response) =>
            ClusterChanges.Of((AddRaftVoterRequest)request, (AddRaftVoterResponse)response),
        ApiKey.RemoveRaftVoter => static (_, request, response) =>
            ClusterChanges.Of((RemoveRaftVoterRequest)request, (RemoveRaftVoterResponse)response),
        _ => null,
    };
}
