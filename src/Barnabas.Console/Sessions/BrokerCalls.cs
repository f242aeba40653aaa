using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.WebConsole.Surveys;

namespace Barnabas.WebConsole.Sessions;

/// <summary>
/// Sends a user's requests to single brokers. Unlike the admin client it never retries, so that a page can show the rest of the cluster while a broker is down.
/// Thread-safe.
/// </summary>
internal sealed class BrokerCalls(int nodeId, AdminOptions options) : IAsyncDisposable
{
    /// <summary>The times that ListOffsets takes for the two ends of a log.</summary>
    public const long Latest = -1, Earliest = -2;

    /// <summary>Keeps each request short for the broker, and its buffers small.</summary>
    public const int ItemsPerRequest = 500;

    /// <summary>How long a broker may take before its part counts as unknown.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);

    private readonly ClusterClient _cluster = new(options, Chance.New());

    public Task ConnectAsync() => WithinPatienceAsync(cancellation => _cluster.RequireBrokersAsync(cancellation).AsTask());

    /// <summary>The caller disposes the answer.</summary>
    public Task<BrokerAnswer<T>> AskAsync<T>(int broker, IRequest<T> request, short highestVersion)
        where T : class, IResponse, IMessageType<T>, new() => WithinPatienceAsync(async cancellation =>
        {
            if (broker < 0)
            {
                throw new KafkaException(ErrorCode.LeaderNotAvailable, "The partition has no leader.");
            }

            if (!_cluster.View.Brokers.ContainsKey(broker))
            {
                await _cluster.RefreshAsync(cancellation);
            }

            return await _cluster.AskAsync(broker, request.ApiKey, _ => request, cancellation, highestVersion);
        });

    /// <summary>For answers without byte or record fields.</summary>
    public async Task<T> SendAsync<T>(int broker, IRequest<T> request, short highestVersion = short.MaxValue)
        where T : class, IResponse, IMessageType<T>, new()
    {
        using var answer = await AskAsync(broker, request, highestVersion);
        return answer.Response;
    }

    /// <summary>This node if it is a broker, since it is known to run, or else any broker.</summary>
    public async Task<int> NearestAsync()
    {
        await ConnectAsync();
        return _cluster.View.Brokers.ContainsKey(nodeId) ? nodeId : _cluster.LeastLoaded();
    }

    /// <summary>Describes these topics, or with null all that the user may see.</summary>
    public async Task<MetadataResponse> MetadataAsync(string[]? topics) => await SendAsync(await NearestAsync(), TopicMetadata.RequestFor(topics, short.MaxValue));

    /// <summary>The partitions of a topic with their leaders, but without offsets.</summary>
    public async Task<PartitionFacts[]> PartitionsAsync(string topic)
    {
        var described = (await MetadataAsync([topic])).Topics[0];
        Failure.ThrowIf(described.ErrorCode, described.ErrorCode == ErrorCode.UnknownTopicOrPartition ? $"There is no topic {topic}." : null);
        return new TopicFacts(described).Partitions;
    }

    /// <summary>Asks the leaders for the first offset at or after a time, which is -1 if there is none. Skips partitions whose leader does not tell.</summary>
    public Task ListOffsetsAsync(IEnumerable<PartitionFacts> partitions, long time, Action<PartitionFacts, long> found) =>
        Task.WhenAll(partitions.GroupBy(static partition => partition.Leader).Select(led => TryAsync(async () =>
        {
            foreach (var chunk in led.Chunk(ItemsPerRequest))
            {
                var asked = chunk.ToDictionary(static partition => (partition.Topic, partition.Index));
                var request = new ListOffsetsRequest { ReplicaId = -1 };
                foreach (var topic in chunk.GroupBy(static partition => partition.Topic))
                {
                    request.Topics.Add(new() { Name = topic.Key, Partitions = [.. topic.Select(partition => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = partition.Index, Timestamp = time })] });
                }

                foreach (var topic in (await SendAsync(led.Key, request)).Topics)
                {
                    foreach (var partition in topic.Partitions.Where(static partition => partition.ErrorCode == ErrorCode.None))
                    {
                        found(asked[(topic.Name, partition.PartitionIndex)], partition.Offset);
                    }
                }
            }
        })));

    /// <summary>Fills in where the partitions start and end.</summary>
    public Task FindBoundsAsync(IEnumerable<PartitionFacts> partitions) => Task.WhenAll(
        ListOffsetsAsync(partitions, Earliest, static (partition, offset) => partition.Start = offset),
        ListOffsetsAsync(partitions, Latest, static (partition, offset) => partition.End = offset));

    /// <summary>Runs a part of a page that may stay unknown. Returns why it failed, or null.</summary>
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

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private async Task<T> WithinPatienceAsync<T>(Func<CancellationToken, Task<T>> call)
    {
        using var timeout = new CancellationTokenSource(Patience, options.Time);
        try
        {
            return await call(timeout.Token);
        }
        catch (OperationCanceledException e)
        {
            throw new KafkaTimeoutException($"The broker did not answer within {Patience.TotalSeconds} s. {_cluster.Trouble}".TrimEnd(), e);
        }
    }
}
