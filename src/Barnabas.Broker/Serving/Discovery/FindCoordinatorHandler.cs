using Barnabas.Broker.Groups;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Requests;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.Topics;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Discovery;

/// <summary>
/// FindCoordinator: v0 finds only groups; v1 adds coordinator types, throttling and error messages; v4 takes many keys at once (KIP-699); v6 adds share
/// coordinators (KIP-932), which ZooKeeper mode does not have. The first request for a coordinator creates the topic with its records. Thread-safe.
/// </summary>
internal sealed class FindCoordinatorHandler(
    GroupCoordinator groups,
    TransactionCoordinator transactions,
    ShareCoordinator? shares,
    Func<MetadataImage> image,
    AutoTopicCreation creation,
    CoordinatorOutages outages)
    : GroupApiHandler<FindCoordinatorRequest, FindCoordinatorResponse>
{
    private const short FirstVersionWithManyKeys = 4;
    private const short FirstVersionWithErrorMessage = 1;
    private const short FirstVersionWithShares = 6;
    private const sbyte GroupType = 0;
    private const sbyte TransactionType = 1;
    private const sbyte ShareType = 2;

    /// <summary>Each key is checked separately: see <see cref="RefusalOf"/>.</summary>
    private protected override FindCoordinatorResponse? Authorize(RequestContext context, FindCoordinatorRequest request) => null;

    protected override async Task<FindCoordinatorResponse> AnswerAsync(RequestContext context, FindCoordinatorRequest request)
    {
        var keys = (context.ApiVersion >= FirstVersionWithManyKeys ? request.CoordinatorKeys : [request.Key])
            .ConvertAll(key => (Key: key, Refusal: RefusalOf(context, request.KeyType, key)));
        string? records = TopicOf(request.KeyType);
        if (records is not null && image().Topics.Find(records) is null && keys.Exists(static asked => asked.Refusal == ErrorCode.None))
        {
            await creation.CreateAsync([records]).ConfigureAwait(false);
        }

        var current = image();
        string listener = context.Connection.ListenerName;
        var view = new ListenerView(current.Cluster, listener);
        var coordinators = keys.ConvertAll(asked => asked.Refusal == ErrorCode.None
            ? Find(request.KeyType, asked.Key, current, view, listener)
            : new() { Key = asked.Key, NodeId = -1, Port = -1, ErrorCode = asked.Refusal, ErrorMessage = MessageOf(asked.Refusal) });
        if (context.ApiVersion >= FirstVersionWithManyKeys)
        {
            return new() { Coordinators = coordinators };
        }

        var found = coordinators[0];
        return new()
        {
            ErrorCode = found.ErrorCode,
            ErrorMessage = context.ApiVersion < FirstVersionWithErrorMessage ? "" : found.ErrorCode == ErrorCode.None ? "NONE" : found.ErrorCode.Facts.Message,
            NodeId = found.NodeId,
            Host = found.Host,
            Port = found.Port,
        };
    }

    private static ErrorCode RefusalOf(RequestContext context, sbyte type, string key) => type switch
    {
        GroupType when !context.May(Right.DescribeGroup, key) => ErrorCode.GroupAuthorizationFailed,
        TransactionType when !context.May(Right.DescribeTransactionalId, key) => ErrorCode.TransactionalIdAuthorizationFailed,
        ShareType when context.ApiVersion < FirstVersionWithShares => ErrorCode.InvalidRequest,
        ShareType when !context.May(Right.ClusterAction) => ErrorCode.ClusterAuthorizationFailed,
        ShareType when !SharePartitionKey.TryParse(key, out _) => ErrorCode.InvalidRequest,
        _ => ErrorCode.None,
    };

    /// <summary>Kafka sends a message only with an error that fails the whole request.</summary>
    private static string MessageOf(ErrorCode refusal) => refusal == ErrorCode.ClusterAuthorizationFailed ? refusal.Facts.Message : "";

    private FindCoordinatorResponse.Coordinator Find(sbyte type, string key, MetadataImage current, ListenerView view, string listener)
    {
        string? records = TopicOf(type);
        var error = records is null ? ErrorCode.InvalidRequest : ErrorCode.CoordinatorNotAvailable;
        int index = type switch
        {
            TransactionType => transactions.PartitionOf(key),
            ShareType when shares is not null && SharePartitionKey.TryParse(key, out var share) => shares.PartitionOf(share),
            _ => groups.PartitionOf(key),
        };
        if (records is not null && current.Topics.Partition(records, index) is { } partition)
        {
            foreach (var (broker, endpoint) in view.AliveBrokers)
            {
                if (broker.Id == partition.Leader)
                {
                    return new() { Key = key, NodeId = broker.Id, Host = endpoint.Host, Port = endpoint.Port };
                }
            }

            outages.OnNotFound(records, index, partition, listener);
        }

        // Like Kafka, sends an error message only for an unknown type, because that makes the whole request invalid.
        return new() { Key = key, NodeId = -1, Port = -1, ErrorCode = error, ErrorMessage = type is < GroupType or > ShareType ? error.Facts.Message : "" };
    }

    /// <summary>The internal topic with the records of the coordinators of a type; null for types that this broker does not have.</summary>
    private string? TopicOf(sbyte type) => type switch
    {
        GroupType => TopicName.ConsumerOffsets,
        TransactionType => TopicName.TransactionState,
        ShareType when shares is not null => TopicName.ShareGroupState,
        _ => null,
    };
}
