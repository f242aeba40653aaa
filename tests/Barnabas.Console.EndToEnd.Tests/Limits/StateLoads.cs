using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.HonestClients;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.LimitedNode;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>The loads of <see cref="HonestLoadTests"/> that make a node keep state.</summary>
internal static class StateLoads
{
    private const int Partitions = 100;
    private const int Connections = 100;

    private static IEnumerable<int> All => Enumerable.Range(0, Partitions);

    /// <summary>Fills every slot of the cache.</summary>
    public static async Task OpenFetchSessionsAsync(HonestClients clients)
    {
        await clients.CreateAsync("sessions", Partitions);
        KafkaConnection connection = await clients.ConnectAsync();
        FetchRequest open = Fetch("sessions", All, 1);
        open.SessionEpoch = 0;
        List<int> sessions = [];
        while (sessions.Count < 1000)
        {
            sessions.Add((await CallAsync(connection, open, 12)).SessionId);
        }

        Assert.DoesNotContain(0, sessions);
        foreach (int id in sessions)
        {
            Assert.Equal(id, (await CallAsync(connection, new FetchRequest { SessionId = id, SessionEpoch = 1 }, 12)).SessionId);
        }
    }

    /// <summary>The most sessions that the defaults allow, in groups of the largest size.</summary>
    public static async Task OpenShareSessionsAsync(HonestClients clients)
    {
        Guid topic = await clients.CreateAsync("queue", Partitions);
        await clients.FindCoordinatorAsync();
        KafkaConnection[] members = await clients.ConnectAsync(2000);
        await Parallel.ForAsync(0, members.Length, new ParallelOptions { MaxDegreeOfParallelism = 20 }, async (i, _) =>
        {
            var join = new ShareGroupHeartbeatRequest { GroupId = $"workers-{i % 10}", MemberId = $"member-{i}", SubscribedTopicNames = ["queue"] };
            await RetryAsync(members[i], join, 1, static response => response.ErrorCode);
            var partitions = All.Select(static index => new ShareFetchRequest.FetchPartition { PartitionIndex = index });
            var open = new ShareFetchRequest
            {
                GroupId = join.GroupId,
                MemberId = join.MemberId,
                MaxRecords = 1,
                BatchSize = 1,
                Topics = [new() { TopicId = topic, Partitions = [.. partitions] }],
            };
            Assert.Equal(ErrorCode.None, (await CallAsync(members[i], open, 1)).ErrorCode);
        });
    }

    public static async Task JoinGroupsAsync(HonestClients clients)
    {
        const int OfEachProtocol = 2000;
        await clients.CreateAsync("orders", Partitions);
        KafkaConnection admin = await clients.FindCoordinatorAsync();
        await clients.RunAsync(OfEachProtocol, Connections, static (connection, i) => JoinAsync(connection, $"consumer-{i}", "member"));
        await clients.RunAsync(OfEachProtocol, Connections, static (connection, i) => JoinClassicAsync(connection, $"classic-{i}"));
        await clients.RunAsync(1000, Connections, static (connection, i) => JoinAsync(connection, "large", $"member-{i}"));

        Assert.Equal((2 * OfEachProtocol) + 1, (await CallAsync(admin, new ListGroupsRequest(), 5)).Groups.Count);
        var describe = new DescribeGroupsRequest { Groups = [.. Enumerable.Range(0, OfEachProtocol).Select(static i => $"classic-{i}")] };
        Assert.Equal(OfEachProtocol, (await CallAsync(admin, describe, 5)).Groups.Sum(static group => group.Members.Count));
    }

