using System.Text;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using static Barnabas.Differential.Tests.Wire.StreamsRequests;
using Subtopology = Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest.Subtopology;
using TopicInfo = Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest.TopicInfo;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>Streams groups: their members, their internal topics, their records, and other requests under their ids.</summary>
internal static class StreamsGroupScenarios
{
    private const ApiKey Api = ApiKey.StreamsGroupHeartbeat;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    public static Scenario[] All { get; } =
    [
        OnGroup("Streams members join, hand over a task and leave", async (peer, group, topic, version) =>
        {
            Subtopology counter = Reader(topic, new TopicInfo { Name = await peer.NewTopicAsync(2), TopicConfigs = [new() { Key = "k", Value = "v" }] });
            await peer.SettleAsync();
            await AskAsync(
                peer,
                version,
                Join(group, "a", counter)
                    .With(static join => (join.UserEndpoint, join.ClientTags, join.RackId) = (new() { Host = "h", Port = 1 }, [new() { Key = "zone" }], "r")),
                Beat(group, "a", 2, [0, 1]).With(static beat => beat.TaskOffsets = [new() { SubtopologyId = "0", Offset = 7 }]),
                Join(group, "b", counter),
                Beat(group, "a", 2));
            await peer.AskAsync(
                new StreamsGroupDescribeRequest { GroupIds = [group, "", peer.Name("unknown")], IncludeTopologyDescription = version > 0 }, version);
            await AskAsync(peer, version, Beat(group, "a", 2, [0], [1]), Beat(group, "b", 3), Beat(group, "a", 3));
            await CommitAsync(peer, group, topic, ("a", 2, 0), ("a", 2, 1), ("b", 2, 1), ("b", 3, 1), ("b", 4, 1), ("c", 3, 0), ("", -1, 0));
            await AskAsync(
                peer, version, Beat(group, "a", -1).With(static leave => leave.ShutdownApplication = true), Beat(group, "b", 3), Beat(group, "b", -1));
            await peer.AskAsync(new StreamsGroupDescribeRequest { GroupIds = [group] }, version);
            await peer.AskAsync(new DeleteGroupsRequest { GroupsNames = [group] }, 2);
            await NoteRecordsAsync(peer, group);
        }),
        OnGroup("A static Streams member is replaced", async (peer, group, topic, version) =>
        {
            await AskAsync(
                peer,
                version,
                [
                    .. ((StreamsGroupHeartbeatRequest[])
                    [
                        Join(group, "a", Reader(topic)), Join(group, "b", Reader(topic)), Beat(group, "b", 2), Beat(group, "a", -2),
                        Join(group, "b", Reader(topic)).With(static join => join.ProcessId = "process-a"), Beat(group, "a", 2),
                        Beat(group, "b", -1), Beat(group, "b", 2),
                    ]).Select(static request => request.With(static one => one.InstanceId = "one")),
                ]);
            await NoteRecordsAsync(peer, group);
        }),
        OnGroup("Streams heartbeats that are refused", (peer, group, topic, version) => AskAsync(
            peer,
            version,
            Beat(group, "a", 1),
            Beat(group, "a", -1),
            Join(group, "a", Reader("__consumer_offsets")),
            Join(group, "a", Reader("a b")),
            Join(group, "a", Reader(topic, new TopicInfo { Name = "log", Partitions = 1 })),
            Join(group, "a", new Subtopology { SourceTopicRegex = ["a.*"] }),
            Join(group, "a", new Subtopology()),
            Join(group, "a", new Subtopology { RepartitionSourceTopics = [new() { Name = "unwritten" }] }),
            Join(group, "", Reader(topic)),
            Join(group, "a", Reader(topic)).With(static join => join.RebalanceTimeoutMs = -1),
            Join(group, "a", Reader(topic)).With(static join => join.Topology!.Epoch = 1),
            Join(group, "b").With(static join => join.Topology!.Epoch = 1),
            Beat(group, "a", 3),
            Beat(group, "a", 1),
            Beat(group, "a", -2),
            Beat(group, "b", 2),
            Beat(group, "a", 2, [5]),
            Join(group, "b"),
            Join(group, "c"),
            Join(group, "d"))),
        OnGroup("The broker creates the internal topics of a topology", async (peer, group, two, version) =>
        {
            string five = await peer.NewTopicAsync(5), absent = peer.Name("absent");
            await peer.SettleAsync();
            TopicInfo[] named =
            [
                .. Enumerable.Range(0, 7).Select(index => new TopicInfo { Name = peer.Name($"internal{index}"), Partitions = index == 5 ? 3 : 0 }),
            ];
            Subtopology[] parts =
            [
                new()
                {
                    SubtopologyId = "10", SourceTopics = [five],
                    RepartitionSinkTopics = [named[0].Name, named[2].Name, named[3].Name, named[4].Name, named[5].Name],
                },
                new() { SubtopologyId = "2", SourceTopics = [two], RepartitionSourceTopics = [named[0]], RepartitionSinkTopics = [named[1].Name] },
                new() { SubtopologyId = "3", RepartitionSourceTopics = [named[1], named[5]], StateChangelogTopics = [named[6]] },
                new()
                {
                    SubtopologyId = "4", SourceTopics = [two], RepartitionSourceTopics = [named[2]],
                    CopartitionGroups = [new() { SourceTopics = [0], RepartitionSourceTopics = [0] }],
                },
                new() { SubtopologyId = "5", RepartitionSourceTopics = [named[3], named[4]], CopartitionGroups = [new() { RepartitionSourceTopics = [0, 1] }] },
            ];
            await AskAsync(
                peer,
                version,
                Join($"{group}-missing", "a", Reader(absent)),
                Join($"{group}-unequal", "a", new Subtopology { SourceTopics = [two, five], CopartitionGroups = [new() { SourceTopics = [0, 1] }] }),
                Join($"{group}-wrong", "a", Reader(two, new TopicInfo { Name = five })),
                Join(group, "a", parts));
            await Poll.UntilAsync("the group is ready", Bound, async () => (await peer.PrepareAsync(Join(group, "a", parts), version)).Status is []);
            await peer.AskAsync(
                new StreamsGroupDescribeRequest { GroupIds = [group] },
                version,
                reduce: described => described.Groups.ForEach(one => (one.GroupEpoch, one.AssignmentEpoch, one.Members) = (0, 0, [])));
        }),
        OnGroup("Other requests under the id of a Streams group", async (peer, group, topic, version) =>
        {
            await CommitAsync(peer, group, topic, ("", -1, 0));
            await AskAsync(peer, version, Beat(group, "a", 1), Join(group, "a", Reader(topic)));
            await AskOthersAsync(peer, group, topic);
            await AskAsync(peer, version, Beat(group, "a", -1));
            await peer.AskAsync(new OffsetDeleteRequest { GroupId = group, Topics = [new() { Name = topic, Partitions = [new()] }] }, 0);
            await peer.AskAsync(ClassicJoin(group), 9, reduce: static joined => joined.MemberId = "");

            // Kafka responds to the join before its records are committed.
            await AwaitNoStreamsGroupAsync(peer, group);
            await NoteRecordsAsync(peer, group);
        }),
    ];

