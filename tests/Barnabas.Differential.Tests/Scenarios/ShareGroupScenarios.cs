using System.Text;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using static Barnabas.Differential.Tests.Wire.ShareRequests;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>Share groups in the group coordinator: their members, their offsets, their records, and other requests under their ids.</summary>
internal static class ShareGroupScenarios
{
    private const string NoState = "000001010100";

    public static Scenario[] All { get; } =
    [
        OnGroup("Share members join, change their topics and leave", ApiKey.ShareGroupHeartbeat, async (peer, group, topic, _) =>
        {
            await JoinAsync(peer, group, topic);
            await peer.AskAsync(Heartbeat(group, "a", 3), 1);
            await peer.AskAsync(Heartbeat(group, "a", 2, topic), 1);
            await peer.AskAsync(Heartbeat(group, "b", 0, topic), 1);
            await peer.AskAsync(new ShareGroupDescribeRequest { GroupIds = [group, "", peer.Name("unknown")], IncludeAuthorizedOperations = true }, 1);
            await peer.AskAsync(Heartbeat(group, "a", 3), 1);
            await peer.AskAsync(Heartbeat(group, "b", 4, peer.Name("unknown")), 1);
            await peer.AskAsync(Heartbeat(group, "b", -1), 1);
            await peer.AskAsync(Heartbeat(group, "a", 0, topic), 1);
            await peer.AskAsync(Heartbeat(group, "a", -1), 1);
            await peer.AskAsync(new ShareGroupDescribeRequest { GroupIds = [group] }, 1);
            await peer.AskAsync(new DeleteGroupsRequest { GroupsNames = [group] }, 2);
            await peer.AskAsync(Offsets(group, topic, 0), 1);
            await NoteRecordsAsync(peer, group, topic);
        }),
        OnGroup("Share heartbeats that are refused", ApiKey.ShareGroupHeartbeat, async (peer, group, topic, _) =>
        {
            await peer.AskAsync(Heartbeat(group, "a", 1), 1);
            await peer.AskAsync(Heartbeat(group, "a", -1), 1);
            await JoinAsync(peer, group, topic);
            await peer.AskAsync(Heartbeat("", "a", 0, topic), 1);
            foreach (var (member, epoch) in ((string, int)[])[("", 1), (new('m', 37), 1), ("b", 0), ("b", 3), ("b", -1), ("a", -2), ("a", 1), ("a", 4)])
            {
                await peer.AskAsync(Heartbeat(group, member, epoch), 1);
            }

            foreach (string member in (string[])["b", "c", "d"])
            {
                await peer.AskAsync(Heartbeat(group, member, 0, topic), 1);
            }
        }),
        OnGroup("Partitions are added to a share group's topic", ApiKey.ShareGroupHeartbeat, async (peer, group, topic, _) =>
        {
            await JoinAsync(peer, group, topic);
            await peer.PrepareAsync(new CreatePartitionsRequest { TimeoutMs = 60_000, Topics = [new() { Name = topic, Count = 2, Assignments = null }] }, 3);
            await peer.AwaitTopicAsync(topic, 2);
            await peer.SettleAsync();
            await peer.AskAsync(Heartbeat(group, "a", 3), 1, reduce: WithoutInterval);
            await peer.AwaitStateAsync(group, 2);
            await peer.AskAsync(Heartbeat(group, "a", 4), 1);
            await peer.AskAsync(Offsets(group), 1);
        }),
        OnGroup("Other requests name a share group", ApiKey.ShareGroupDescribe, async (peer, group, topic, _) =>
        {
            await JoinAsync(peer, group, topic);
            await AskOthersAsync(peer, group, topic);
            await peer.AskAsync(new DeleteGroupsRequest { GroupsNames = [group] }, 2);
            await peer.AskAsync(Alter(group, topic, (0, 1)), 0);
            await peer.AskAsync(new DeleteShareGroupOffsetsRequest { GroupId = group, Topics = [new() { TopicName = topic }] }, 0);
            await peer.AskAsync(Heartbeat(group, "a", -1), 1);
            await AskOthersAsync(peer, group, topic);
        }),
        OnGroup("Share requests name another group", ApiKey.ShareGroupDescribe, async (peer, group, topic, _) =>
        {
            await peer.AskAsync(Commit(group, topic), 8);
            await peer.AskAsync(Heartbeat(group, "a", 0, topic), 1);
            await peer.AskAsync(new ShareGroupDescribeRequest { GroupIds = [group] }, 1);
            await peer.AskAsync(Offsets(group), 1);
            await peer.AskAsync(Alter(group, topic, (0, 1)), 0);
            await peer.AskAsync(new DeleteShareGroupOffsetsRequest { GroupId = group, Topics = [new() { TopicName = topic }] }, 0);
        }),
        OnGroup("Share offsets are altered, described and deleted", ApiKey.DescribeShareGroupOffsets, async (peer, group, topic, version) =>
        {
            string unknown = peer.Name("unknown");
            await peer.ProduceAsync(topic, Batches.Of("a", "b", "c"));
            await peer.AskAsync(new DeleteShareGroupOffsetsRequest { GroupId = group, Topics = [new() { TopicName = topic }] }, 0);
            await peer.AskAsync(Alter("", topic, (0, 1)), 0);
            await peer.AskAsync(Alter(group, topic, (0, 1), (1, 1)), 0);
            await peer.AwaitStateAsync(group, 1);
            await peer.AskAsync(Alter(group, unknown, (0, 1)), 0);
            await peer.AskAsync(Offsets(group), version);
            await peer.AskAsync(Offsets(group, topic, 0, 1), version);
            await peer.AskAsync(Offsets(group, unknown, 0), version);
            await peer.AskAsync(Offsets(unknown, topic, 0), version);
            await peer.AskAsync(
                new DeleteShareGroupOffsetsRequest { GroupId = group, Topics = [new() { TopicName = unknown }, new() { TopicName = topic }] }, 0);
            await peer.AskAsync(new DeleteShareGroupOffsetsRequest { GroupId = group, Topics = [new() { TopicName = topic }] }, 0);
            await peer.AskAsync(Offsets(group, topic, 0), version);
        }),
    ];