    /// <summary>The most subtopologies, topics and input partitions. All read the same topics, so that one node has room.</summary>
    public static async Task JoinWithLargestTopologyAsync(HonestClients clients)
    {
        const int Subtopologies = 10_000;
        List<string> topics = [.. Enumerable.Range(0, 10).Select(static i => $"{i}")];
        for (int i = 0; i < topics.Count; i++)
        {
            await clients.CreateAsync(topics[i], 2 + (i % 2));
        }

        KafkaConnection member = await clients.FindCoordinatorAsync();
        var parts = Enumerable.Range(0, Subtopologies).Select(
            i => new StreamsGroupHeartbeatRequest.Subtopology { SubtopologyId = $"{i}", SourceTopics = topics });
        var heartbeat = new StreamsGroupHeartbeatRequest
        {
            GroupId = "streams",
            MemberId = "member",
            ProcessId = "process",
            RebalanceTimeoutMs = 600_000,
            Topology = new() { Subtopologies = [.. parts] },
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
        };
        await Poll.UntilAsync("all tasks are assigned", Bound, HasAllTasksAsync, 500);

        async Task<bool> HasAllTasksAsync()
        {
            var answer = await RetryAsync(member, heartbeat, 0, static response => response.ErrorCode);
            heartbeat = new StreamsGroupHeartbeatRequest { GroupId = "streams", MemberId = "member", MemberEpoch = answer.MemberEpoch };
            return answer.ActiveTasks?.Sum(static tasks => tasks.Partitions.Count) == 3 * Subtopologies;
        }
    }

