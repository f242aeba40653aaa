using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Surveys;

/// <summary>
/// All topics, groups and brokers that one user may see. Each broker is asked for its own part, in batches, never topic by topic or group by group. Read-only
/// once taken.
/// </summary>
internal sealed class Survey
{
    /// <summary>The last version of OffsetFetch that calls topics by name.</summary>
    private const short OffsetFetchVersion = 9;

    private readonly Lock _merging = new();

    private Survey(MetadataResponse metadata)
    {
        ClusterId = metadata.ClusterId;
        Brokers = metadata.Brokers.ToDictionary(static broker => broker.NodeId, static broker => new BrokerFacts(broker.NodeId, $"{broker.Host}:{broker.Port}", broker.Rack));
        Topics = metadata.Topics.ToDictionary(static topic => topic.Name!, static topic => new TopicFacts(topic));
        LacksGroups = Topics.GetValueOrDefault("__consumer_offsets")?.Partitions.Any(static partition => partition.Leader < 0) == true;
    }

    public string? ClusterId { get; }

    public Dictionary<int, BrokerFacts> Brokers { get; }

    public Dictionary<string, TopicFacts> Topics { get; }

    public Dictionary<string, GroupFacts> Groups { get; } = [];

    /// <summary>Whether a coordinator is down or loading, so that there may be more groups and more lag.</summary>
    public bool LacksGroups { get; private set; }

    public IEnumerable<PartitionFacts> Partitions => Topics.Values.SelectMany(static topic => topic.Partitions);

    /// <summary>What could not be found out, in words.</summary>
    public string[] Gaps =>
    [
        .. Brokers.Values.Where(static broker => broker.Fault is not null).Select(static broker => $"Broker {broker.Id} cannot be reached. {broker.Fault}"),
        .. LacksGroups ? ["A group coordinator is unavailable, so some groups and their lag are unknown."] : (string[])[],
    ];

    public static async Task<Survey> TakeAsync(BrokerCalls calls)
    {
        var survey = new Survey(await calls.MetadataAsync(null));
        await Task.WhenAll(calls.FindBoundsAsync(survey.Partitions), survey.AskEachAsync(broker => survey.AskSizesAsync(calls, broker)));
        await survey.AskEachAsync(broker => survey.AskGroupsAsync(calls, broker.Id));
        survey.LacksGroups |= survey.Brokers.Values.Any(static broker => broker.Fault is not null);
        return survey;
    }

    public PartitionFacts? Find(string topic, int partition) => Topics.GetValueOrDefault(topic)?.Partitions.ElementAtOrDefault(partition);

    private Task AskEachAsync(Func<BrokerFacts, Task> ask) => Task.WhenAll(Brokers.Values.Select(async broker => broker.Fault ??= await BrokerCalls.TryAsync(() => ask(broker))));

    private async Task AskSizesAsync(BrokerCalls calls, BrokerFacts broker)
    {
        var answer = await calls.SendAsync(broker.Id, new DescribeLogDirsRequest { Topics = null });
        broker.Directories = answer.ErrorCode != ErrorCode.None ? null : [.. answer.Results.Select(static directory => new BrokerFacts.LogDirectory(
            directory.LogDir,
            directory.ErrorCode != ErrorCode.None,
            directory.IsCordoned,
            directory.Topics.Sum(static topic => topic.Partitions.Sum(static replica => replica.PartitionSize)),
            directory.UsableBytes < 0 ? null : directory.UsableBytes))];
        foreach (var topic in answer.Results.SelectMany(static directory => directory.Topics))
        {
            foreach (var replica in topic.Partitions)
            {
                if (!replica.IsFutureKey && Find(topic.Name, replica.PartitionIndex) is { } partition && Array.IndexOf(partition.Replicas, broker.Id) is >= 0 and var at)
                {
                    partition.ReplicaBytes[at] = replica.PartitionSize;
                }
            }
        }
    }

    private async Task AskGroupsAsync(BrokerCalls calls, int broker)
    {
        var listed = await calls.SendAsync(broker, new ListGroupsRequest());
        lock (_merging)
        {
            LacksGroups |= listed.ErrorCode != ErrorCode.None;
            Groups.EnsureCapacity(Groups.Count + listed.Groups.Count);
            listed.Groups.ForEach(group => Groups.TryAdd(group.GroupId, new(group.GroupId, string.Intern(group.GroupState), string.Intern(group.GroupType))));
        }

        foreach (var chunk in listed.Groups.Select(static group => new OffsetFetchRequest.OffsetFetchRequestGroup { GroupId = group.GroupId, Topics = null }).Chunk(BrokerCalls.ItemsPerRequest))
        {
            var answer = await calls.SendAsync(broker, new OffsetFetchRequest { Groups = [.. chunk] }, OffsetFetchVersion);
            lock (_merging)
            {
                answer.Groups.ForEach(AddOffsets);
            }
        }
    }

    private void AddOffsets(OffsetFetchResponse.OffsetFetchResponseGroup offsets)
    {
        var group = Groups[offsets.GroupId];
        LacksGroups |= ErrorTable.Get(offsets.ErrorCode).IsRetriable;
        // While a group moves, two coordinators may report it.
        if (offsets.ErrorCode != ErrorCode.None || group.Topics is not null)
        {
            return;
        }

        (group.Topics, group.Lag) = (offsets.Topics.Count, 0);
        foreach (var topic in offsets.Topics)
        {
            long? lag = 0;
            foreach (var commit in topic.Partitions)
            {
                lag += commit.ErrorCode != ErrorCode.None ? null : commit.CommittedOffset < 0 ? 0 : Find(topic.Name, commit.PartitionIndex)?.LagOf(commit.CommittedOffset);
            }

            group.Lag += lag;
            Topics.GetValueOrDefault(topic.Name)?.Readers.Add((group, lag));
        }
    }
}
