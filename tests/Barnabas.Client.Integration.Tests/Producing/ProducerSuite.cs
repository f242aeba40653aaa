using System.Collections.Concurrent;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Integration.Tests.Targets;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Integration.Tests.Producing;

/// <summary>The producer.</summary>
public abstract class ProducerSuite(TargetCluster target) : ClusterSuite(target)
{
    [Theory]
    [InlineData(Acks.None)]
    [InlineData(Acks.Leader)]
    [InlineData(Acks.All)]
    public async Task Sends_are_written_once_and_in_order_whoever_confirms_them(Acks acks)
    {
        const int Count = 3000;
        string topic = await CreateTopicAsync("order", 3);
        // Without idempotence a batch that a leader refuses, not yet knowing that it leads, is overtaken by the next or lost: here all leaders know.
        TopicPartition[] partitions = [new(topic, 0), new(topic, 1), new(topic, 2)];
        (await Admin.ListOffsetsAsync(partitions.ToDictionary(static partition => partition, static _ => OffsetSpec.Latest), cancellation: Token)).EnsureSuccess();
        await using (var producer = Producer<string, int>(new() { Acks = acks, BatchSize = 1000, LingerMs = 1 }))
        {
            var written = await Task.WhenAll(Enumerable.Range(0, Count).Select(i => producer.SendAsync(new(topic, i % 3, null, $"key-{i}", i), Token)));
            Assert.All(written, place => Assert.Equal(acks != Acks.None, place.HasOffset));
        }

        await using var consumer = Consumer<string, int>();
        consumer.Assign(partitions);
        var read = await ReadAsync(consumer, Count);
        for (int partition = 0; partition < 3; partition++)
        {
            Assert.Equal(Enumerable.Range(0, Count / 3).Select(i => (3 * i) + partition), read.Where(record => record.Partition == partition).Select(static record => record.Value));
        }
    }

    [Fact]
    public async Task Keys_go_where_the_java_client_sends_them()
    {
        string topic = await CreateTopicAsync("keyed", 7);
        await using var producer = Producer<string, string>();
        // By Kafka's murmur2 of the bytes, and seven partitions.
        var written = await Task.WhenAll(new[] { "21", "foobar", "a-little-bit-long-string", "a-little-bit-longer-string", "lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", "abc" }
            .Select(key => producer.SendAsync(new(topic, key, "value"), Token)));
        int[] hashes = [-973932308, -790332482, -985981536, -1486304829, -58897971, 479470107];
        Assert.Equal(hashes.Select(static hash => (hash & int.MaxValue) % 7), written.Select(static place => place.Partition));
    }

    [Fact]
    public async Task Idempotent_producer_is_known_by_its_id_and_sequence()
    {
        string topic = await CreateTopicAsync("idempotent");
        await using var producer = Producer<string, string>();
        await producer.SendAsync(new(topic, "a", "1"), Token);
        await Task.WhenAll(producer.SendAsync(new(topic, "b", "2"), Token), producer.SendAsync(new(topic, "c", "3"), Token));
        var known = Assert.Single((await Admin.DescribeProducersAsync([new(topic, 0)], cancellation: Token))[new(topic, 0)].Value);
        Assert.Equal((2, 0), (known.LastSequence, known.ProducerEpoch));
        Assert.True(known.ProducerId >= 0);
    }

    [Fact]
    public async Task Record_without_a_timestamp_has_the_time_of_its_send_or_of_its_append()
    {
        string created = await CreateTopicAsync("created");
        string appended = await CreateTopicAsync("appended", 1, ("message.timestamp.type", "LogAppendTime"));
        await using var producer = Producer<string, string>();
        long before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var one = await producer.SendAsync(new(created, "k", "v"), Token);
        var other = await producer.SendAsync(new(appended, null, 5, "k", "v"), Token);
        long after = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        Assert.InRange(one.Timestamp, before, after);
        Assert.InRange(other.Timestamp, before - 1, after + 1);

        await using var consumer = Consumer<string, string>();
        consumer.Assign([new(created, 0), new(appended, 0)]);
        var read = (await ReadAsync(consumer, 2)).ToDictionary(static record => record.Topic);
        Assert.Equal((TimestampType.CreateTime, one.Timestamp), (read[created].TimestampType, read[created].Timestamp));
        Assert.Equal((TimestampType.LogAppendTime, other.Timestamp), (read[appended].TimestampType, read[appended].Timestamp));
    }

