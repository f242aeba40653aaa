using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class FollowerAppendTests
{
    private static readonly int Size = Batch.Of(1).Length;

    [Theory]
    [InlineData(0, CompressionCodec.None)]
    [InlineData(0, CompressionCodec.Gzip)]
    [InlineData(1, CompressionCodec.None)]
    [InlineData(1, CompressionCodec.Gzip)]
    [InlineData(1, CompressionCodec.Snappy)]
    public void Old_formats_are_copied_unchanged(sbyte magic, CompressionCodec codec)
    {
        using var follower = new LogFixture(new LogConfig { SegmentBytes = 200, IndexIntervalBytes = 0 });
        using var copy = new LogFixture(new LogConfig { SegmentBytes = 300 });
        byte[] fetched = [.. Old(magic, codec, 0), .. Old(magic, codec, 3), .. Old(magic, codec, 6), .. Batch.Of(2, Batch.Time + 100, baseOffset: 9, leaderEpoch: 4)];

        AppendResult result = follower.Log.AppendAsFollower((byte[])[.. fetched, .. Old(magic, codec, 11)[..20]]);
        while (LogCopy.Next(follower.Log, copy.Log, 100) is (ErrorCode.None, > 0))
        {
        }

        Assert.Equal((ErrorCode.None, 10L, fetched.Length), (result.ErrorCode, result.LastOffset, result.SizeInBytes));
        foreach (LogFixture fixture in new[] { follower, copy })
        {
            Assert.Equal(fetched, BytesOf(fixture));
            Assert.Equal([new(4, 9)], fixture.Log.Epochs.Entries);
            Assert.Equal(magic == 0 ? 9 : 4, fixture.Log.FetchOffsetByTimestamp(Batch.Time + 4).Offset);
            PartitionLog recovered = fixture.OpenAfterKill(recoveryPoint: 0);
            recovered.CloseHandles();
            Assert.Equal((11L, 0L), (recovered.LogEndOffset, recovered.Recovery!.BytesTruncated));
        }
    }

    [Fact]
    public void Segment_starts_with_the_first_record_inside_a_compressed_message()
    {
        using var fixture = new LogFixture(new LogConfig { SegmentBytes = 100 });

        fixture.Log.AppendAsFollower((byte[])[.. Old(1, CompressionCodec.Gzip, 0), .. Old(1, CompressionCodec.Gzip, 3)]);

        Assert.Equal(3, fixture.Log.ActiveSegmentBaseOffset);
    }

    [Fact]
    public void Copy_of_a_log_that_starts_inside_a_compressed_message_begins_with_that_message()
    {
        using var original = new LogFixture();
        using var copy = new LogFixture();
        original.Log.AppendAsFollower((byte[])[.. Old(1, CompressionCodec.Gzip, 0), .. Old(1, CompressionCodec.Gzip, 3)]);
        original.Log.UpdateHighWatermark(6);
        original.Log.DeleteRecords(4);

        Assert.Equal(ErrorCode.None, LogCopy.Next(original.Log, copy.Log, 1000).Error);

        Assert.Equal((3L, 6L), (copy.Log.FirstSegmentBaseOffset, copy.Log.LogEndOffset));
    }

    [Fact]
    public void Old_message_with_a_wrong_checksum_length_or_offset_is_refused()
    {
        using var fixture = new LogFixture();
        byte[] message = Old(1, CompressionCodec.Gzip, 0);
        byte[] damaged = [.. message[..^1], (byte)~message[^1]];
        byte[] tooShort = [.. message[..8], 0, 0, 0, 3, .. message[12..]];

        Assert.Equal(ErrorCode.CorruptMessage, fixture.Log.AppendAsFollower(damaged).ErrorCode);
        Assert.Equal(ErrorCode.CorruptMessage, fixture.Log.AppendAsFollower(tooShort).ErrorCode);
        Assert.Equal(ErrorCode.None, fixture.Log.AppendAsFollower(message).ErrorCode);
        Assert.Equal(ErrorCode.OffsetOutOfRange, fixture.Log.AppendAsFollower(message).ErrorCode);
    }

    [Fact]
    public void Return_to_an_old_format_ends_the_known_epochs()
    {
        using var fixture = new LogFixture();

        fixture.Log.AppendAsFollower((byte[])[.. Batch.Of(3, leaderEpoch: 1), .. Old(1, CompressionCodec.None, 3), .. Batch.Of(1, baseOffset: 6, leaderEpoch: 5)]);

        Assert.Equal([new(5, 6)], fixture.ReopenAfterCleanStop().Epochs.Entries);
    }

    [Fact]
    public void Recovery_does_not_give_old_messages_the_epoch_of_the_batches_before_them()
    {
        using var fixture = new LogFixture();
        fixture.Log.AppendAsFollower((byte[])[.. Batch.Of(3, leaderEpoch: 1), .. Old(1, CompressionCodec.None, 3)]);

        PartitionLog recovered = fixture.OpenAfterKill(recoveryPoint: 0);
        recovered.CloseHandles();

        Assert.Empty(recovered.Epochs.Entries);
    }

    [Fact]
    public void Copy_of_a_log_that_has_returned_to_an_old_format_gets_to_the_end()
    {
        using var original = new LogFixture();
        using var copy = new LogFixture();
        original.Log.AppendAsFollower((byte[])[.. Fetch(0, 1, 2), .. Old(1, CompressionCodec.Gzip, 3)]);

        for (int i = 0; i < 4; i++)
        {
            Assert.Equal(ErrorCode.None, LogCopy.Next(original.Log, copy.Log, 1).Error);
        }

        Assert.Equal(BytesOf(original), BytesOf(copy));
    }

    [Fact]
    public void Copy_drops_old_messages_that_the_original_has_replaced()
    {
        using var original = new LogFixture();
        using var copy = new LogFixture();
        original.Log.AppendAsFollower((byte[])[.. Old(1, CompressionCodec.Gzip, 0), .. Old(1, CompressionCodec.Gzip, 3)]);
        LogCopy.Next(original.Log, copy.Log, 1000);
        original.Log.TruncateTo(3);
        original.Log.AppendAsFollower(Fetch(3, 4, 5, 6));

        Assert.Equal(ErrorCode.None, LogCopy.Next(original.Log, copy.Log, 1000).Error);

        Assert.Equal(BytesOf(original), BytesOf(copy));
    }

    [Fact]
    public void Copy_takes_nothing_that_was_read_while_the_original_was_truncated()
    {
        var disk = new FaultyDisk();
        using var original = new LogFixture();
        using var copy = new LogFixture(disk: disk);
        original.Log.AppendAsFollower((byte[])[.. Old(1, CompressionCodec.Gzip, 0), .. Old(1, CompressionCodec.Gzip, 3)]);
        LogCopy.Next(original.Log, copy.Log, 1000);
        disk.HasRead = _ =>
        {
            disk.HasRead = null;
            original.Log.TruncateTo(3);
            original.Log.AppendAsFollower(Fetch(3, 4, 5, 6));
        };

        LogCopy.Next(original.Log, copy.Log, 1000);
        LogCopy.Next(original.Log, copy.Log, 1000);

        Assert.Equal(7, copy.Log.LogEndOffset);
        Assert.Equal(BytesOf(original), BytesOf(copy));
    }

    [Fact]
    public void Batches_of_an_epoch_after_that_of_the_leader_are_left_out()
    {
        using var fixture = new LogFixture();
        fixture.Log.Follow(4);
        byte[] later = Batch.Of(1, baseOffset: 2, leaderEpoch: 5);
        byte[] fetched = [.. Batch.Of(2, leaderEpoch: 4), .. later];

        Assert.Equal(ErrorCode.None, fixture.Log.AppendAsFollower(fetched, leaderEpoch: 4).ErrorCode);
        Assert.Equal(ErrorCode.FencedLeaderEpoch, fixture.Log.AppendAsFollower(later, leaderEpoch: 4).ErrorCode);

        Assert.Equal((2, 4), (fixture.Log.LogEndOffset, fixture.Log.Epochs.LatestEpoch));
    }

    [Fact]
    public void Batch_above_max_message_bytes_is_copied()
    {
        using var fixture = new LogFixture(new LogConfig { MaxMessageBytes = 100 });

        Assert.Equal(ErrorCode.None, fixture.Log.AppendAsFollower(Batch.Of(1, valueSize: 1000)).ErrorCode);

        Assert.Equal(1, fixture.Log.LogEndOffset);
    }

    [Fact]
    public void Fetch_that_is_larger_than_a_segment_is_spread_over_several()
    {
        using var fixture = new LogFixture(new LogConfig { SegmentBytes = 3 * Size });
        fixture.Log.AppendAsFollower(Fetch(0));
        byte[] large = Batch.Of(1, valueSize: 10 * Size, baseOffset: 8, leaderEpoch: 0);

        AppendResult result = fixture.Log.AppendAsFollower((byte[])[.. Fetch(1, 2, 3, 4, 5, 6, 7), .. large, .. Fetch(9)]);

        Assert.Equal((ErrorCode.None, 1L, 9L), (result.ErrorCode, result.BaseOffset, result.LastOffset));
        Assert.Equal([0, 3, 6, 8, 9], BaseOffsets(fixture));
        Assert.Equal(10, LogFixture.ReadAll(fixture.ReopenAfterCleanStop()).Count);
    }

    [Fact]
    public void Gaps_of_a_compacted_leader_are_inside_segments_unless_they_exceed_one()
    {
        using var fixture = new LogFixture(new LogConfig { SegmentBytes = 2 * Size });
        const long Far = 3L * int.MaxValue;

        Assert.Equal(ErrorCode.None, fixture.Log.AppendAsFollower(Fetch(1, 5, 20, Far)).ErrorCode);

        Assert.Equal([0, 6, Far], BaseOffsets(fixture));
        Assert.Equal([1, 5, 20, Far], LogFixture.ReadAll(fixture.Log).Select(static record => record.Offset));
    }

    [Fact]
    public void Disk_that_fills_up_between_two_segments_leaves_a_result_that_fits_the_log()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(new LogConfig { SegmentBytes = 2 * Size }, disk);
        disk.Free = 2 * Size;

        AppendResult result = fixture.Log.AppendAsFollower(Fetch(0, 1, 2, 3));

        Assert.Equal((ErrorCode.None, 1L, 2L), (result.ErrorCode, result.LastOffset, fixture.Log.LogEndOffset));
        Assert.Equal(ErrorCode.KafkaStorageError, fixture.Log.AppendAsFollower(Fetch(2, 3)).ErrorCode);
    }

    private static byte[] Fetch(params long[] offsets) => [.. offsets.SelectMany(static offset => Batch.Of(1, baseOffset: offset, leaderEpoch: 0))];

    /// <summary>Three records, each with the timestamp <see cref="Batch.Time"/> plus its offset.</summary>
    private static byte[] Old(sbyte magic, CompressionCodec codec, long offset) =>
        LegacyConverter.DownConvert(Batch.Of(3, Batch.Time + offset, codec: codec, baseOffset: offset), magic, 0, 1 << 20);

    private static IEnumerable<string> SegmentsOf(LogFixture fixture) => fixture.Files().Where(static name => name.EndsWith(".log", StringComparison.Ordinal));

    private static IEnumerable<long> BaseOffsets(LogFixture fixture) =>
        SegmentsOf(fixture).Select(static name => long.Parse(name[..^4], System.Globalization.CultureInfo.InvariantCulture));

    private static byte[] BytesOf(LogFixture fixture) => [.. SegmentsOf(fixture).SelectMany(name => SharedFile.ReadAllBytes(Path.Combine(fixture.Path, name)))];
}
