using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Interop.Tests.Clusters;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Interop.Tests.ZooKeeperMode;

/// <summary>What an operator does to a cluster under load, each checked on every broker and in ZooKeeper.</summary>
internal sealed class Chores(LoadedCluster cluster, TestZooKeeper zooKeeper)
{
    private const string Topic = "short-lived";

    private AdminClient Admin => cluster.Admin;

    public async Task DoAllAsync()
    {
        await cluster.AwaitInSyncAsync();
        await LiveAndDieAsync();
        await MoveAsync([3, 2], [1, 2], [2, 3, 1]);
        await cluster.GoOnAsync();
    }

    private static Task UntilAsync(string what, Func<Task<bool>> reached) => Poll.UntilAsync(what, TestZooKeeper.Patience, reached, 100);

    private static async Task<ErrorCode> ProduceAsync(BrokerProcess node, int partition)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        batch.Append(0, default(ReadOnlyMemory<byte>?), new byte[2000]);
        await using WireConnection connection = await WireConnection.ConnectAsync(node.NewClient(), node.Port);
        var request = new ProduceRequest { Acks = 1, TimeoutMs = 30_000, TopicData = [new() { Name = Topic, PartitionData = [new() { Index = partition, Records = new(batch.ToArray()) }] }] };
        return (await connection.AskAsync(request, 9)).Responses[0].PartitionResponses[0].ErrorCode;
    }

    private async Task LiveAndDieAsync()
    {
        var small = ImmutableDictionary<string, string>.Empty.Add("max.message.bytes", "1000");
        (await Admin.CreateTopicsAsync([new(Topic) { Assignments = [[1], [2]], Configs = small }])).EnsureSuccess();
        (await Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [Topic] = new(3) { NewAssignments = [[3]] } })).EnsureSuccess();
        await EveryBrokerAnswersAsync(ErrorCode.MessageTooLarge);

        var larger = new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> { [ConfigResource.Topic(Topic)] = [ConfigAlteration.Set("max.message.bytes", "9000")] };
        (await Admin.IncrementalAlterConfigsAsync(larger)).EnsureSuccess();
        await EveryBrokerAnswersAsync(ErrorCode.None);
        await UntilAsync("ZooKeeper has the setting", async () => (string?)(await zooKeeper.GetAsync($"/config/topics/{Topic}"))?["config"]!["max.message.bytes"] == "9000");
        await CommitTransactionsAsync();

        (await Admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
        await EveryBrokerAnswersAsync(ErrorCode.UnknownTopicOrPartition);
        await Task.WhenAll(((string[])["/brokers/topics", "/config/topics", "/admin/delete_topics"]).Select(parent => zooKeeper.UntilGoneAsync($"{parent}/{Topic}")));
        await Poll.UntilAsync("the logs are deleted", TestZooKeeper.Patience, () => !cluster.Nodes.Where((node, index) => Directory.Exists(node.PartitionDirectory(Topic, index))).Any());
    }

    /// <summary>The three ids have three coordinators, and each has to write a marker to every broker.</summary>
    private async Task CommitTransactionsAsync()
    {
        foreach (string id in (string[])["a", "b", "c"])
        {
            await using var producer = new KafkaProducer<string?, string>(new() { BootstrapServers = cluster.Nodes[0].Bootstrap, TransactionalId = id });
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            for (int partition = 0; partition < cluster.Nodes.Length; partition++)
            {
                await producer.SendAsync(new(Topic, partition, null, null, id));
            }

            await producer.CommitTransactionAsync();
        }

        var ends = cluster.Nodes.Index().ToDictionary(static node => new TopicPartition(Topic, node.Index), static _ => OffsetSpec.Latest);
        await UntilAsync("one plain record, three of transactions and their markers are committed", async () =>
            (await Admin.ListOffsetsAsync(ends, new() { IsolationLevel = IsolationLevel.ReadCommitted })).EnsureSuccess().Values.All(static end => end.Offset == 7));
    }

    private Task EveryBrokerAnswersAsync(ErrorCode error) =>
        Task.WhenAll(cluster.Nodes.Select((node, index) => UntilAsync($"broker {index + 1} answers {error}", async () => await ProduceAsync(node, index) == error)));

    private async Task MoveAsync(params ImmutableArray<int>[] targets)
    {
        foreach (var target in targets)
        {
            (await Admin.AlterPartitionReassignmentsAsync(new Dictionary<TopicPartition, ImmutableArray<int>?> { [new("ours", 0)] = target })).EnsureSuccess();
            await UntilAsync($"ours-0 is on {string.Join(", ", target)} only", async () =>
                await zooKeeper.GetAsync("/brokers/topics/ours") is { } topic && topic["adding_replicas"]!["0"] is null
                && topic["partitions"]!["0"]!.AsArray().Select(static id => (int)id!).SequenceEqual(target)
                && cluster.Nodes.Index().All(node => Directory.Exists(node.Item.PartitionDirectory("ours", 0)) == target.Contains(node.Index + 1)));
        }
    }
}
