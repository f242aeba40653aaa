using System.Buffers.Binary;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Compaction;

public sealed class FaultyBatchTests
{
    [Theory]
    [InlineData(0, CleanupPolicy.Compact, TopicCompression.Producer)]
    [InlineData(9, CleanupPolicy.Compact, TopicCompression.Producer)]
    [InlineData(0, CleanupPolicy.Delete, TopicCompression.Gzip)]
    [InlineData(9, CleanupPolicy.Delete, TopicCompression.Gzip)]
    internal void Wrong_offset_delta_is_corrected_wherever_records_are_decoded(int delta, CleanupPolicy policy, TopicCompression compression)
    {
        using var fixture = new LogFixture(new LogConfig { CleanupPolicy = policy, CompressionType = compression });

        Assert.Equal(ErrorCode.None, fixture.Append(WithSecondDelta(1)).ErrorCode);
        Assert.Equal(ErrorCode.None, fixture.Append(WithSecondDelta(delta)).ErrorCode);

        fixture.Log.UpdateHighWatermark(fixture.Log.LogEndOffset);
        Assert.Equal([(0, "a", "1"), (1, "b", "1"), (2, "a", "1"), (3, "b", "1")], fixture.Log.Committed());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(9)]
    public void Cleaner_keeps_a_batch_with_wrong_offsets_and_the_tombstones_of_its_keys(int delta)
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        PartitionLog log = fixture.Log;
        Assert.Equal(ErrorCode.None, log.AppendAsFollower(WithSecondDelta(delta)).ErrorCode);
        log.Put(Batch.Time, ("a", null), ("b", "2"), ("c", "1"), ("d", null));
        log.Put(Batch.Time, ("c", "2"));

        Assert.True(log.RollAndCompact(fixture.Now));
        fixture.Clock.Advance(TimeSpan.FromMilliseconds(KeyedLog.Config.DeleteRetentionMs));
        log.Put(Batch.Time, ("e", "1"));
        Assert.True(log.RollAndCompact(fixture.Now));

        Assert.Equal([(0, "a", "1"), (delta, "b", "1"), (2, "a", null), (3, "b", "2"), (6, "c", "2"), (7, "e", "1")], log.Committed());
        Assert.Single(fixture.Lines.Texts, static line => line.Contains("faulty batch that ends at offset 1", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Cleaner_keeps_a_batch_that_cannot_be_decompressed(bool isOldFormat)
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        byte[] batch = Batch.Of(1);
        if (isOldFormat)
        {
            batch = Protocol.Records.Legacy.LegacyConverter.DownConvert(batch, 1, 0, 1 << 20);
            batch[RecordBatchHeader.MagicOffset + 1] = (byte)CompressionCodec.Gzip;
            BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(RecordBatchHeader.LogOverhead), Crc32.Compute(batch.AsSpan(RecordBatchHeader.MagicOffset)));
        }
        else
        {
            batch[RecordBatchHeader.AttributesOffset + 1] = (byte)CompressionCodec.Gzip;
            RecordBatchStamp.RenewCrc(batch);
        }

        Assert.Equal(ErrorCode.None, fixture.Log.AppendAsFollower(batch).ErrorCode);
        fixture.Log.Put(Batch.Time, ("a", "1"));
        fixture.Log.Put(Batch.Time, ("a", "2"));

        Assert.True(fixture.Log.RollAndCompact(fixture.Now));

        Assert.Equal([(2, "2")], LogFixture.ReadAll(fixture.Log, from: 1));
        Assert.Equal(batch, SharedFile.ReadAllBytes(Path.Combine(fixture.Path, "00000000000000000000.log"))[..batch.Length]);
    }

    [Fact]
    public void Last_batch_of_a_run_keeps_its_header_so_that_a_follower_reaches_the_end()
    {
        using var leader = new LogFixture(KeyedLog.Config);
        using var follower = new LogFixture(KeyedLog.Config);
        leader.Log.Put(Batch.Time, ("a", "1"));
        Assert.Equal(ErrorCode.None, leader.Log.AppendAsFollower(Batch.Of(2, keys: false, baseOffset: 1, leaderEpoch: 0)).ErrorCode);
        leader.Log.UpdateHighWatermark(3);

        Assert.True(leader.Log.RollAndCompact(leader.Now));
        LogCopy.Next(leader.Log, follower.Log, 1000);

        Assert.Equal(3, follower.Log.LogEndOffset);
        Assert.Equal([(0, "a", "1")], leader.Log.Committed());
    }

    /// <summary>A batch with the keys a and b and a right checksum.</summary>
    private static byte[] WithSecondDelta(int delta)
    {
        byte[] batch = KeyedLog.BatchOf(RecordBatchOptions.Default, Batch.Time, ("a", "1"), ("b", "1"));

        // Both records have the same size. The delta follows a byte each of length, attributes and timestamp.
        batch[RecordBatchHeader.Size + ((batch.Length - RecordBatchHeader.Size) / 2) + 3] = (byte)(delta << 1);
        RecordBatchStamp.RenewCrc(batch);
        return batch;
    }
}
