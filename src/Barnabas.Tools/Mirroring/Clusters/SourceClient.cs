using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Tools.Mirroring.Clusters;

/// <summary>Reads a cluster through the client, until <paramref name="stop"/> is cancelled. Owned by one command.</summary>
internal class SourceClient(string role, AdminOptions options, CancellationToken stop) : IMirrorSource
{
    /// <summary>Short, because a partition without a leader makes a call wait for all of it, and the others wait too.</summary>
    protected static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);

    private const int MaxWaitMs = 500;
    private const int MaxReadsInFlight = 32;
    private const short FirstFetchWithIsolation = 4;
    private const short LastFetchWithNames = 12;

    /// <summary>For each broker, one set for following and one for other reads, so that neither waits for the other.</summary>
    private readonly ConcurrentDictionary<(int Broker, bool Follows), Lazy<BrokerLinks>> _links = [];
    private readonly ConcurrentDictionary<int, BrokerNode> _brokers = [];

    public string Name { get; } = $"the {role} ({options.BootstrapServers})";

    public AdminClient Admin { get; } = new(options);

    protected CancellationToken Stop => stop;

    public async Task<ClusterFacts> DescribeAsync()
    {
        // The admin client's descriptions lack the leader epochs.
        var call = new KeyedCall<int, MetadataResponse>("metadata", new AnyPlacement<int>(Admin.Cluster), static async ask =>
        {
            using var answer = await ask.SendAsync(ApiKey.Metadata, static version => TopicMetadata.RequestFor(null, version)).ConfigureAwait(false);
            ask.ThrowIf(answer.Response.ErrorCode);
            ask.Set(0, answer.Response);
        });
        var runner = new CallRunner(Admin.Cluster, options, RandomFactory.New());
        var described = runner.RunAsync(call, new CallOptions { Timeout = CallTimeout }, stop);
        MetadataResponse response = await ExplainAsync("list the topics", "DESCRIBE on them", described).ConfigureAwait(false);
        response.Brokers.ForEach(broker => _brokers[broker.NodeId] = new BrokerNode(broker.NodeId, broker.Host, broker.Port));
        return new ClusterFacts(response.ClusterId ?? "", response.Topics.Select(FactsOf).ToDictionary(static topic => topic.Name))
        {
            Brokers = response.Brokers.Count,
        };
    }

    public async Task<Outcomes<string, IReadOnlyDictionary<string, string>>> SettingsAsync(IReadOnlyCollection<string> topics, bool onlyOwn = false)
    {
        var described = await Admin.DescribeConfigsAsync(
            topics.Select(ConfigResource.Topic), new DescribeConfigsOptions { Timeout = CallTimeout }, stop).ConfigureAwait(false);
        return new(described.Select(pair => KeyValuePair.Create(pair.Key.Name, Map<ConfigDescription, IReadOnlyDictionary<string, string>>(
            pair.Value,
            description => description.Entries.Values.Where(entry => entry.Value is not null && (!onlyOwn || entry.Source == ConfigSource.DynamicTopic))
                .ToDictionary(static entry => entry.Name, static entry => entry.Value!),
            $"read the settings of the topic {pair.Key.Name}",
            "DESCRIBE_CONFIGS on it"))));
    }

    public async Task<Outcomes<TopicPartition, long>> OffsetsAsync(IReadOnlyCollection<TopicPartition> partitions, LogBound bound)
    {
        OffsetSpec spec = bound == LogBound.Start ? OffsetSpec.Earliest : OffsetSpec.Latest;
        var how = new ListOffsetsOptions
        {
            IsolationLevel = bound == LogBound.StableEnd ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted,
            Timeout = CallTimeout,
        };
        var listed = await Admin.ListOffsetsAsync(partitions.ToDictionary(static partition => partition, _ => spec), how, stop).ConfigureAwait(false);
        return new(listed.Select(pair => KeyValuePair.Create(
            pair.Key, Map(pair.Value, static found => found.Offset, $"find the offsets of the topic {pair.Key.Topic}", "DESCRIBE on it"))));
    }

    /// <summary>Returns the bytes that the leaders have of a topic; null if one does not tell, for example without DESCRIBE on the cluster.</summary>
    public async Task<Func<TopicFacts, long?>> SizesAsync()
    {
        Dictionary<int, Dictionary<TopicPartition, (long Local, long? Remote)>> logs = [];
        foreach (int broker in _brokers.Keys)
        {
            try
            {
                logs[broker] = await new LogSizes(Admin, options.Time, CallTimeout).OfAsync(broker, stop).ConfigureAwait(false);
            }
            catch (Exception e) when (e is KafkaException or OperationCanceledException && !stop.IsCancellationRequested)
            {
                logs[broker] = [];
            }
        }

        return topic => topic.Partitions.Zip(topic.Leaders).Aggregate((long?)0, (sum, led) =>
            logs.GetValueOrDefault(led.Second.Broker)?.TryGetValue(led.First, out var log) == true ? sum + log.Local + (log.Remote ?? 0) : null);
    }

    public async Task<long> ConnectAsync(int broker)
    {
        BrokerLinks links = LinksOf(broker, follows: true);
        await ExplainAsync($"reach broker {broker}", "a login", links.Get(NodeOf(broker)).VersionsAsync(stop).AsTask()).ConfigureAwait(false);
        return links.Opened;
    }

    public async Task<FetchReply> FetchAsync(FetchCall call, CancellationToken cancellation)
    {
        BrokerLinks links = LinksOf(call.Broker, call.Follows);
        BrokerLink link = links.Get(NodeOf(call.Broker));
        short maxVersion = call.Partitions.Any(static from => from.TopicId == Guid.Empty) ? LastFetchWithNames : short.MaxValue;
        var asked = link.AskAsync<FetchResponse>(ApiKey.Fetch, version => RequestOf(call, version), cancellation, maxVersion);
        var answer = await ExplainAsync($"fetch from broker {call.Broker}", "READ on the topics", asked).ConfigureAwait(false);
        if (answer.Response.ErrorCode is not ErrorCode.None and var error)
        {
            answer.Dispose();
            throw this.Error($"fetch from broker {call.Broker}", "READ on the topics", error);
        }

        var names = call.Partitions.DistinctBy(static from => from.TopicId).ToDictionary(static from => from.TopicId, static from => from.Partition.Topic);
        Dictionary<TopicPartition, FetchResponse.PartitionData> partitions = [];
        foreach (var topic in answer.Response.Responses)
        {
            string name = answer.Version > LastFetchWithNames ? names.GetValueOrDefault(topic.TopicId, "") : topic.Topic;
            topic.Partitions.ForEach(data => partitions[new TopicPartition(name, data.PartitionIndex)] = data);
        }

        return new FetchReply(partitions, links.Opened, answer);
    }

    public Task<IReadOnlyList<GroupFacts>> GroupsAsync(Predicate<string> isWanted) =>
        ExplainAsync("list the groups", "DESCRIBE on them", new GroupReader(this, Admin, CallTimeout, stop).ReadAsync(isWanted));

    public virtual async ValueTask DisposeAsync()
    {
        foreach (var links in _links.Values)
        {
            await links.Value.DisposeAsync().ConfigureAwait(false);
        }

        await Admin.DisposeAsync().ConfigureAwait(false);
    }

    protected async Task<T> ExplainAsync<T>(string action, string right, Task<T> call)
    {
        try
        {
            return await call.ConfigureAwait(false);
        }
        catch (KafkaException e)
        {
            throw this.Error(action, right, e);
        }
    }

    protected Outcome<TTo> Map<TFrom, TTo>(Outcome<TFrom> outcome, Func<TFrom, TTo> map, string action, string right) =>
        outcome.IsSuccess ? new Outcome<TTo>(map(outcome.Value)) : new Outcome<TTo>(this.Error(action, right, outcome.Error));

    private static TopicFacts FactsOf(MetadataResponse.MetadataResponseTopic topic) => new(
        topic.Name ?? "",
        topic.TopicId,
        [.. topic.Partitions.OrderBy(static partition => partition.PartitionIndex).Select(static one => new Leader(one.LeaderId, one.LeaderEpoch))])
    {
        Replicas = [.. topic.Partitions.OrderBy(static partition => partition.PartitionIndex).Select(static one => one.ReplicaNodes.ToArray())],
    };

    private static FetchRequest RequestOf(FetchCall call, short version)
    {
        if (version < FirstFetchWithIsolation)
        {
            throw new KafkaException(ErrorCode.UnsupportedVersion, "it is older than Kafka 0.11");
        }

        var request = new FetchRequest
        {
            MaxWaitMs = call.Follows ? MaxWaitMs : 0,
            MinBytes = 1,
            MaxBytes = call.MaxBytes,
            IsolationLevel = (sbyte)(call.IsUncommitted ? IsolationLevel.ReadUncommitted : IsolationLevel.ReadCommitted),
            UnknownTaggedFields = version >= ArrivalField.FirstFetchVersion ? ArrivalField.Request() : null,
        };

        // The broker fills the response in the order of the request, so grouping by topic would let one partition starve others.
        foreach (FetchFrom from in call.Partitions)
        {
            if (request.Topics is not [.., var last] || last.Topic != from.Partition.Topic)
            {
                request.Topics.Add(new FetchRequest.FetchTopic { Topic = from.Partition.Topic, TopicId = from.TopicId });
            }

            request.Topics[^1].Partitions.Add(new FetchRequest.FetchPartition
            {
                Partition = from.Partition.Partition,
                CurrentLeaderEpoch = from.LeaderEpoch,
                FetchOffset = from.Offset,
                PartitionMaxBytes = call.MaxBytes,
            });
        }

        return request;
    }

    private BrokerNode NodeOf(int broker) =>
        _brokers.GetValueOrDefault(broker) ?? throw this.Error("reach a partition", "", ErrorCode.LeaderNotAvailable, "it has no leader");

    private BrokerLinks LinksOf(int broker, bool follows) => _links.GetOrAdd(
        (broker, follows),
        _ => new Lazy<BrokerLinks>(() => new BrokerLinks(
            options with { FetchesRecords = follows }, MaxReadsInFlight, RandomFactory.New(), options.Logging.CreateLogger<ClusterClient>()))).Value;
}