    /// <summary>A scenario with a new topic of one partition, and a group id whose coordinator is ready.</summary>
    private static Scenario OnGroup(string name, ApiKey api, Func<Peer, string, string, short, Task> run) => new(name, api, async (peer, version) =>
    {
        string topic = await peer.NewTopicAsync();
        await peer.SettleAsync();
        await peer.AwaitStateAsync(peer.Name("g"), 0);
        await run(peer, peer.Name("g"), topic, version);
    });

    /// <summary>Makes "a" the only member, with the partition and in epoch 3.</summary>
    private static async Task JoinAsync(Peer peer, string group, string topic)
    {
        await peer.AskAsync(Heartbeat(group, "a", 0, topic), 1, reduce: WithoutInterval);
        await peer.AwaitStateAsync(group, 1);
        await peer.AskAsync(Heartbeat(group, "a", 2), 1);
    }

    /// <summary>Ours is shorter while share state is being initialized.</summary>
    private static void WithoutInterval(ShareGroupHeartbeatResponse response) => response.HeartbeatIntervalMs = 0;

    private static OffsetCommitRequest Commit(string group, string topic) => new() { GroupId = group, Topics = [new() { Name = topic, Partitions = [new()] }] };

    private static async Task AskOthersAsync(Peer peer, string group, string topic)
    {
        await peer.AskAsync(new ListGroupsRequest { TypesFilter = ["Share"] }, 5, reduce: all => all.Groups.RemoveAll(listed => listed.GroupId != group));
        await peer.AskAsync(new DescribeGroupsRequest { Groups = [group] }, 5);
        await peer.AskAsync(new DescribeGroupsRequest { Groups = [group] }, 6);
        await peer.AskAsync(new ConsumerGroupDescribeRequest { GroupIds = [group] }, 1);
        await peer.AskAsync(
            new ConsumerGroupHeartbeatRequest { GroupId = group, MemberId = "c", RebalanceTimeoutMs = 1, SubscribedTopicNames = [topic], TopicPartitions = [] },
            1);
        await peer.AskAsync(
            new JoinGroupRequest { GroupId = group, SessionTimeoutMs = 30_000, ProtocolType = "consumer", Protocols = [new() { Name = "range" }] }, 9);
        await peer.AskAsync(new SyncGroupRequest { GroupId = group, MemberId = "a" }, 5);
        await peer.AskAsync(new HeartbeatRequest { GroupId = group, MemberId = "a" }, 4);
        await peer.AskAsync(new LeaveGroupRequest { GroupId = group, Members = [new() { MemberId = "a" }] }, 5);
        await peer.AskAsync(Commit(group, topic), 8);
        await peer.AskAsync(Commit(group, topic), 9);
        await peer.AskAsync(new OffsetFetchRequest { Groups = [new() { GroupId = group, Topics = [new() { Name = topic, PartitionIndexes = [0] }] }] }, 9);
        await peer.AskAsync(new OffsetDeleteRequest { GroupId = group, Topics = [new() { Name = topic, Partitions = [new()] }] }, 0);
    }

    /// <summary>Notes the bytes of the group's records by key, without the topic's id, the hash of it, and the time.</summary>
    private static async Task NoteRecordsAsync(Peer peer, string group, string topic)
    {
        FetchRequest all = new() { ReplicaId = -1, Topics = [new() { Topic = "__consumer_offsets", Partitions = [new() { PartitionMaxBytes = 1 << 20 }] }] };
        var rest = (await peer.PrepareAsync(all, 12)).Responses[0].Partitions[0].Records.Memory;
        string topicId = Convert.ToHexString(peer.IdOf(topic).ToByteArray(bigEndian: true)), groupId = Convert.ToHexString(Encoding.UTF8.GetBytes(group));
        List<(string Key, string Value)> records = [];
        for (; !rest.IsEmpty; rest = rest[new RecordBatchHeader(rest.Span).SizeInBytes..])
        {
            using var batch = BatchRecords.Open(rest, 1 << 20);
            foreach (var record in batch)
            {
                // In these two records the hash or the time follows the version and the epoch.
                bool endsByChance = record.KeySpan[1] == ShareGroupMetadataKey.RecordType
                    || record.KeySpan[1] == ShareGroupTargetAssignmentMetadataKey.RecordType;
                string value = Convert.ToHexString(record.ValueSpan).Replace(topicId, "(id)", StringComparison.Ordinal);
                value = endsByChance && value.Length > 0 ? $"{value[..12]}… ({record.ValueSpan.Length} bytes)" : value;

                // Kafka keeps a topic without partitions in a target. We also record that all share state has been deleted.
                if (value != NoState)
                {
                    records.Add((Convert.ToHexString(record.KeySpan), value == "000002(id)010000" ? "00000100" : value));
                }
            }
        }

        records.RemoveAll(record => !record.Key.Contains(groupId, StringComparison.Ordinal));
        foreach (var (key, value) in records.OrderBy(static record => record.Key, StringComparer.Ordinal))
        {
            peer.Transcript.Add($"record {key.Replace(groupId, "(group)", StringComparison.Ordinal)}", value is "" ? "tombstone" : value);
        }
    }
}
