using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Groups.Streams.Tasks;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using static Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace Barnabas.Coordination.Tests.Groups.Streams;

/// <summary>A Streams group on a bench. By default it counts words: subtopology 0 repartitions <c>in</c>, and subtopology 1 has a store.</summary>
internal sealed class StreamsBench
{
    public const string Id = "app";

    public StreamsBench(int partitions = 2) =>
        Bench.ChangeTopics(topics => topics.With("in", partitions).With("app-repartition", partitions).With("app-changelog", partitions));

    public GroupBench Bench { get; } = new();

    public StreamsGroup Group => Assert.IsType<StreamsGroup>(Bench.Shard.Groups.Find(Id));

    public StreamsGroupSettings Settings
    {
        get => Bench.Configuration.StreamsDefault;
        set => Bench.Configuration.StreamsDefault = value;
    }

    public List<SimulatedThread> Threads { get; } = [];

    public static TopologyData WordCount() => new()
    {
        Subtopologies =
        [
            new() { SubtopologyId = "0", SourceTopics = ["in"], RepartitionSinkTopics = ["app-repartition"] },
            new()
            {
                SubtopologyId = "1", RepartitionSourceTopics = [new() { Name = "app-repartition" }], StateChangelogTopics = [new() { Name = "app-changelog" }],
            },
        ],
    };

    public static string Text(TaskSet tasks) =>
        string.Join(' ', tasks.All.Select(static task => $"{task.Task}{(task.Role == TaskRole.Active ? "" : "s")}").Order(StringComparer.Ordinal));

    /// <summary>Everything that is recorded about the group.</summary>
    public static string Text(GroupShard shard) => shard.Groups.Find(Id) is StreamsGroup group
        ? string.Join('\n', group.Members.Values
            .OrderBy(static member => member.Id, StringComparer.Ordinal)
            .SelectMany(member => new[]
            {
                StreamsRecords.Member(Id, member), StreamsRecords.CurrentAssignment(Id, member),
                StreamsRecords.Target(Id, member.Id, group.TargetOf(member.Id)),
            })
            .Append(StreamsRecords.Topology(Id, group.Topology))
            .Select(RecordAssert.Describe)
            .Append($"{group.State} {RecordAssert.Describe(group.Metadata)} {group.AssignmentEpoch} {group.EndpointFingerprint}"))
        : $"{shard.Groups.Find(Id)?.Type}";

    public StreamsHeartbeatResult Send(StreamsGroupHeartbeatRequest request, short version = 1)
    {
        if (StreamsHeartbeatRules.Check(request) is { } refusal)
        {
            return new(StreamsHeartbeatResult.ResponseTo(refusal), []);
        }

        var answer = Bench.Send<StreamsHeartbeatResult>(
            (shard, decision, reply) => shard.Streams.Heartbeat(decision, new(version, "client", "/host"), request, reply)).Answer;
        Assert.True(answer.IsCompletedSuccessfully);
        return answer.Result.Response ?? new(new() { ErrorCode = answer.Result.Error }, []);
    }

    public SimulatedThread Join(string id, string? process = null, string? instance = null, Action<StreamsGroupHeartbeatRequest>? change = null)
    {
        SimulatedThread thread = new(this, id, process ?? id, instance);
        Threads.Add(thread);
        Assert.Equal(ErrorCode.None, thread.Beat(change).ErrorCode);
        return thread;
    }

    public StreamsGroupHeartbeatResponse TryJoin(Action<StreamsGroupHeartbeatRequest> change) => new SimulatedThread(this, "new", "new", null).Beat(change);

    /// <summary>Lets all threads follow their assignments until the group is stable.</summary>
    public void Settle()
    {
        for (int round = 0; round < 5; round++)
        {
            foreach (SimulatedThread thread in Threads)
            {
                thread.Follow();
                thread.Beat();
            }
        }

        Threads.ForEach(static thread => thread.Follow());
        Assert.Equal(StreamsGroupState.Stable, Group.State);
    }

    /// <summary>The types of the new records, with a minus for tombstones.</summary>
    public string Written() => string.Join(' ', Bench.TakeRecords().Select(static record => record.IsTombstone ? -record.Type : record.Type));
}
