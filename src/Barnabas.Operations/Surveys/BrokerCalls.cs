using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Operations.Surveys;

/// <summary>
/// Sends a user's requests to single brokers. Unlike the admin client it never retries, so that a page can show the rest of the cluster while a broker is down.
/// Requests that <paramref name="own"/> can handle need no connection. Thread-safe.
/// </summary>
internal sealed class BrokerCalls(int nodeId, AdminOptions options, IOwnBroker? own = null) : IAsyncDisposable
{
    /// <summary>The timestamps that make ListOffsets return the start and the end of a log.</summary>
    public const long Latest = -1, Earliest = -2;

    /// <summary>The same for the first offset on the leader's disk, and the last one in the object store.</summary>
    public const long EarliestLocal = -4, LatestTiered = -5;

    /// <summary>Keeps each request short for the broker, and its buffers small.</summary>
    public const int ItemsPerRequest = 250;

    /// <summary>How long a broker may take before its part counts as unknown.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(8);

    private const short FirstVersionWithEarliestLocal = 8, FirstVersionWithLatestTiered = 9;

    private readonly ClusterClient _cluster = new(options, RandomFactory.New());

    /// <summary>Its connections have threads of their own, so records are not received on the threads that serve this node's producers.</summary>
    private readonly ClusterClient _fetching = new(options with { FetchesRecords = true }, RandomFactory.New());

    private readonly Lazy<AdminClient> _forController = new(() => new(options));

    /// <summary>
    /// For the requests with which pages poll the controller. A broker holds them while there is none, and with them all later requests on their connection.
    /// </summary>
    public AdminClient ForController => _forController.Value;

    /// <summary>The partitions or groups in one request of a survey. Larger batches save round trips.</summary>
    public int BatchSize { get; init; } = ItemsPerRequest;

    public TimeProvider Time => options.Time;

    public RefusalCache Refusals { get; } = new(options.Time);

    public RightsLookup Rights => new(this, lacksAuthorizer: own?.Answers(ApiKey.Metadata) == true);

    public Task ConnectAsync() => WithTimeoutAsync(cancellation => _cluster.RequireBrokersAsync(cancellation).AsTask());

    /// <summary>The caller disposes the response.</summary>
    public Task<BrokerAnswer<T>> AskAsync<T>(int broker, IRequest<T> request, short highestVersion)
        where T : class, IResponse, IMessageType<T>, new() => ReachAsync(_cluster, broker, cancellation => _cluster.AskAsync(broker, request.ApiKey, _ => request, cancellation, highestVersion));

    /// <summary>Blocks, and is woken without the thread pool. The caller disposes the response.</summary>
    public BrokerAnswer<FetchResponse> Fetch(int broker, FetchRequest request, short highestVersion) =>
        ReachAsync(_fetching, broker, cancellation => _fetching.AskDirectlyAsync(broker, ApiKey.Fetch, _ => request, highestVersion, cancellation)).GetAwaiter().GetResult();

    /// <summary>For responses without byte or record fields.</summary>
    public async Task<T> SendAsync<T>(int broker, IRequest<T> request, short highestVersion = short.MaxValue)
        where T : class, IResponse, IMessageType<T>, new()
    {
        if (broker == nodeId && own?.Answers(request.ApiKey) == true)
        {
            return (T)await WithTimeoutAsync(cancellation => own.AskAsync(request, highestVersion, cancellation));
        }

        using var answer = await AskAsync(broker, request, highestVersion);
        return answer.Response;
    }

    /// <summary>This node if it is a broker, since it is known to be running, or else any broker.</summary>
    public async Task<int> NearestAsync()
    {
        await ConnectAsync();
        return _cluster.View.Brokers.ContainsKey(nodeId) ? nodeId : _cluster.LeastLoaded();
    }

    public Task<bool> OffersAsync(ApiKey api) => WithTimeoutAsync(async cancellation => (await _cluster.VersionsAsync(await NearestAsync(), cancellation)).Find(api) is not null);

    public Task<short> VersionAsync(int broker, ApiKey api) =>
        ReachAsync(_cluster, broker, async cancellation => (await _cluster.VersionsAsync(broker, cancellation)).Choose(api));

    /// <summary>Asks one broker, which asks the others. Returns null if it runs Apache Kafka.</summary>
    public async Task<HistoryReport?> HistoryAsync(HistoryQuery query)
    {
        using var answer = await AskAsync(await NearestAsync(), query.ToRequest(), short.MaxValue);
        return HistoryReport.Of(answer.Response);
    }

    /// <summary>The sizes of all logs of a broker, with their <see cref="RemoteSizes"/>.</summary>
    public async Task<DescribeLogDirsResponse> LogDirsAsync(int broker)
    {
        bool isOwn = broker == nodeId && own?.Answers(ApiKey.DescribeLogDirs) == true;
        return await SendAsync(broker, RemoteSizes.RequestFor(isOwn ? short.MaxValue : await VersionAsync(broker, ApiKey.DescribeLogDirs)));
    }

    /// <summary>Describes these topics, or, if null, all topics that the user may see.</summary>
    public async Task<MetadataResponse> MetadataAsync(string[]? topics) =>
        await SendAsync(own?.Answers(ApiKey.Metadata) == true ? nodeId : await NearestAsync(), TopicMetadata.RequestFor(topics, short.MaxValue));

    /// <summary>The partitions of a topic with their leaders, but without offsets.</summary>
    public async Task<PartitionFacts[]> PartitionsAsync(string topic) => (await TopicAsync(topic)).Partitions;

    public async Task<TopicFacts> TopicAsync(string topic)
    {
        var described = (await MetadataAsync([topic])).Topics[0];
        Failure.ThrowIf(described.ErrorCode, described.ErrorCode == ErrorCode.UnknownTopicOrPartition ? $"There is no topic {topic}." : null);
        return new TopicFacts(described);
    }

