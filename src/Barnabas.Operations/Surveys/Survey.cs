using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Clusters;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Surveys;

/// <summary>
/// All topics, groups and brokers that one user may see. Each broker is asked for its own part, in batches. A round updates the facts in place, because a new
/// copy would live just long enough to cost the broker a full garbage collection. One round runs at a time; a slow reader may see figures from two rounds.
/// </summary>
internal sealed class Survey
{
    private readonly ConcurrentDictionary<string, TopicFacts> _topics = new();
    private readonly BrokerCalls _calls;
    private readonly SurveyParts _parts;
    private int _round;

    /// <summary>The bounds with their stable offsets. Null without <see cref="SurveyParts.Transactions"/>.</summary>
    private Dictionary<TopicPartition, LogBounds>? _logs;

    public Survey(BrokerCalls calls, SurveyParts parts = SurveyParts.Overview)
    {
        _calls = calls;
        _parts = parts;
        Groups = new GroupSurvey(calls, parts, Find, partition => _logs?[partition.Id] ?? partition.Log);
    }

    /// <summary>When the last round had read the end offsets, as a timestamp of the monotonic clock.</summary>
    public long MeasuredAt { get; private set; }

    public string? ClusterId { get; private set; }

    /// <summary>Meaningful only in ZooKeeper mode: a cluster with a quorum names any broker.</summary>
    public int? Controller { get; private set; }

    public Rights ClusterRights { get; private set; }

    public Dictionary<int, BrokerFacts> Brokers { get; private set; } = [];

    public GroupSurvey Groups { get; }

    public IEnumerable<TopicFacts> Topics => _topics.Select(static pair => pair.Value);

    public IEnumerable<PartitionFacts> Partitions => Topics.SelectMany(static topic => topic.Partitions);

    /// <summary>Messages about the data that could not be collected.</summary>
    public string[] Gaps =>
    [
        .. Brokers.Values.Where(static broker => broker.Fault is not null).Select(static broker => $"Broker {broker.Id} cannot be reached. {broker.Fault}"),
        .. Groups.IsIncomplete ? ["A group coordinator is unavailable, so some groups and their lag are unknown."] : (string[])[],
    ];

    /// <summary>Runs a round. Rates are taken over <paramref name="interval"/>, the time since the previous round began.</summary>
    public async Task UpdateAsync(TimeSpan interval)
    {
        var describing = _calls.MetadataAsync(null);
        var checking = _calls.Rights.OnClusterAsync();
        await Task.WhenAll(describing, checking);
        var brokers = Apply(await describing);
        ClusterRights = await checking;
        bool mayDescribe = ClusterRights.Allow(AclOperation.Describe);
        await AskEachAsync(mayDescribe ? brokers : [], AskSizesAsync);
        var byLeader = Partitions.ToLookup(static partition => partition.Leader);
        await AskEachAsync(brokers, broker => AskBoundsAsync(broker, byLeader[broker.Id]));
        MeasuredAt = _calls.Time.GetTimestamp();
        Brokers = brokers.ToDictionary(static broker => broker.Id);
        ForgetUntold();
        if (_parts.HasFlag(SurveyParts.Transactions))
        {
            _logs = await _calls.LogsAsync([.. Partitions]);
        }

        if (_parts.HasFlag(SurveyParts.Moves))
        {
            BrokerFacts? controller = mayDescribe ? brokers.Find(broker => broker.Id == Controller) : null;
            await MoveSurvey.MarkAsync(_calls, controller, [.. Partitions.Where(static partition => partition.OutOfSync is not [])]);
        }

        await AskEachAsync(brokers, broker => Groups.AskAsync(broker.Id));
        Groups.EndRound(brokers.Exists(static broker => broker.Fault is not null) || Find("__consumer_offsets")?.Partitions.Any(static partition => partition.Leader < 0) == true);
        foreach (var topic in Topics)
        {
            topic.EndRound(interval, Groups.IsIncomplete);
        }
    }

    public TopicFacts? Find(string topic) => _topics.GetValueOrDefault(topic);