    private static Scenario OnGroup(string name, Func<Peer, string, string, short, Task> run) => new(name, Api, async (peer, version) =>
    {
        string topic = await peer.NewTopicAsync(2), group = peer.Name("g");
        await AwaitNoStreamsGroupAsync(peer, group);
        await peer.SettleAsync();
        await run(peer, group, topic, version);
    });

    private static Task AwaitNoStreamsGroupAsync(Peer peer, string group) => Poll.UntilAsync($"the coordinator has no Streams group {group}", Bound, async () =>
    {
        await peer.PrepareAsync(new FindCoordinatorRequest { Key = group }, 3);
        return (await peer.PrepareAsync(new StreamsGroupDescribeRequest { GroupIds = [group] }, 0)).Groups[0].ErrorCode == ErrorCode.GroupIdNotFound;
    });

    /// <summary>The words of a status are ours, and our endpoint epoch is a hash instead of a counter.</summary>
    private static async Task AskAsync(Peer peer, short version, params StreamsGroupHeartbeatRequest[] requests)
    {
        foreach (StreamsGroupHeartbeatRequest request in requests)
        {
            request.EndpointInformationEpoch = -1;
            await peer.AskAsync(request, version, reduce: static response =>
            {
                response.EndpointInformationEpoch = 0;
                response.Status?.ForEach(static status => status.StatusDetail = "");
            });
        }
    }