    /// <summary>A monitor of the lag then asks for all of them at once.</summary>
    public static async Task CommitOffsetsAsync(HonestClients clients)
    {
        const int Groups = 5000;
        await clients.CreateAsync("orders", Partitions);
        KafkaConnection admin = await clients.FindCoordinatorAsync();
        await clients.RunAsync(Groups, Connections, static (connection, i) => CommitAsync(connection, i, Partitions));

        var groups = Enumerable.Range(0, Groups).Select(static i => new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = $"group-{i}", Topics = null });
        var fetched = await CallAsync(admin, new OffsetFetchRequest { Groups = [.. groups] }, 8);
        var partitions = fetched.Groups.SelectMany(static group => group.Topics).SelectMany(static topic => topic.Partitions);
        Assert.Equal(Groups * Partitions, partitions.Sum(static partition => partition.CommittedOffset));
    }

    /// <summary>Some stream processors take a new id, named after the job's operators, for each checkpoint.</summary>
    public static async Task OpenTransactionsAsync(HonestClients clients)
    {
        const int Ids = 40_000, Open = 2000;
        await clients.CreateAsync("orders", 1);
        KafkaConnection admin = await clients.FindCoordinatorAsync(ofTransactions: true);
        await clients.RunAsync(Ids, Connections, static async (connection, i) =>
        {
            var start = new InitProducerIdRequest { TransactionalId = $"{i}".PadLeft(200, 'x'), TransactionTimeoutMs = 900_000 };
            var producer = await RetryAsync(connection, start, 4, static response => response.ErrorCode);
            if (i < Open)
            {
                RecordBatchOptions options = FirstOf(producer.ProducerId) with { ProducerEpoch = producer.ProducerEpoch, IsTransactional = true };
                ProduceRequest first = Produce("orders", [0], options, new byte[1]);
                first.TransactionalId = start.TransactionalId;
                await RetryAsync(connection, first, 12, static response => response.Responses[0].PartitionResponses[0].ErrorCode);
            }
        });

        var listed = (await CallAsync(admin, new ListTransactionsRequest(), 0)).TransactionStates;
        Assert.Equal((Ids, Open), (listed.Count, listed.Count(static one => one.TransactionState == "Ongoing")));
    }

    public static async Task RunJobsAsync(HonestClients clients)
    {
        await clients.CreateAsync("jobs", Partitions);
        await clients.RunAsync(4000, 1, static async (connection, id) =>
            RequireSuccess(await CallAsync(connection, Produce("jobs", All, FirstOf(id), new byte[1]), 9)));
    }

    public static Task KeepOffsetsAsync(HonestClients clients) => KeepAsync(clients, groups: 24_000, Partitions);

    public static Task KeepGroupsAsync(HonestClients clients) => KeepAsync(clients, groups: 200_000, partitions: 1);

    public static async Task KeepIdsAsync(HonestClients clients)
    {
        const int Ids = 700_000;
        await clients.FindCoordinatorAsync(ofTransactions: true);
        await clients.RunAsync(Ids, Connections, StartAsync);
        await clients.RestartNodeAsync();
        await clients.RunAsync(Connections, Connections, static async (connection, i) =>
        {
            Assert.NotEqual(0, (await StartAsync(connection, Ids / Connections * i)).ProducerEpoch);
            await StartAsync(connection, Ids + i);
        });

        static Task<InitProducerIdResponse> StartAsync(KafkaConnection connection, int id) =>
            RetryAsync(connection, StartOf(id), 4, static response => response.ErrorCode);
    }

    public static InitProducerIdRequest StartOf(int id) => new() { TransactionalId = $"{id:D36}", TransactionTimeoutMs = 60_000 };

    public static OffsetCommitRequest CommitOf(int group, int partitions)
    {
        var offsets = All.Take(partitions).Select(
            static index => new OffsetCommitRequest.OffsetCommitRequestPartition { PartitionIndex = index, CommittedOffset = 1 });
        return new OffsetCommitRequest { GroupId = $"group-{group}", Topics = [new() { Name = "orders", Partitions = [.. offsets] }] };
    }

    public static ConsumerGroupHeartbeatRequest JoinOf(string group, string member) => new()
    {
        GroupId = group,
        MemberId = member,
        RebalanceTimeoutMs = 600_000,
        SubscribedTopicNames = ["orders"],
        TopicPartitions = [],
    };

    /// <summary>After a restart, the node has these groups, and takes new ones.</summary>
    private static async Task KeepAsync(HonestClients clients, int groups, int partitions)
    {
        await clients.CreateAsync("orders", partitions);
        await clients.FindCoordinatorAsync();
        await clients.RunAsync(groups, Connections, (connection, i) => CommitAsync(connection, i, partitions));
        await clients.RestartNodeAsync();
        await clients.RunAsync(Connections, Connections, async (connection, i) =>
        {
            var fetch = new OffsetFetchRequest { GroupId = $"group-{groups / Connections * i}", Topics = null };
            var fetched = await RetryAsync(connection, fetch, 7, static response => response.ErrorCode);
            Assert.Equal(partitions, fetched.Topics[0].Partitions.Sum(static partition => partition.CommittedOffset));
            await CommitAsync(connection, groups + i, partitions);
        });
    }

    private static async Task CommitAsync(KafkaConnection connection, int group, int partitions) =>
        await RetryAsync(connection, CommitOf(group, partitions), 9, static response => response.Topics[0].Partitions[0].ErrorCode);

    private static RecordBatchOptions FirstOf(long producerId) => new() { ProducerId = producerId, ProducerEpoch = 0, BaseSequence = 0 };

    private static async Task JoinAsync(KafkaConnection connection, string group, string member) =>
        await RetryAsync(connection, JoinOf(group, member), 1, static response => response.ErrorCode);

    private static async Task JoinClassicAsync(KafkaConnection connection, string group)
    {
        var join = new JoinGroupRequest
        {
            GroupId = group,
            SessionTimeoutMs = 600_000,
            RebalanceTimeoutMs = 600_000,
            ProtocolType = "connect",
            Protocols = [new() { Name = "default", Metadata = new byte[4000] }],
        };
        var joined = await RetryAsync(connection, join, 3, static response => response.ErrorCode);
        var sync = new SyncGroupRequest
        {
            GroupId = group,
            GenerationId = joined.GenerationId,
            MemberId = joined.MemberId,
            Assignments = [new() { MemberId = joined.MemberId, Assignment = new byte[1000] }],
        };
        await RetryAsync(connection, sync, 3, static response => response.ErrorCode);
    }
}