    /// <summary>
    /// Asks the leaders for the first offset at or after a time. It is -1 if there is none, and null if the leader does not respond with one.
    /// </summary>
    /// <returns>For each leader, the reason why the request failed, or null.</returns>
    public Task<string?[]> ListOffsetsAsync(
        IEnumerable<PartitionFacts> partitions, long time, Action<PartitionFacts, long?> found, bool isCommitted = false) =>
        Task.WhenAll(partitions.GroupBy(static partition => partition.Leader).Select(async led =>
        {
            string? error = null;
            Dictionary<string, List<ListOffsetsResponse.ListOffsetsPartitionResponse>> answers = [];
            foreach (var chunk in led.Chunk(BatchSize))
            {
                answers.Clear();
                error ??= await TryAsync(async () =>
                {
                    var response = await SendAsync(led.Key, RequestFor(chunk, await SupportedAsync(led.Key, time), isCommitted));
                    response.Topics.ForEach(topic => answers[topic.Name] = topic.Partitions);
                });
                foreach (var partition in chunk)
                {
                    found(partition, OffsetIn(answers.GetValueOrDefault(partition.Topic), partition.Index));
                }
            }

            return error;
        }));

    /// <summary>Fills in the start and end offsets of the partitions. Returns the reason why a request to a leader failed, or null.</summary>
    public async Task<string?> FindBoundsAsync(IEnumerable<PartitionFacts> partitions) => (await Task.WhenAll(
        ListOffsetsAsync(partitions, Earliest, static (partition, offset) => partition.Start = offset),
        ListOffsetsAsync(partitions, Latest, static (partition, offset) => partition.End = offset))).SelectMany(static errors => errors).OfType<string>().FirstOrDefault();

    /// <summary>Adds the last stable offset to the bounds that the partitions already have.</summary>
    public async Task<Dictionary<TopicPartition, LogBounds>> LogsAsync(PartitionFacts[] partitions)
    {
        // A copy, because a survey may move the ends while the request is under way.
        ConcurrentDictionary<TopicPartition, LogBounds> logs = new(partitions.ToDictionary(static one => one.Id, static one => one.Log));
        var reached = partitions.Where(static partition => partition.End is not null);
        await ListOffsetsAsync(reached, Latest, (one, offset) => logs[one.Id] = logs[one.Id] with { Stable = offset }, isCommitted: true);
        return logs.ToDictionary();
    }

    /// <summary>Loads an optional part of a page. Returns the reason why it failed, or null.</summary>
    public static async Task<string?> TryAsync(Func<Task> part)
    {
        try
        {
            await part();
            return null;
        }
        catch (KafkaException e)
        {
            return e.Message;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _fetching.DisposeAsync();
        await _cluster.DisposeAsync();
        if (_forController.IsValueCreated)
        {
            await ForController.DisposeAsync();
        }
    }

    private static long? OffsetIn(List<ListOffsetsResponse.ListOffsetsPartitionResponse>? answers, int index)
    {
        for (int i = 0; i < answers?.Count; i++)
        {
            if (answers[i].PartitionIndex == index && answers[i].ErrorCode == ErrorCode.None)
            {
                return answers[i].Offset;
            }
        }

        return null;
    }

    /// <summary>The partitions of a topic must be adjacent.</summary>
    private static ListOffsetsRequest RequestFor(PartitionFacts[] partitions, long time, bool isCommitted)
    {
        // A search in an object store that hangs would hold up all later responses on the connection.
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            IsolationLevel = (sbyte)(isCommitted ? 1 : 0),
            TimeoutMs = (int)RequestTimeout.TotalMilliseconds / 2,
        };
        foreach (var partition in partitions)
        {
            if (request.Topics is not [.., var topic] || topic.Name != partition.Topic)
            {
                request.Topics.Add(topic = new() { Name = partition.Topic });
            }

            topic.Partitions.Add(new() { PartitionIndex = partition.Index, Timestamp = time });
        }

        return request;
    }

    /// <summary>An old broker would take a special timestamp for a time. One that does not know the local start has no other tier.</summary>
    private async Task<long> SupportedAsync(int broker, long time)
    {
        if (time is not (EarliestLocal or LatestTiered))
        {
            return time;
        }

        short version = await VersionAsync(broker, ApiKey.ListOffsets);
        return time switch
        {
            EarliestLocal when version < FirstVersionWithEarliestLocal => Earliest,
            LatestTiered when version < FirstVersionWithLatestTiered =>
                throw new KafkaException(ErrorCode.UnsupportedVersion, $"Broker {broker} does not say how much it has uploaded."),
            _ => time,
        };
    }

    private Task<T> ReachAsync<T>(ClusterClient cluster, int broker, Func<CancellationToken, Task<T>> call) => WithTimeoutAsync(async cancellation =>
    {
        if (broker < 0)
        {
            throw new KafkaException(ErrorCode.LeaderNotAvailable, "The partition has no leader.");
        }

        if (!cluster.View.Brokers.ContainsKey(broker))
        {
            await cluster.RefreshAsync(cancellation);
        }

        return await call(cancellation);
    });

    private async Task<T> WithTimeoutAsync<T>(Func<CancellationToken, Task<T>> call)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout, options.Time);
        try
        {
            return await call(timeout.Token);
        }
        catch (OperationCanceledException e)
        {
            throw new KafkaTimeoutException($"The broker did not answer within {RequestTimeout.TotalSeconds} s. {_cluster.LastMetadataError ?? _fetching.LastMetadataError}".TrimEnd(), e);
        }
    }
}
