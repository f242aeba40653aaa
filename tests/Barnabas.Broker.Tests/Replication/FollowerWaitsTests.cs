using System.Collections.Immutable;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Nothing waits for a follower's long poll to expire, or for one partition after the other.</summary>
public sealed class FollowerWaitsTests
{
    private const string Topic = "orders";

    [Fact]
    public async Task Delete_records_moves_all_start_offsets_before_it_waits_for_a_follower()
    {
        const int Partitions = 3;
        await using var site = await QuorumSite.StartAsync(settings: "broker.session.timeout.ms=600000");
        var leader = await site.StartBrokerAsync(1, settings: "replica.lag.time.max.ms=600000");
        await site.StartBrokerAsync(2);
        await using var admin = ZooKeeperSite.AdminOf(leader);
        ImmutableArray<int> replicas = [1, 2];
        (await admin.CreateTopicsAsync([new NewTopic(Topic) { Assignments = [.. Enumerable.Repeat(replicas, Partitions)] }])).EnsureSuccess();
        for (int index = 0; index < Partitions; index++)
        {
            var write = EmbeddedBroker.ProduceRequestOf(Topic, 0, "x");
            write.TopicData[0].PartitionData[0].Index = index;
            await Wait.UntilAsync(async () => (await ZooKeeperSite.CallAsync(leader, write, 9)).Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None);
        }

        site.Network.CutOff("broker-2");
        var request = new DeleteRecordsRequest { TimeoutMs = 600_000, Topics = [new() { Name = Topic }] };
        request.Topics[0].Partitions.AddRange(
            Enumerable.Range(0, Partitions + 1).Select(static index => new DeleteRecordsRequest.DeleteRecordsPartition { PartitionIndex = index, Offset = 1 }));
        var deleting = ZooKeeperSite.CallAsync(leader, request, 2);

        await QuorumSite.UntilAsync(() => leader.Partitions.FindTopic(Topic, Guid.Empty)!.Hosted.All(static partition => partition.Log.LogStartOffset == 1));
        site.Network.Heal("broker-2");
        Assert.Equal(
            [(ErrorCode.None, 1), (ErrorCode.None, 1), (ErrorCode.None, 1), (ErrorCode.UnknownTopicOrPartition, -1)],
            (await deleting).Topics[0].Partitions.Select(static result => (result.ErrorCode, (int)result.LowWatermark)));
    }

    [Fact]
    public async Task Follower_does_not_wait_for_its_minimum_of_bytes_at_the_end_of_a_closed_segment()
    {
        await using var site = await QuorumSite.StartAsync();
        var leader = await site.StartBrokerAsync(1);
        await site.StartBrokerAsync(2);
        await QuorumSite.CreateTopicAsync(leader, Topic, 1, 2);
        await QuorumSite.UntilWrittenAsync(leader, Topic);
        leader.Partitions.Find(Topic, 0, out var partition);
        partition!.Log.Roll();

        var request = EmbeddedBroker.FetchRequestOf(Topic, 0, minBytes: 1 << 20, maxWaitMs: 600_000);
        request.ReplicaId = 2;

        Assert.Equal(["x"], EmbeddedBroker.ValuesOf(await ZooKeeperSite.CallAsync(leader, request, 11)));
    }
}
