using Barnabas.Broker.Partitions;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using static Barnabas.Broker.Tests.Tiering.Reading.ReadingCluster;

namespace Barnabas.Broker.Tests.Tiering.Reading;

[Collection(typeof(ReadingCluster))]
public sealed class RemoteOffsetsTests(ReadingCluster site)
{
    [Fact]
    public async Task Times_and_special_timestamps_are_found_in_both_tiers()
    {
        var partition = await site.FillAsync("times");

        Assert.Equal([0, 3, 5, 6, 7, -1], await OffsetsAsync("times", 0, 1025, 1050, 1051, 1070, 1071));
        Assert.Equal([8, 0, 7, 6, 5, 6], await OffsetsAsync("times", -1, -2, -3, -4, -5, -6));
        var found = await FindAsync("times", 1025);
        Assert.Equal((1030, 0), (found.Timestamp, found.LeaderEpoch));

        partition.DeleteRecordsBefore(3);
        Assert.Equal([3, 3], await OffsetsAsync("times", 0, -2));
    }

    [Fact]
    public async Task If_everything_is_uploaded_the_next_upload_begins_at_the_end()
    {
        var partition = await site.FillAsync("uploaded");

        partition.Log.Roll();

        await Wait.UntilAsync(async () => await OffsetsAsync("uploaded", -5) is [7]);
        Assert.Equal([8], await OffsetsAsync("uploaded", -6));
    }

    [Fact]
    public async Task In_version_0_the_oldest_segment_begins_at_the_log_start()
    {
        await site.FillAsync("segments");

        Assert.Equal([0], await SegmentsAsync(-2, 10));
        Assert.Equal([8, 0], await SegmentsAsync(-1, 10));

        async Task<List<long>> SegmentsAsync(long timestamp, int max)
        {
            var request = RequestOf(timestamp, "segments");
            request.Topics[0].Partitions[0].MaxNumOffsets = max;
            return (await site.CallAsync(request, 0)).Topics[0].Partitions[0].OldStyleOffsets;
        }
    }

    [Fact]
    public async Task A_search_in_a_hanging_store_times_out_and_other_partitions_are_answered()
    {
        Append(await site.CreateAsync("near", [1]), 3);
        await FillOnTimeAsync("far");
        site.Make("far", StoreOutcome.Hang);
        var request = RequestOf(1010, "far", "near");

        await site.WithAsync("remote.list.offsets.request.timeout.ms", "20", async () => Check(await site.CallAsync(request, 9)));
        request.TimeoutMs = 20;
        Check(await site.CallAsync(request, 10));

        // The catalog shows that no remote record is this new.
        Assert.Equal([7], await OffsetsAsync("far", 1070));
        await QuorumSite.UntilAsync(() => site.Store.Stalled > 0);
        site.Make("far", StoreOutcome.Succeed);
        Assert.Equal([1], await OffsetsAsync("far", 1010));

        static void Check(ListOffsetsResponse response) => Assert.Equal(
            [(ErrorCode.RequestTimedOut, -1), (ErrorCode.None, 1)],
            response.Topics.Select(static topic => (topic.Partitions[0].ErrorCode, topic.Partitions[0].Offset)));
    }

    [Fact]
    public async Task A_search_in_a_failing_store_fails_rather_than_return_a_later_offset()
    {
        await site.FillAsync("lost");
        site.Make("lost", StoreOutcome.Fail);

        Assert.Equal(ErrorCode.ReplicaNotAvailable, (await FindAsync("lost", 1010)).ErrorCode);
    }

    [Fact]
    public async Task The_largest_timestamp_is_found_in_both_tiers_and_the_first_record_wins_a_tie()
    {
        var partition = await site.CreateAsync("largest", [1], Tiered);
        using var batch = new RecordBatchBuilder();
        Array.ForEach([5000, 900, 1040, 1000], timestamp => batch.Append(timestamp, null, "v"u8.ToArray()));
        partition.Append(batch.ToArray());
        partition.Log.Roll();
        Append(partition, 1);
        await UntilLocalStartAsync(partition, 4);

        Assert.Equal([0], await OffsetsAsync("largest", -3));
        partition.DeleteRecordsBefore(1);
        Assert.Equal([2], await OffsetsAsync("largest", -3));
        partition.DeleteRecordsBefore(3);
        Assert.Equal([4], await OffsetsAsync("largest", -3));
    }

    [Fact]
    public async Task The_largest_timestamp_needs_the_store_only_if_a_remote_record_may_have_it()
    {
        var partition = await FillOnTimeAsync("newest");
        site.Make("newest", StoreOutcome.Fail);
        Assert.Equal([7], await OffsetsAsync("newest", -3));

        partition.Log.Roll();
        using var batch = new RecordBatchBuilder();
        batch.Append(1, null, "late"u8.ToArray());
        partition.Append(batch.ToArray());
        await UntilLocalStartAsync(partition, 8);

        Assert.Equal(ErrorCode.ReplicaNotAvailable, (await FindAsync("newest", -3)).ErrorCode);
    }

    private static ListOffsetsRequest RequestOf(long timestamp, params string[] topics) => new()
    {
        ReplicaId = -1,
        Topics = [.. topics.Select(topic => new ListOffsetsRequest.ListOffsetsTopic { Name = topic, Partitions = [new() { Timestamp = timestamp }] })],
    };

    /// <summary>Fills a topic as if its records were not late. For late ones, the catalog has their arrival instead of their timestamp.</summary>
    private async Task<Partition> FillOnTimeAsync(string topic)
    {
        Partition? filled = null;
        await site.WithAsync("barnabas.log.keep.late.records", "false", async () => filled = await site.FillAsync(topic));
        return filled!;
    }

    private async Task<ListOffsetsResponse.ListOffsetsPartitionResponse> FindAsync(string topic, long timestamp) =>
        (await site.CallAsync(RequestOf(timestamp, topic), 11)).Topics[0].Partitions[0];

    private async Task<List<long>> OffsetsAsync(string topic, params long[] timestamps)
    {
        var found = await Task.WhenAll(timestamps.Select(timestamp => FindAsync(topic, timestamp)));
        Assert.All(found, static one => Assert.Equal(ErrorCode.None, one.ErrorCode));
        return [.. found.Select(static one => one.Offset)];
    }
}
