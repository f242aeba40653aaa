using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Testing;
using Barnabas.Testing.Disks;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>A whole broker in the test's process, with one connection for requests that the test makes itself.</summary>
internal sealed class EmbeddedBroker : IAsyncDisposable
{
    private readonly KafkaCluster _cluster;
    private KafkaConnection _connection = null!;

    private EmbeddedBroker(KafkaCluster cluster) => _cluster = cluster;

    public string DataDirectory => _cluster.DataDirectory;

    public int Port => Broker.Listeners[0].Port;

    public string ClusterId => Broker.ClusterId;

    public RunningTime Time => _cluster.Time;

    public TestDisk Disk => _cluster.Disk;

    public KafkaBroker Broker => _cluster.Broker;

    public static Task<EmbeddedBroker> StartAsync(params (string Key, string Value)[] settings) => StartAsync(TimeProvider.System, settings);

    /// <summary>For tests that expect the result of an automatic topic creation, which a slow disk could otherwise time out.</summary>
    public static Task<EmbeddedBroker> StartWithStoppedClockAsync(params (string Key, string Value)[] settings) =>
        StartAsync(new ManualTime(), settings);

    public static async Task<EmbeddedBroker> StartAsync(TimeProvider time, params (string Key, string Value)[] settings)
    {
        var options = new KafkaClusterOptions { Configuration = settings.ToDictionary(static pair => pair.Key, static pair => pair.Value), Time = time };
        var broker = new EmbeddedBroker(await KafkaCluster.StartAsync(options));
        broker._connection = await broker.ConnectAsync();
        return broker;
    }

    public async Task RestartAsync(Action? whileStopped = null)
    {
        await _connection.DisposeAsync();
        await _cluster.StopAsync();
        whileStopped?.Invoke();
        await _cluster.StartAgainAsync();
        _connection = await ConnectAsync();
    }

    /// <summary>A further connection; the caller disposes it.</summary>
    public Task<KafkaConnection> ConnectAsync() =>
        KafkaConnection.ConnectAsync("127.0.0.1", Port, new KafkaConnectionOptions(), TimeProvider.System);

    public Task<TResponse> CallAsync<TResponse>(IRequest<TResponse> request, short version, string clientId = "test")
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => CallAsync(_connection, request, version, clientId);

    public static async Task<TResponse> CallAsync<TResponse>(KafkaConnection connection, IRequest<TResponse> request, short version, string clientId = "test")
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        using var response = await connection.SendAsync(Encode(request, version, clientId));
        var body = response.Bytes[(HeaderVersions.OfResponse(request.ApiKey, version) >= 1 ? 5 : 4)..];
        return TResponse.Decode(body.ToArray(), version);
    }

    public static MessageWriter Encode(IRequest request, short version, string clientId = "test")
    {
        var writer = new MessageWriter();
        writer.WriteInt32(0);
        new RequestHeader { RequestApiKey = (short)request.ApiKey, RequestApiVersion = version, ClientId = clientId }
            .Encode(writer, HeaderVersions.OfRequest(request.ApiKey, version));
        request.Encode(writer, version);
        return writer;
    }

    public async Task CreateTopicAsync(string name, int partitions = 1, params (string Key, string Value)[] configs)
    {
        var response = await CallAsync(
            new CreateTopicsRequest
            {
                TimeoutMs = 30_000,
                Topics =
                [
                    new()
                    {
                        Name = name,
                        NumPartitions = partitions,
                        ReplicationFactor = 1,
                        Configs = [.. configs.Select(static config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Key, Value = config.Value })],
                    },
                ],
            },
            5);
        Assert.Equal(ErrorCode.None, response.Topics[0].ErrorCode);
    }

    /// <summary>Produces one batch of the values and returns the partition's answer.</summary>
    public async Task<ProduceResponse.PartitionProduceResponse> ProduceAsync(string topic, params string[] values)
    {
        var response = await CallAsync(ProduceRequestOf(topic, _cluster.Time.GetUtcNow().ToUnixTimeMilliseconds(), values), 9);
        return response.Responses[0].PartitionResponses[0];
    }

    public static ProduceRequest ProduceRequestOf(string topic, long timestamp, params string[] values) => ProduceRequestOf(topic, timestamp, new RecordBatchOptions(), values);

    public static ProduceRequest ProduceRequestOf(string topic, long timestamp, RecordBatchOptions options, params string[] values)
    {
        using var builder = new RecordBatchBuilder(options);
        foreach (string value in values)
        {
            builder.Append(timestamp, default(ReadOnlyMemory<byte>?), System.Text.Encoding.UTF8.GetBytes(value));
        }

        return new()
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TopicData = [new() { Name = topic, PartitionData = [new() { Index = 0, Records = new RecordData(builder.ToArray()) }] }],
        };
    }

    public static FetchRequest FetchRequestOf(string topic, long offset, int minBytes = 1, int maxWaitMs = 0) => new()
    {
        MaxWaitMs = maxWaitMs,
        MinBytes = minBytes,
        Topics = [new() { Topic = topic, Partitions = [new() { Partition = 0, FetchOffset = offset, PartitionMaxBytes = 1 << 20 }] }],
    };

    public async Task<List<string>> ReadAsync(string topic, long offset)
    {
        var response = await CallAsync(FetchRequestOf(topic, offset), 11);
        return ValuesOf(response);
    }

    public static List<string> ValuesOf(FetchResponse response)
    {
        List<string> values = [];
        foreach (var partition in response.Responses.SelectMany(static topic => topic.Partitions))
        {
            Assert.Equal(ErrorCode.None, partition.ErrorCode);
            for (var rest = partition.Records.Memory; !rest.IsEmpty;)
            {
                using var batch = BatchRecords.Open(rest, 1 << 24);
                foreach (var record in batch)
                {
                    values.Add(System.Text.Encoding.UTF8.GetString(record.ValueSpan));
                }

                rest = rest[new RecordBatchHeader(rest.Span).SizeInBytes..];
            }
        }

        return values;
    }

    public async Task<long> OffsetAsync(string topic, long timestamp)
    {
        var response = await CallAsync(
            new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = topic, Partitions = [new() { PartitionIndex = 0, Timestamp = timestamp }] }] },
            5);
        Assert.Equal(ErrorCode.None, response.Topics[0].Partitions[0].ErrorCode);
        return response.Topics[0].Partitions[0].Offset;
    }

    public async ValueTask DisposeAsync()
    {
        await _connection.DisposeAsync();
        await _cluster.DisposeAsync();
    }
}
