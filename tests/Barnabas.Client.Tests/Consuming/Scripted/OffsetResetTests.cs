using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>Positions that are not in the log, with each <c>auto.offset.reset</c>.</summary>
public sealed class OffsetResetTests : ScriptedConsumers
{
    [Fact]
    public async Task Poll_of_a_consumer_that_reads_nothing_says_so_rather_than_wait()
    {
        await using var consumer = Consumer("g");
        Assert.Contains("subscribe", (await FailAsync<InvalidOperationException>(consumer)).Message, StringComparison.Ordinal);

        consumer.Assign([T0]);
        Assert.Empty(await PollAsync(consumer, ShortPoll));
        consumer.Assign([]);
        await FailAsync<InvalidOperationException>(consumer);
    }

    [Fact]
    public async Task Earliest_goes_on_where_the_log_begins()
    {
        await using var consumer = ReaderBeforeTheLog(AutoOffsetReset.Earliest);

        Assert.Equal(["d", "e"], await ReadAsync(consumer, 2));
    }

    [Fact]
    public async Task Latest_goes_on_with_what_comes()
    {
        await using var consumer = ReaderBeforeTheLog(AutoOffsetReset.Latest);
        Assert.Equal(5, await PositionAfterPollAsync(consumer));

        Write(Partition, "f");

        Assert.Equal(["f"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task None_names_the_partition_and_the_offset_until_the_application_seeks()
    {
        await using var consumer = ReaderBeforeTheLog(AutoOffsetReset.None);

        NoOffsetException error = await FailAsync<NoOffsetException>(consumer);
        Assert.Equal([new KeyValuePair<TopicPartition, long?>(T0, 1)], error.Partitions);
        await FailAsync<NoOffsetException>(consumer);
        consumer.Seek(T0, 4);

        Assert.Equal(["e"], await ReadAsync(consumer, 1));
    }

    [Theory]
    [InlineData(80, "d")]
    [InlineData(45, "e")]
    public async Task By_duration_goes_back_so_far_by_the_clock(int minutes, string first)
    {
        long now = Time.GetUtcNow().ToUnixTimeMilliseconds();
        for (int i = 0; i < 5; i++)
        {
            Partition.Append(Batch("abcde"[i].ToString(), now - ((5 - i) * 30 * 60_000)));
        }

        Partition.DeleteTo(2);
        await using var consumer = Reader(options => options with { AutoOffsetReset = AutoOffsetReset.ByDuration(TimeSpan.FromMinutes(minutes)) });
        consumer.Seek(T0, 0);

        Assert.Equal(first, (await ReadAsync(consumer, 1))[0]);
    }

    [Fact]
    public async Task By_duration_without_so_young_a_record_goes_on_with_what_comes()
    {
        Write(Partition, "old");
        await using var consumer = Reader(static options => options with { AutoOffsetReset = AutoOffsetReset.ByDuration(TimeSpan.FromHours(1)) });
        Assert.Equal(1, await Time.RunAsync(consumer.PositionAsync(T0, TestContext.Current.CancellationToken).AsTask()));

        Write(Partition, "new");

        Assert.Equal(["new"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Offset_behind_the_end_is_out_of_range_too()
    {
        Write(Partition, "a");
        await using var consumer = Reader();
        consumer.Seek(T0, 1000);

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
    }

    [Fact]
    public async Task Look_up_that_fails_for_a_while_is_tried_again()
    {
        Write(Partition, "a");
        Cluster.Next(ApiKey.ListOffsets, FakeReply.Drop);
        Cluster.Next(ApiKey.ListOffsets, Refuse(ErrorCode.LeaderNotAvailable));
        Cluster.Next(ApiKey.ListOffsets, Refuse(ErrorCode.FencedLeaderEpoch));
        await using var consumer = Reader();

        Assert.Equal(["a"], await ReadAsync(consumer, 1));
        Assert.Equal(4, Cluster.Count(ApiKey.ListOffsets));
    }

    [Fact]
    public async Task Look_up_that_is_refused_for_good_is_told()
    {
        Cluster.On(ApiKey.ListOffsets, Refuse(ErrorCode.TopicAuthorizationFailed));
        await using var consumer = Reader();

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await FailAsync<KafkaException>(consumer)).Code);
    }

    [Fact]
    public async Task Topic_that_may_not_be_seen_is_told_though_there_is_a_position()
    {
        Cluster.On(ApiKey.Metadata, FakeReply.Change<MetadataResponse>(static response =>
            response.Topics = [.. response.Topics.Select(static topic => new MetadataResponse.MetadataResponseTopic { Name = topic.Name, ErrorCode = ErrorCode.TopicAuthorizationFailed })]));
        await using var consumer = Reader();
        consumer.Seek(T0, 0);

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await FailAsync<KafkaException>(consumer)).Code);
    }

    [Fact]
    public async Task Partition_may_be_named_twice_in_a_look_up()
    {
        Write(Partition, "a");
        await using var consumer = Consumer();

        var ends = await Time.RunAsync(consumer.EndOffsetsAsync([T0, T0], TestContext.Current.CancellationToken));

        Assert.Equal(1, Assert.Single(ends).Value);
    }

    private static FakeReply Refuse(ErrorCode error) => FakeReply.Change<ListOffsetsResponse>(response => response.Topics[0].Partitions[0].ErrorCode = error);

    private async Task<long> PositionAfterPollAsync(KafkaConsumer<string?, string?> consumer)
    {
        await PollUntilAsync(consumer, () => Cluster.Count(ApiKey.ListOffsets) > 0);
        return await Time.RunAsync(consumer.PositionAsync(T0, TestContext.Current.CancellationToken).AsTask());
    }

    /// <summary>The log has d and e, at 3 and 4; the position is 1.</summary>
    private KafkaConsumer<string?, string?> ReaderBeforeTheLog(AutoOffsetReset reset)
    {
        Write(Partition, "a", "b", "c", "d", "e");
        Partition.DeleteTo(3);
        var consumer = Reader(options => options with { AutoOffsetReset = reset });
        consumer.Seek(T0, 1);
        return consumer;
    }
}
