using System.Net;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Tests.Processes;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>The executable with a limited heap, and calls that fail instead of retrying.</summary>
internal sealed class LimitedNode : IAsyncDisposable
{
    public static readonly TimeSpan Bound = TimeSpan.FromMinutes(5);

    public LimitedNode(long heapBytes, params (string, string)[] settings)
    {
        Http = new HttpClient(new HttpClientHandler { UseProxy = false }) { BaseAddress = new Uri($"http://127.0.0.1:{HttpPort}") };
        Process = new BrokerProcess(BrokerKind.Barnabas, null, [("barnabas.http.listener", $"127.0.0.1:{HttpPort}"), .. settings])
        {
            Command = ["env", $"DOTNET_GCHeapHardLimit={heapBytes:x}", BrokerProcess.Executable()],
            JavaHeap = $"{heapBytes}",
        };
    }

    public BrokerProcess Process { get; }

    public int HttpPort { get; } = Ports.Next();

    public HttpClient Http { get; }

    public static MessageWriter Encode(IRequest request, short version, string clientId = "test")
    {
        var writer = new MessageWriter();
        writer.WriteInt32(0);
        new RequestHeader { RequestApiKey = (short)request.ApiKey, RequestApiVersion = version, ClientId = clientId }
            .Encode(writer, HeaderVersions.OfRequest(request.ApiKey, version));
        request.Encode(writer, version);
        writer.PatchInt32(0, writer.Position - sizeof(int));
        return writer;
    }

    public static async Task<TResponse> CallAsync<TResponse>(
        KafkaConnection connection, IRequest<TResponse> request, short version, string clientId = "test")
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        using var response = await connection.SendAsync(Encode(request, version, clientId));
        return TResponse.Decode(response.Bytes[(sizeof(int) + HeaderVersions.OfResponse(request.ApiKey, version))..].ToArray(), version);
    }

    public static ProduceRequest Produce(string topic, int partition, int valueBytes, CompressionCodec codec = CompressionCodec.None) =>
        Produce(topic, [partition], new RecordBatchOptions { Codec = codec }, new byte[valueBytes]);

    /// <summary>All records have the same key.</summary>
    public static ProduceRequest Produce(string topic, IEnumerable<int> partitions, RecordBatchOptions options, params byte[][] values)
    {
        using var builder = new RecordBatchBuilder(options);
        foreach (byte[] value in values)
        {
            builder.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), new byte[1], value);
        }

        var records = new RecordData(builder.ToArray());
        var data = partitions.Select(index => new ProduceRequest.PartitionProduceData { Index = index, Records = records });
        return new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 60_000,
            TopicData = [new() { Name = topic, PartitionData = [.. data] }],
        };
    }

    public static FetchRequest Fetch(string topic, IEnumerable<int> partitions, long offset) => new()
    {
        Topics =
        [
            new()
            {
                Topic = topic,
                Partitions = [.. partitions.Select(index => new FetchRequest.FetchPartition { Partition = index, FetchOffset = offset, PartitionMaxBytes = 50 << 20 })],
            },
        ],
    };

    public static Task UntilReadyAsync(HttpClient http) =>
        Poll.UntilAsync("the node is ready", Bound, async () => (await http.GetAsync("/health/ready")).IsSuccessStatusCode);

    public Task<KafkaConnection> ConnectAsync(int? port = null) =>
        KafkaConnection.ConnectAsync("127.0.0.1", port ?? Process.Port, new KafkaConnectionOptions { RequestTimeout = Bound }, TimeProvider.System);

    public async Task CreateTopicAsync(string name, int partitions, params (string Name, string Value)[] configs)
    {
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = name,
            NumPartitions = partitions,
            ReplicationFactor = 1,
            Configs = [.. configs.Select(static config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Name, Value = config.Value })],
        };
        await using KafkaConnection connection = await ConnectAsync();
        var response = await CallAsync(connection, new CreateTopicsRequest { TimeoutMs = 200_000, Topics = [topic] }, 5);
        Assert.Equal(ErrorCode.None, response.Topics[0].ErrorCode);
    }

    public async Task StartAsync()
    {
        await Process.StartAsync();
        await using KafkaConnection connection = await ConnectAsync();
        await CallAsync(connection, new FindCoordinatorRequest { Key = "any" }, 3);
        await UntilReadyAsync(Http);
    }

    public async Task RegisterAsync(string subject, int bytes)
    {
        string schema = $$"""{"type":"record","name":"Order","doc":"{{subject}}{{new string('x', bytes)}}","fields":[]}""";
        await Poll.UntilAsync("the registry has started", Bound, async () =>
        {
            using HttpResponseMessage response = await Http.PostAsJsonAsync($"/subjects/{subject}/versions", new { schema });
            Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable, await response.Content.ReadAsStringAsync());
            return response.IsSuccessStatusCode;
        });
    }

    /// <summary>The lines of the memory budget's metrics.</summary>
    public async Task<string[]> BudgetAsync() =>
        Array.FindAll((await Http.GetStringAsync("/metrics")).Split('\n'), static line => line.StartsWith("barnabas_memory", StringComparison.Ordinal));

    public void RequireEnoughMemory()
    {
        string log = Process.Log;
        int at = log.IndexOf("OutOfMemory", StringComparison.Ordinal);
        Assert.True(at < 0 && Process.IsAlive, string.Concat(log.Skip(at < 0 ? log.Length - 3000 : at - 300).Take(3000)));
    }

    public ValueTask DisposeAsync()
    {
        Http.Dispose();
        return Process.DisposeAsync();
    }
}