    [Fact]
    public async Task Record_that_the_topic_finds_too_large_fails_alone()
    {
        string topic = await CreateTopicAsync("small", 1, ("max.message.bytes", "2000"));
        await using var producer = Producer<string, string>(new() { LingerMs = 50 });
        var sends = new[] { 10, 5000, 1000, 1000, 1000 }.Select(size => producer.SendAsync(new(topic, "k", new string('x', size)), Token)).ToArray();
        var refusal = await Assert.ThrowsAnyAsync<KafkaException>(() => sends[1]);
        Assert.Equal(ErrorCode.MessageTooLarge, refusal.Code);
        Assert.Matches(@"max\.message\.bytes.*max\.request\.size", refusal.Message);
        long[] offsets = [.. (await Task.WhenAll(sends[0], sends[2], sends[3], sends[4])).Select(static place => place.Offset)];
        Assert.Equal(offsets.Order(), offsets);
        Assert.Equal(4, offsets.Distinct().Count());
    }

    [Theory]
    [InlineData("a/b", ErrorCode.InvalidTopicException)]
    [InlineData("..", ErrorCode.InvalidTopicException)]
    public async Task Topic_that_cannot_be_is_refused(string topic, ErrorCode error)
    {
        await using var producer = Producer<string, string>();
        Assert.Equal(error, (await Assert.ThrowsAnyAsync<KafkaException>(() => producer.SendAsync(new(topic, "k", "v"), Token))).Code);
    }

    [Fact]
    public async Task Topic_that_is_not_there_is_created_by_the_first_send()
    {
        string topic = NewName("auto");
        await using var producer = Producer<string, string>();
        Assert.Equal(0, (await producer.SendAsync(new(topic, "k", "v"), Token)).Offset);
        Assert.Single(await producer.PartitionsForAsync(topic, Token));
    }

    [Fact]
    public async Task Partition_that_is_not_there_is_given_up_after_max_block_ms()
    {
        string topic = await CreateTopicAsync("narrow", 2);
        await using var producer = Producer<string, string>(new() { MaxBlockMs = 500 });
        await Assert.ThrowsAsync<KafkaTimeoutException>(() => producer.SendAsync(new(topic, 2, null, "k", "v"), Token));
        Assert.Equal(1, (await producer.SendAsync(new(topic, 1, null, "k", "v"), Token)).Partition);
    }

    [Fact]
    public async Task Callbacks_come_in_the_order_of_the_sends_and_before_the_flush_ends()
    {
        const int Count = 500;
        string topic = await CreateTopicAsync("callbacks");
        await using var producer = Producer<int, int>(new() { LingerMs = 10_000, BatchSize = 2000 });
        var told = new ConcurrentQueue<long>();
        for (int i = 0; i < Count; i++)
        {
            producer.Send(new(topic, i, i), (place, error) => told.Enqueue(error is null ? place.Offset : -1));
        }

        await producer.FlushAsync(Token).WaitAsync(Bound);
        Assert.Equal(Enumerable.Range(0, Count).Select(static i => (long)i), told);
    }

    [Fact]
    public async Task Topic_may_recompress_what_it_is_sent()
    {
        string topic = await CreateTopicAsync("recompressed", 1, ("compression.type", "zstd"));
        await using (var producer = Producer<int, string>(new() { CompressionType = CompressionCodec.Gzip, LingerMs = 20 }))
        {
            var written = await Task.WhenAll(Enumerable.Range(0, 200).Select(i => producer.SendAsync(new(topic, i, "value"), Token)));
            Assert.Equal(199, written.Max(static place => place.Offset));
        }

        await using var consumer = Consumer<int, string>();
        consumer.Assign([new(topic, 0)]);
        Assert.Equal(Enumerable.Range(0, 200), (await ReadAsync(consumer, 200)).Select(static record => record.Key));
    }

    [Fact]
    public async Task Compacted_topic_refuses_records_without_a_key()
    {
        string topic = await CreateTopicAsync("compacted", 1, ("cleanup.policy", "compact"));
        await using var producer = Producer<string?, string>();
        Assert.Equal(ErrorCode.InvalidRecord, (await Assert.ThrowsAnyAsync<KafkaException>(() => producer.SendAsync(new(topic, null, "v"), Token))).Code);
        Assert.True((await producer.SendAsync(new(topic, "k", "v"), Token)).HasOffset);
    }
}
