using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Access;

/// <summary>
/// The rows of the access matrix about groups and transactions. Most come from a member or producer that the coordinator does not know, so they change nothing, and
/// its error shows that they got past the authorizer.
/// </summary>
internal static class CoordinatorRows
{
    private const string Member = "unknown";
    private const long Producer = 999_999;

    public static Row[] All { get; } =
    [
        Row.Of(cell => Find(cell, 0, cell.Group)),
        Row.Of(cell => Find(cell, 1, cell.Transaction), "of a transaction") with { Lowest = 1 },
        Row.Of(cell => new JoinGroupRequest
        {
            GroupId = cell.Group, MemberId = Member, SessionTimeoutMs = 30_000, ProtocolType = "consumer", Protocols = [new() { Name = "range" }],
        }),
        Row.Of(cell => new SyncGroupRequest { GroupId = cell.Group, MemberId = Member, ProtocolType = "consumer", ProtocolName = "range" }),
        Row.Of(cell => new HeartbeatRequest { GroupId = cell.Group, MemberId = Member }),
        Row.Of(cell => new LeaveGroupRequest { GroupId = cell.Group, MemberId = cell.Version < 3 ? Member : "", Members = cell.Version < 3 ? [] : [new() { MemberId = Member }] }),
        Row.Of(cell => new ConsumerGroupHeartbeatRequest { GroupId = cell.Consumers, MemberId = Member, MemberEpoch = 1, SubscribedTopicNames = [cell.Topic] }),
        Row.Of(cell => new ConsumerGroupDescribeRequest { GroupIds = [cell.Consumers, "other"], IncludeAuthorizedOperations = true }),
        Row.Of(cell => new DescribeGroupsRequest { Groups = [cell.Group, "other"], IncludeAuthorizedOperations = cell.Version >= 3 }),
        Row.Of(_ => new ListGroupsRequest(), reduce: all => all.Groups.RemoveAll(group => group.GroupId != Known.Group)),
        Row.Of(cell => new DeleteGroupsRequest { GroupsNames = [cell.Consumers, "other"] }),
        Row.Of(cell => new OffsetCommitRequest { GroupId = cell.Group, Topics = [new() { Name = cell.Topic, TopicId = cell.TopicId, Partitions = [new()] }] }),
        Row.Of(cell => cell.Version < 8
            ? new OffsetFetchRequest { GroupId = cell.Group, Topics = [new() { Name = cell.Topic, PartitionIndexes = [0] }] }
            : new() { Groups = [new() { GroupId = cell.Group, Topics = [new() { Name = cell.Topic, TopicId = cell.TopicId, PartitionIndexes = [0] }] }] }),
        Row.Of(FetchAll, "of all") with { Lowest = 2 },
        Row.Of(cell => new OffsetDeleteRequest { GroupId = cell.Consumers, Topics = [new() { Name = cell.Topic, Partitions = [new()] }] }),
        Row.Of(_ => new InitProducerIdRequest { TransactionalId = null }),
        Row.Of(cell => new InitProducerIdRequest { TransactionalId = cell.Transaction, TransactionTimeoutMs = int.MaxValue }, "of a transaction"),
        Row.Of(AddPartitions) with { Highest = 3 },
        Row.Of(AddPartitions, "of a broker") with { Lowest = 4 },
        Row.Of(cell => new AddOffsetsToTxnRequest { TransactionalId = cell.Transaction, ProducerId = Producer, GroupId = cell.Group }),
        Row.Of(cell => new EndTxnRequest { TransactionalId = cell.Transaction, ProducerId = Producer }),

        // Kafka verifies one request of a transactional id at a time, and tells the others to try again.
        Row.Of(cell => new TxnOffsetCommitRequest
        {
            TransactionalId = cell.Transaction, GroupId = cell.Group, ProducerId = Producer,
            Topics = [new() { Name = cell.Topic, TopicId = cell.TopicId, Partitions = [new()] }],
        }) with { IsConcurrent = false },
        Row.Of(cell => new WriteTxnMarkersRequest { Markers = [new() { ProducerId = Producer, Topics = [new() { Name = cell.Topic, PartitionIndexes = [9] }] }] }),
        Row.Of(cell => new DescribeTransactionsRequest { TransactionalIds = [cell.Transaction] }, reduce: described => described.TransactionStates[0].TransactionStartTimeMs = 0),
        Row.Of(_ => new ListTransactionsRequest()),
    ];

    private static FindCoordinatorRequest Find(Cell cell, sbyte type, string key) =>
        cell.Version < 4 ? new() { KeyType = type, Key = key } : new() { KeyType = type, CoordinatorKeys = [key] };

    private static OffsetFetchRequest FetchAll(Cell cell) =>
        cell.Version < 8 ? new() { GroupId = cell.Group, Topics = null } : new() { Groups = [new() { GroupId = cell.Group, Topics = null }] };

    private static AddPartitionsToTxnRequest AddPartitions(Cell cell) => cell.Version < 4
        ? new() { V3AndBelowTransactionalId = cell.Transaction, V3AndBelowProducerId = Producer, V3AndBelowTopics = [new() { Name = cell.Topic, Partitions = [0] }] }
        : new() { Transactions = [new() { TransactionalId = cell.Transaction, ProducerId = Producer, Topics = [new() { Name = Known.Topic, Partitions = [0] }] }] };
}
