using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Tests.Requests;

[Slow]
public sealed class ElementLimitTests
{
    private static readonly FindCoordinatorRequest TooManyKeys = new() { CoordinatorKeys = [.. Enumerable.Repeat("", ElementLimit.Ordinary + 1)] };

    [Fact]
    public void Too_many_elements_are_refused_before_they_are_allocated()
    {
        byte[] body = Encode(TooManyKeys, 4);
        long before = GC.GetAllocatedBytesForCurrentThread();

        var refusal = Assert.Throws<ProtocolException>(() => RequestBody.Decode<FindCoordinatorRequest>(body, 4));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
        Assert.StartsWith("CoordinatorKeys at byte 4 brings the request to 1000001 elements, but the limit is 1000000", refusal.Message);
        Assert.Equal(ElementLimit.Ordinary + 1, FindCoordinatorRequest.Decode(body, 4).CoordinatorKeys.Count);
    }

    [Fact]
    public void Nested_arrays_and_unknown_tags_count_together()
    {
        OffsetFetchRequest request = new() { Topics = [new() { PartitionIndexes = [.. new int[500_000]] }, new() { PartitionIndexes = [.. new int[499_998]] }] };
        Assert.Equal(2, RequestBody.Decode<OffsetFetchRequest>(Encode(request, 7), 7).Topics!.Count);

        request.UnknownTaggedFields = [new(9, default)];

        Assert.Throws<ProtocolException>(() => RequestBody.Decode<OffsetFetchRequest>(Encode(request, 7), 7));
    }

    [Fact]
    public void A_controller_can_send_the_replicas_of_200_000_partitions()
    {
        UpdateMetadataRequest.UpdateMetadataPartitionState partition = new() { Replicas = [1, 2, 3], Isr = [1, 2, 3] };
        UpdateMetadataRequest request = new() { TopicStates = [new() { PartitionStates = [.. Enumerable.Repeat(partition, 200_000)] }] };

        Assert.Equal(200_000, RequestBody.Decode<UpdateMetadataRequest>(Encode(request, 7), 7).TopicStates[0].PartitionStates.Count);
    }

    [Fact]
    public async Task A_request_with_too_many_elements_closes_its_connection()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        await using var connection = await broker.ConnectAsync();
        var frame = new MessageWriter();
        frame.WriteInt32(0);
        new RequestHeader { RequestApiKey = (short)ApiKey.FindCoordinator, RequestApiVersion = 4 }.Encode(frame, 2);
        TooManyKeys.Encode(frame, 4);

        await Assert.ThrowsAnyAsync<IOException>(async () => await connection.SendAsync(frame));
    }

    private static byte[] Encode(IRequest request, short version)
    {
        using MessageWriter writer = new();
        request.Encode(writer, version);
        return writer.WrittenSpan.ToArray();
    }
}
