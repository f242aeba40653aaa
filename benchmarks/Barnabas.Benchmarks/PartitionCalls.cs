using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Testing;

namespace Barnabas.Benchmarks;

/// <summary>Requests for partition 0 of a topic, one at a time over loopback, without the costs of a whole client.</summary>
internal sealed class PartitionCalls(KafkaConnection connection, string topic) : IAsyncDisposable
{
    private const short ProduceVersion = 9;
    private const short FetchVersion = 12;
    private const short ListOffsetsVersion = 9;

    /// <summary>The correlation id and the tagged fields.</summary>
    private const int ResponseHeaderBytes = 5;

    /// <summary>A consumer's default for a partition.</summary>
    private const int FetchBytes = 1 << 20;

    public static async Task<PartitionCalls> ConnectAsync(KafkaCluster cluster, string topic) =>
        new(await KafkaConnection.ConnectAsync("127.0.0.1", cluster.Broker.Listeners[0].Port, new(), TimeProvider.System), topic);

    public async Task ProduceAsync(byte[] batch)
    {
        var request = new ProduceRequest
        {
            Acks = 1,
            TimeoutMs = 30_000,
            TopicData = [new() { Name = topic, PartitionData = [new() { Records = new(batch) }] }],
        };
        using var response = await connection.SendAsync(FrameOf(request, ProduceVersion));
        Require(ProduceResponse.Decode(response.Bytes[ResponseHeaderBytes..], ProduceVersion).Responses[0].PartitionResponses[0].ErrorCode);
    }

    /// <summary>Returns the offset after the whole batches of one fetch.</summary>
    public async Task<long> FetchAsync(long offset)
    {
        var request = new FetchRequest
        {
            MaxWaitMs = 500,
            MinBytes = 1,
            MaxBytes = FetchBytes,
            Topics = [new() { Topic = topic, Partitions = [new() { FetchOffset = offset, PartitionMaxBytes = FetchBytes }] }],
        };
        using var response = await connection.SendAsync(FrameOf(request, FetchVersion));
        var found = FetchResponse.Decode(response.Bytes[ResponseHeaderBytes..], FetchVersion).Responses[0].Partitions[0];
        Require(found.ErrorCode);
        var batches = new RecordBatchEnumerator(found.Records.IsNull ? default : found.Records.Memory.Span);
        while (batches.MoveNext())
        {
            offset = batches.Current.NextOffset;
        }

        return offset;
    }

    /// <summary>Returns null while the broker cannot tell.</summary>
    public async Task<long?> OffsetAsync(long timestamp)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new() { Name = topic, Partitions = [new() { Timestamp = timestamp }] }],
        };
        using var response = await connection.SendAsync(FrameOf(request, ListOffsetsVersion));
        var found = ListOffsetsResponse.Decode(response.Bytes[ResponseHeaderBytes..], ListOffsetsVersion).Topics[0].Partitions[0];
        return found.ErrorCode == ErrorCode.None ? found.Offset : null;
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private static MessageWriter FrameOf(IRequest request, short version)
    {
        var frame = new MessageWriter(16 * 1024);
        frame.WriteInt32(0);
        new RequestHeader { RequestApiKey = (short)request.ApiKey, RequestApiVersion = version, ClientId = "benchmark" }.Encode(frame, 2);
        request.Encode(frame, version);
        return frame;
    }

    private void Require(ErrorCode error)
    {
        if (error != ErrorCode.None)
        {
            throw new InvalidOperationException($"A request for {topic} failed with {error}.");
        }
    }
}
