using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Clusters;

/// <summary>Reads and changes the destination through the client. Owned by one command.</summary>
internal sealed class DestinationClient : SourceClient, IMirrorDestination
{
    /// <summary>A commit becomes one batch, which must fit into a megabyte.</summary>
    private const int MaxOffsetsPerCommit = 200;

    private static readonly AlterationOptions Timed = new() { Timeout = CallTimeout };

    /// <summary>Copies have their own connections, so that no other call waits behind megabytes.</summary>
    private readonly ClusterClient _copies;
    private readonly CopyWriter _writer;

    public DestinationClient(AdminOptions options, CancellationToken stop)
        : base("destination", options, stop)
    {
        _copies = new ClusterClient(options with { FetchesRecords = true }, RandomFactory.New());
        _writer = new CopyWriter(_copies);
    }

    public async Task RequireSupportAsync()
    {
        // This call explains a failed login, and gives up if no broker responds.
        await DescribeAsync().ConfigureAwait(false);
        CopySupport support = await ExplainAsync("ask the brokers", "a login", _writer.CheckAsync(Stop)).ConfigureAwait(false);
        if (support.Lacking is [var broker, ..])
        {
            throw new ToolException(
                $"Broker {broker} of {Name} cannot accept mirrored records: every node must run this release of Barnabas or a "
                    + "later one, without ZooKeeper.");
        }
    }

    public async Task<CreatedTopic> CreateTopicAsync(NewTopic topic, bool onlyValidates)
    {
        var created = await Admin.CreateTopicsAsync([topic], new AlterationOptions { ValidateOnly = onlyValidates }, Stop).ConfigureAwait(false);
        return Map(created[topic.Name], static one => one, $"create the topic {topic.Name}", "CREATE on it").Value;
    }

    public async Task ReplaceTopicAsync(NewTopic topic, TopicCondition replaced)
    {
        var created = await Admin.CreateTopicsAsync([topic], Timed with { Condition = replaced }, Stop).ConfigureAwait(false);
        if (created[topic.Name].Error is { } error)
        {
            // A controller that ignores the condition takes the request for the creation of a topic that exists.
            throw error.Code == ErrorCode.TopicAlreadyExists
                ? new ToolException($"The active controller of {Name} cannot replace the topic {topic.Name}. "
                    + "Run this version of Barnabas on the controllers, and repeat the command.")
                : this.Error($"replace the topic {topic.Name}", "CREATE and DELETE on it", error);
        }
    }

