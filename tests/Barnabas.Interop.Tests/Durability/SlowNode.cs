using System.Runtime.CompilerServices;
using Barnabas.Interop.Tests.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>A broker process on a <see cref="SlowVolume"/>. Owned by one test.</summary>
internal sealed class SlowNode : IAsyncDisposable
{
    public const string Topic = "wide";

    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    public SlowNode(params (string Key, string Value)[] settings)
    {
        Process = new BrokerProcess(BrokerKind.Barnabas, null, settings);
        Volume = new SlowVolume(Process.DataDirectory);
    }

    public BrokerProcess Process { get; }

    public SlowVolume Volume { get; }

    /// <summary>Otherwise the test's process would limit how quickly a node serves its followers.</summary>
    [ModuleInitializer]
    public static void LeaveReadsAlone() => SyncFault.WatchesReads = false;

    public async Task StartAsync() => await await SyncFault.RunAsync<Task>(Process.StartAsync);

    /// <summary>Starts a single node, and creates the topic with one record in each partition.</summary>
    public async Task StartWithTopicAsync(int partitions)
    {
        await StartAsync();
        await TopicAdmin.CreateAsync(Process.Port, Topic, partitions);
        await Poll.UntilAsync(
            "all partitions have a leader",
            Patience,
            async () => Array.TrueForAll(await LatestOffsetsAsync(partitions), static offset => offset is not null));
        await WriteToEachAsync(partitions);
    }

    /// <summary>Sends one request with a record for each partition.</summary>
    public async Task WriteToEachAsync(int partitions, int recordBytes = 100)
    {
        byte[] batch = Batches.Of(new string('x', recordBytes));
        ProduceRequest request = Batches.Request(Topic, batch);
        request.TimeoutMs = (int)Patience.TotalMilliseconds;
        request.TopicData[0].PartitionData =
            [.. Enumerable.Range(0, partitions).Select(index => new ProduceRequest.PartitionProduceData { Index = index, Records = new RecordData(batch) })];
        ProduceResponse response = await AskAsync(request, version: 9);
        Assert.Equal(Enumerable.Repeat(ErrorCode.None, partitions), response.Responses[0].PartitionResponses.Select(static one => one.ErrorCode));
    }

    /// <summary>The ends that ListOffsets reports. Null stands for an error.</summary>
    public async Task<long?[]> LatestOffsetsAsync(int partitions)
    {
        var topic = new ListOffsetsRequest.ListOffsetsTopic { Name = Topic };
        topic.Partitions.AddRange(
            Enumerable.Range(0, partitions).Select(static index => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = index, Timestamp = -1 }));
        ListOffsetsResponse response = await AskAsync(new ListOffsetsRequest { ReplicaId = -1, Topics = [topic] }, version: 6);
        return [.. response.Topics[0].Partitions.Select(static one => one.ErrorCode == ErrorCode.None ? one.Offset : (long?)null)];
    }

    /// <summary>The ends that a consumer is told. Null stands for an error.</summary>
    public async Task<long?[]> HighWatermarksAsync(int partitions)
    {
        var topic = new FetchRequest.FetchTopic { Topic = Topic };
        topic.Partitions.AddRange(Enumerable.Range(0, partitions).Select(static index => new FetchRequest.FetchPartition { Partition = index }));
        FetchResponse response = await AskAsync(new FetchRequest { ReplicaId = -1, Topics = [topic] }, version: 12);
        return [.. response.Responses[0].Partitions.Select(static one => one.ErrorCode == ErrorCode.None ? one.HighWatermark : (long?)null)];
    }

    public async ValueTask DisposeAsync()
    {
        await Process.DisposeAsync();
        Volume.Dispose();
    }

    private async Task<TResponse> AskAsync<TResponse>(IRequest<TResponse> request, short version)
        where TResponse : IResponse, IMessageType<TResponse>, new()
    {
        await using WireConnection connection = await WireConnection.ConnectAsync(Process.Port);
        return await connection.AskAsync(request, version, bound: Patience);
    }
}
