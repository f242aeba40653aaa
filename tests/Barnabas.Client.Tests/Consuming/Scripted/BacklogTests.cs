using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>A consumer whose backlog does not fit into its buffer.</summary>
public sealed class BacklogTests : ScriptedConsumers
{
    [Fact]
    public async Task A_waiting_poll_takes_the_room_of_a_paused_partition_which_later_goes_on_where_it_was()
    {
        string large = new('x', 3000);
        Cluster.AddTopic("u");
        TopicPartition other = new("u", 0);
        Write(Partition, large, large + 1, large + 2);
        await using var consumer = Consumer(change: static options => options with { FetchMaxBytes = 4000, MinBufferBytes = 0, MaxPollRecords = 1 });
        consumer.Assign([T0, other]);
        Assert.Equal([large], await ReadAsync(consumer, 1));

        consumer.Pause([T0]);
        Write(Cluster.Partition("u", 0), "a");
        Assert.Equal(["a"], await ReadAsync(consumer, 1));

        consumer.Resume([T0]);
        Assert.Equal([large + 1, large + 2], await ReadAsync(consumer, 2));
    }

    [Fact]
    public async Task A_request_never_waits_for_more_bytes_than_it_has_room_for()
    {
        Write(Partition, "a");
        await using var consumer = Reader(static options => options with { FetchMinBytes = 40_000_000 });

        await ReadAsync(consumer, 1);

        var request = (FetchRequest)Cluster.Requests.First(static request => request.Key == ApiKey.Fetch).Body;
        Assert.InRange(request.MinBytes, 1_000_000, request.MaxBytes / 2);
    }
}