    public Task AddPartitionsAsync(string topic, int total) => RequireAsync(
        $"add partitions to the topic {topic}",
        "ALTER on it",
        Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [topic] = new(total) }, Timed, Stop));

    public Task ConfigureTopicAsync(string topic, IReadOnlyDictionary<string, string> settings) =>
        ConfigureAsync($"the topic {topic}", ConfigResource.Topic(topic), settings);

    public Task DeleteTopicAsync(TopicFacts topic) =>
        RequireAsync($"delete the topic {topic.Name}", "DELETE on it", Admin.DeleteTopicsAsync([topic.Id], Timed, Stop));

    public async Task<Outcomes<TopicPartition, long>> DeleteRecordsAsync(IReadOnlyDictionary<TopicPartition, long> before)
    {
        var deleted = await Admin.DeleteRecordsAsync(before, Timed, Stop).ConfigureAwait(false);
        return new(deleted.Select(pair => KeyValuePair.Create(
            pair.Key, Map(pair.Value, static start => start, $"delete old records of the topic {pair.Key.Topic}", "DELETE on it"))));
    }

    public Task<CopyResult[]> AppendAsync(IReadOnlyList<CopyAppend> appends, CancellationToken cancellation) => _writer.AppendAsync(appends, cancellation);

    public async Task ChangeGroupAsync(GroupFacts changes)
    {
        if (changes.Settings.Count > 0)
        {
            await ConfigureAsync($"the group {changes.Id}", ConfigResource.Group(changes.Id), changes.Settings).ConfigureAwait(false);
        }

        foreach (var chunk in changes.Offsets.Chunk(MaxOffsetsPerCommit))
        {
            var call = changes.IsShare
                ? Admin.AlterShareGroupOffsetsAsync(changes.Id, chunk.ToDictionary(static one => one.Key, static one => one.Value.Offset), Timed, Stop)
                : CommitAsync(changes.Id, chunk);
            await RequireAsync($"set the offsets of the group {changes.Id}", "READ on it and its topics", call).ConfigureAwait(false);
        }
    }

    public Task DeleteOffsetsAsync(GroupFacts group, IReadOnlyCollection<TopicPartition> partitions)
    {
        string action = $"delete offsets of the group {group.Id}";
        var topics = partitions.Select(static partition => partition.Topic).Distinct();
        return group.IsShare
            ? RequireAsync(action, "DELETE on it", Admin.DeleteShareGroupOffsetsAsync(group.Id, topics, Timed, Stop))
            : RequireAsync(action, "DELETE on it", Admin.DeleteConsumerGroupOffsetsAsync(group.Id, partitions, Timed, Stop));
    }

    public async Task<Dictionary<TopicPartition, MirrorProgress>> ReadProgressAsync()
    {
        const string Action = $"read the offsets of the group {MirrorProgress.Group}";
        var call = Admin.ListConsumerGroupOffsetsAsync(MirrorProgress.Group, null, new ListGroupOffsetsOptions { Timeout = CallTimeout }, Stop);
        Dictionary<TopicPartition, MirrorProgress> stored = [];
        foreach (var (partition, outcome) in await ExplainAsync(Action, "DESCRIBE on it", call).ConfigureAwait(false))
        {
            if (Map(outcome, static offset => MirrorProgress.Parse(offset?.Metadata), Action, "DESCRIBE on it").Value is { } progress)
            {
                stored[partition] = progress;
            }
        }

        return stored;
    }

    public async Task WriteProgressAsync(IReadOnlyDictionary<TopicPartition, MirrorProgress> progress)
    {
        var offsets = progress.Select(static pair => KeyValuePair.Create(pair.Key, new GroupOffset(pair.Value.End, pair.Value.ToString())));
        foreach (var chunk in offsets.Chunk(MaxOffsetsPerCommit))
        {
            var committed = await CommitAsync(MirrorProgress.Group, chunk).ConfigureAwait(false);
            if (committed.Failures.FirstOrDefault(static one => one.Value.Code != ErrorCode.UnknownTopicOrPartition) is { Value: { } error } failure)
            {
                throw this.Error(
                    $"record the progress of the topic {failure.Key.Topic}", $"READ on it and on the group {MirrorProgress.Group}", error);
            }
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await _copies.DisposeAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Without leader epochs, because those of the source mean nothing here.</summary>
    private Task<Outcomes<TopicPartition, Done>> CommitAsync(string group, IEnumerable<KeyValuePair<TopicPartition, GroupOffset>> offsets) =>
        Admin.AlterConsumerGroupOffsetsAsync(
            group, offsets.ToDictionary(static one => one.Key, static one => new OffsetAndMetadata(one.Value.Offset, one.Value.Metadata)), Timed, Stop);

    private Task ConfigureAsync(string name, ConfigResource resource, IReadOnlyDictionary<string, string> settings)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> changes = new()
        {
            [resource] = [.. settings.Select(static pair => ConfigAlteration.Set(pair.Key, pair.Value))],
        };
        return RequireAsync($"change the settings of {name}", "ALTER_CONFIGS on it", Admin.IncrementalAlterConfigsAsync(changes, Timed, Stop));
    }

    private async Task RequireAsync<TKey, TValue>(string action, string right, Task<Outcomes<TKey, TValue>> call)
        where TKey : notnull
    {
        if ((await call.ConfigureAwait(false)).Failures.FirstOrDefault().Value is { } error)
        {
            throw this.Error(action, right, error);
        }
    }
}
