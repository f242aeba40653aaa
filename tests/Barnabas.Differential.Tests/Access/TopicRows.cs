using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Differential.Tests.Access;

/// <summary>The rows of the access matrix about topics, their records, and configurations.</summary>
internal static class TopicRows
{
    private const int TimeoutMs = 30_000;
    private const sbyte OfTopic = 2, OfBroker = 4, OfLoggers = 8, OfClientMetrics = 16, OfGroup = 32;

    public static Row[] All { get; } =
    [
        new("Produce", ApiKey.Produce, cell => ProduceAsync(cell, Write(cell, "a"))) { Lowest = 3 },
        new("Produce to two topics", ApiKey.Produce, cell => ProduceAsync(cell, ProduceToTwo(cell))) { Lowest = 3 },
        Row.Of(ProduceInTransaction, "in a transaction") with { Lowest = 3 },
        Row.Of(cell => Fetch(cell, replica: -1, partition: 0)) with { Only = ApiListeners.Broker },
        Row.Of(cell => Fetch(cell, replica: 2, partition: 9), "of a follower") with { Only = ApiListeners.Broker },
        Row.Of(cell => new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = cell.Topic, Partitions = [new() { Timestamp = -2 }] }] }),
        Row.Of(cell => new OffsetForLeaderEpochRequest { Topics = [new() { Topic = cell.Topic, Partitions = [new()] }] }),
        Row.Of(cell => new DeleteRecordsRequest { Topics = [new() { Name = cell.Topic, Partitions = [new()] }], TimeoutMs = TimeoutMs }),
        Row.Of(cell => new DescribeProducersRequest { Topics = [new() { Name = cell.Topic, PartitionIndexes = [0] }] }),
        Row.Of(cell => Metadata(cell, [new() { Name = cell.Topic }], creates: false)) with { Lowest = 4 },
        Row.Of(cell => Metadata(cell, [new() { Name = null, TopicId = cell.TopicId }], creates: false), "by id") with { Lowest = 12 },

        // With this name, a client that gets past the authorizer changes nothing.
        Row.Of(cell => Metadata(cell, [new() { Name = cell.Exists ? cell.Topic : "no name" }], creates: true), "that may create"),
        Row.Of(cell => Metadata(cell, cell.Version == 0 ? [] : null, creates: true), "of all", all => all.Topics.RemoveAll(topic => topic.Name != Known.Topic)),
        Row.Of(cell => new DescribeTopicPartitionsRequest { Topics = [new() { Name = cell.Topic }] }),
        Row.Of(_ => new DescribeTopicPartitionsRequest(), "of all", all => all.Topics.RemoveAll(topic => topic.Name != Known.Topic)),
        Row.Of(
            cell => new CreateTopicsRequest { Topics = [new() { Name = cell.Topic, NumPartitions = 1, ReplicationFactor = 1 }], ValidateOnly = true },
            reduce: created => created.Topics[0].Configs?.RemoveAll(config => config.Name != "retention.ms")),
        Row.Of(cell => new CreatePartitionsRequest { Topics = [new() { Name = cell.Topic, Count = 3, Assignments = null }], TimeoutMs = TimeoutMs, ValidateOnly = true }),
        new("DeleteTopics", ApiKey.DeleteTopics, cell => DeleteAsync(cell, byId: false)),
        new("DeleteTopics by id", ApiKey.DeleteTopics, cell => DeleteAsync(cell, byId: true)) { Lowest = 6 },
        Row.Of(cell => new ElectLeadersRequest { TopicPartitions = [new() { Topic = cell.Topic, Partitions = [0] }] }),
        Row.Of(cell => new AlterPartitionReassignmentsRequest { Topics = [new() { Name = cell.Topic, Partitions = [new()] }] }),
        Row.Of(cell => new ListPartitionReassignmentsRequest { Topics = [new() { Name = cell.Topic, PartitionIndexes = [0] }] }),
        Row.Of(cell => new DescribeLogDirsRequest { Topics = [new() { Topic = cell.Topic, Partitions = [0] }] }),
        Row.Of(cell => new AlterReplicaLogDirsRequest { Dirs = [new() { Path = "/no/log/directory", Topics = [new() { Name = cell.Topic, Partitions = [0] }] }] }),
        Row.Of(_ => new ListConfigResourcesRequest(), reduce: all => all.ConfigResources.RemoveAll(resource => resource.ResourceName != Known.Topic)),
        Row.Of(cell => new DescribeConfigsRequest
        {
            Resources = Resources<DescribeConfigsRequest.DescribeConfigsResource>(
                cell, (type, name) => new() { ResourceType = type, ResourceName = name, ConfigurationKeys = ["retention.ms"] }),
        }),
        Row.Of(cell => new AlterConfigsRequest
        {
            Resources = Resources<AlterConfigsRequest.AlterConfigsResource>(cell, (type, name) => new() { ResourceType = type, ResourceName = name }),
            ValidateOnly = true,
        }),
        Row.Of(cell => new IncrementalAlterConfigsRequest
        {
            Resources = Resources<IncrementalAlterConfigsRequest.AlterConfigsResource>(cell, (type, name) => new() { ResourceType = type, ResourceName = name }),
            ValidateOnly = true,
        }),
        Row.Of(_ => new DescribeConfigsRequest { Resources = [new() { ResourceType = OfLoggers, ResourceName = "1", ConfigurationKeys = ["none"] }] }, "of loggers"),

        // Kafka's broker refuses this without a message, its controller with one.
        Row.Of(
            _ => new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = OfLoggers, ResourceName = "1" }], ValidateOnly = true },
            "of loggers",
            altered => altered.Responses[0].ErrorMessage = null),
    ];

    private static List<T> Resources<T>(Cell cell, Func<sbyte, string, T> resource) =>
        [resource(OfTopic, cell.Topic), resource(OfGroup, cell.Group), resource(OfBroker, "1"), resource(OfClientMetrics, "metrics")];

    private static ProduceRequest Write(Cell cell, string value) => Batches.Request(cell.Topic, Batches.Of(value), partition: Known.WrittenPartition, id: cell.TopicId);

    /// <summary>Counts offsets from the beginning of the row. They still show whether a refused batch was appended.</summary>
    private static Task ProduceAsync(Cell cell, ProduceRequest request) => cell.Peer.AskAsync(request, cell.Version, reduce: produced =>
    {
        produced.Responses.Sort(static (a, b) => a.PartitionResponses[0].Index - b.PartitionResponses[0].Index);
        foreach (var partition in produced.Responses.SelectMany(static topic => topic.PartitionResponses).Where(static partition => partition.BaseOffset >= 0))
        {
            partition.BaseOffset -= cell.Node.WrittenBefore;
        }
    });

    private static ProduceRequest ProduceToTwo(Cell cell)
    {
        var request = Batches.Request("other-topic", Batches.Of("a"), partition: 2, id: new Guid("0badf00d-0000-4000-8000-000000000002"));
        request.TopicData.AddRange(Write(cell, "b").TopicData);
        return request;
    }

    private static ProduceRequest ProduceInTransaction(Cell cell)
    {
        var batch = Batches.With(new RecordBatchOptions { ProducerId = 999_999, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true }, "a");
        var request = Batches.Request(cell.Topic, batch, partition: 9, id: cell.TopicId);
        request.TransactionalId = cell.Transaction;
        return request;
    }

    private static FetchRequest Fetch(Cell cell, int replica, int partition) => new()
    {
        ReplicaId = cell.Version < 15 ? replica : -1,
        ReplicaState = new() { ReplicaId = cell.Version < 15 ? -1 : replica },
        Topics = [new() { Topic = cell.Topic, TopicId = cell.TopicId, Partitions = [new() { Partition = partition, PartitionMaxBytes = 1 }] }],
    };

    private static MetadataRequest Metadata(Cell cell, List<MetadataRequest.MetadataRequestTopic>? topics, bool creates) => new()
    {
        Topics = topics,
        AllowAutoTopicCreation = creates,
        IncludeTopicAuthorizedOperations = cell.Version >= 8,
        IncludeClusterAuthorizedOperations = cell.Version is >= 8 and <= 10,
    };

    private static async Task DeleteAsync(Cell cell, bool byId)
    {
        string name = cell.Exists ? cell.Node.Spare ??= await cell.Node.Admin.NewTopicAsync() : cell.Topic;
        Guid id = cell.Exists ? cell.Node.Admin.IdOf(name) : cell.TopicId;
        var request = new DeleteTopicsRequest { TopicNames = [name], Topics = cell.Version < 6 ? [] : [byId ? new() { TopicId = id } : new() { Name = name }], TimeoutMs = TimeoutMs };
        if (await cell.Peer.AskAsync(request, cell.Version) is { Responses: [{ ErrorCode: ErrorCode.None }] })
        {
            cell.Node.Spare = null;
        }
    }
}