    private static async Task CommitAsync(Peer peer, string group, string topic, params (string Member, int Epoch, int Partition)[] commits)
    {
        foreach (var (member, epoch, partition) in commits)
        {
            await peer.AskAsync(
                new OffsetCommitRequest
                {
                    GroupId = group,
                    MemberId = member,
                    GenerationIdOrMemberEpoch = epoch,
                    Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = partition }] }],
                },
                9);
        }
    }

    private static JoinGroupRequest ClassicJoin(string group) =>
        new() { GroupId = group, SessionTimeoutMs = 30_000, ProtocolType = "consumer", Protocols = [new() { Name = "stream" }] };

    private static async Task AskOthersAsync(Peer peer, string group, string topic)
    {
        await peer.AskAsync(new ListGroupsRequest { TypesFilter = ["Streams"] }, 5, reduce: all => all.Groups.RemoveAll(listed => listed.GroupId != group));
        await peer.AskAsync(new DescribeGroupsRequest { Groups = [group] }, 6);
        await peer.AskAsync(new ConsumerGroupDescribeRequest { GroupIds = [group] }, 1);
        await peer.AskAsync(
            new ConsumerGroupHeartbeatRequest { GroupId = group, MemberId = "c", RebalanceTimeoutMs = 1, SubscribedTopicNames = [topic], TopicPartitions = [] },
            1);
        await peer.AskAsync(ClassicJoin(group), 9);
        await peer.AskAsync(new HeartbeatRequest { GroupId = group, MemberId = "a" }, 4);
        await peer.AskAsync(new LeaveGroupRequest { GroupId = group, Members = [new() { MemberId = "a" }] }, 5);
        await peer.AskAsync(new OffsetFetchRequest { Groups = [new() { GroupId = group, MemberId = "a", MemberEpoch = 1 }] }, 9);
        await peer.AskAsync(new OffsetFetchRequest { Groups = [new() { GroupId = group, MemberId = "a", MemberEpoch = 2, Topics = null }] }, 9);
        await peer.AskAsync(new OffsetDeleteRequest { GroupId = group, Topics = [new() { Name = topic, Partitions = [new()] }] }, 0);
        await peer.AskAsync(new DeleteGroupsRequest { GroupsNames = [group] }, 2);
    }

    /// <summary>Notes the bytes of the Streams records of a group by key, without the hash of the topics' ids and the time.</summary>
    private static async Task NoteRecordsAsync(Peer peer, string group)
    {
        FetchRequest all = new() { ReplicaId = -1, Topics = [new() { Topic = "__consumer_offsets", Partitions = [new() { PartitionMaxBytes = 1 << 20 }] }] };
        var rest = (await peer.PrepareAsync(all, 12)).Responses[0].Partitions[0].Records.Memory;
        string groupId = Convert.ToHexString(Encoding.UTF8.GetBytes(group));
        List<(string Key, string Value)> records = [];
        for (; !rest.IsEmpty; rest = rest[new RecordBatchHeader(rest.Span).SizeInBytes..])
        {
            using var batch = BatchRecords.Open(rest, 1 << 20);
            foreach (var record in batch)
            {
                string key = Convert.ToHexString(record.KeySpan), value = Convert.ToHexString(record.ValueSpan);
                if (record.KeySpan[1] >= StreamsGroupMetadataKey.RecordType && key.Contains(groupId, StringComparison.Ordinal))
                {
                    records.Add((key.Replace(groupId, "(group)", StringComparison.Ordinal), record.KeySpan[1] switch
                    {
                        _ when value.Length == 0 => "tombstone",
                        var type when type == StreamsGroupMetadataKey.RecordType => EpochText(record.ValueSpan.ToArray()),
                        var type when type == StreamsGroupTargetAssignmentMetadataKey.RecordType && value.Length > 16 => $"{value[..^16]}(time)",
                        _ => value,
                    }));
                }
            }
        }

        foreach (var (key, value) in records.OrderBy(static record => record.Key, StringComparer.Ordinal))
        {
            peer.Transcript.Add($"record {key}", value);
        }
    }

    /// <summary>Leaves out our own field for the time at which the group became empty.</summary>
    private static string EpochText(byte[] bytes)
    {
        var epoch = StreamsGroupMetadataValue.Decode(bytes.AsMemory(sizeof(short)), 0);
        if (epoch.UnknownTaggedFields?.RemoveAll(static field => field.Tag == ExtensionTags.EmptySince) > 0)
        {
            using var writer = new MessageWriter();
            epoch.Encode(writer, 0);
            bytes = [.. bytes[..sizeof(short)], .. writer.WrittenSpan];
        }

        string value = Convert.ToHexString(bytes);
        return $"{value[..12]}(hash){value[28..]}";
    }
}