    public PartitionFacts? Find(string topic, int partition) => Find(topic)?.Partitions.ElementAtOrDefault(partition);

    private static Task AskEachAsync(List<BrokerFacts> brokers, Func<BrokerFacts, Task> ask) =>
        Task.WhenAll(brokers.Select(async broker => broker.Fault ??= await BrokerCalls.TryAsync(() => ask(broker)) ?? broker.Fault));

    /// <summary>Updates the topics, and returns the brokers to query.</summary>
    private List<BrokerFacts> Apply(MetadataResponse metadata)
    {
        (ClusterId, Controller, _round) = (metadata.ClusterId, metadata.ControllerId < 0 ? null : metadata.ControllerId, _round + 1);
        foreach (var described in metadata.Topics)
        {
            var topic = Find(described.Name!) is { } known && known.Id == described.TopicId ? known : _topics[described.Name!] = new(described);
            topic.Update(described);
            topic.Round = _round;
        }

        foreach (var gone in Topics.Where(topic => topic.Round != _round))
        {
            _topics.TryRemove(gone.Name, out _);
        }

        return metadata.Brokers.ConvertAll(static broker => new BrokerFacts(new BrokerNode(broker.NodeId, broker.Host, broker.Port, broker.Rack)));
    }

    private async Task AskSizesAsync(BrokerFacts broker)
    {
        var answer = await _calls.LogDirsAsync(broker.Id);
        broker.ReportsRemoteSizes = RemoteSizes.IsMarked(answer.UnknownTaggedFields);
        broker.Directories = answer.ErrorCode != ErrorCode.None ? null : [.. answer.Results.Select(static directory => new BrokerFacts.LogDirectory(
            directory.LogDir,
            directory.ErrorCode != ErrorCode.None,
            directory.IsCordoned,
            directory.Topics.Sum(static topic => topic.Partitions.Sum(static replica => replica.PartitionSize)),
            directory.UsableBytes < 0 ? null : directory.UsableBytes))];
        foreach (var topic in answer.Results.SelectMany(static directory => directory.Topics))
        {
            broker.Logs += topic.Partitions.Count;
            foreach (var replica in topic.Partitions)
            {
                if (!replica.IsFutureKey && Find(topic.Name, replica.PartitionIndex) is { } partition && Array.IndexOf(partition.Replicas, broker.Id) is >= 0 and var at)
                {
                    partition.ReplicaBytes[at] = replica.PartitionSize;
                    if (broker.ReportsRemoteSizes && partition.Leader == broker.Id)
                    {
                        partition.RemoteBytes = RemoteSizes.Of(answer, replica);
                    }
                }
            }
        }
    }

    private async Task AskBoundsAsync(BrokerFacts broker, IEnumerable<PartitionFacts> partitions)
    {
        foreach (var led in partitions.Chunk(_calls.BatchSize))
        {
            broker.Fault ??= await _calls.FindBoundsAsync(led);
            if (_parts.HasFlag(SurveyParts.RemoteSizes) && broker is { Fault: null, Directories: not null, ReportsRemoteSizes: false })
            {
                // The size in the store is then known only if the disk has every record.
                await _calls.ListOffsetsAsync(
                    led, BrokerCalls.EarliestLocal, static (one, localStart) => one.RemoteBytes = localStart <= one.Start ? 0 : null);
            }
        }
    }

    /// <summary>Clears the figures that this round did not report, so that stale ones do not look current.</summary>
    private void ForgetUntold()
    {
        foreach (var partition in Partitions)
        {
            bool isUntold = Brokers.GetValueOrDefault(partition.Leader) is not { Fault: null };
            partition.IsUnreachable = isUntold && partition.Leader >= 0;
            if (isUntold)
            {
                partition.Start = partition.End = null;
                partition.RemoteBytes = null;
            }

            for (int at = 0; at < partition.Replicas.Length; at++)
            {
                if (Brokers.GetValueOrDefault(partition.Replicas[at])?.Directories is null)
                {
                    partition.ReplicaBytes[at] = null;
                }
            }
        }
    }
}
