using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Simulation.Replication;
using Barnabas.Storage;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 has copied a log whose first known epoch is 10, from offset 20, and then leads epoch 11. Broker 2 returns with records of epoch 6.</summary>
public sealed class DivergenceTests : IDisposable
{
    private const int Returning = 2, Consumer = -1, OldEpoch = 6, FirstEpoch = 10, Epoch = 11;
    private const long FirstOffset = 20;

    private readonly Partition _leader = Open(broker: 1);
    private readonly Partition _follower = Open(Returning);

    public void Dispose()
    {
        _leader.Log.Close();
        _follower.Log.Close();
    }

    [Theory]
    [InlineData(0, 1, 0)]
    [InlineData(5, 6, 4)]
    [InlineData(5, FirstOffset, 4)]
    [InlineData(5, FirstOffset + 1, 4)]
    public void Follower_with_records_in_a_gap_at_the_start_has_to_start_over(long start, long offset, long cut)
    {
        LeadCompactedLog(start);

        Assert.Equal((OldEpoch, cut), Fetch(Returning, offset, OldEpoch).DivergingEpoch);
    }

    [Theory]
    [InlineData(Returning, 5, OldEpoch)] // It has nothing in the gap.
    [InlineData(Returning, 8, FirstEpoch)] // The same leader wrote its records and the first batch.
    [InlineData(Consumer, 8, OldEpoch)]
    public void Gap_at_the_start_does_not_concern_other_fetchers(int replica, long offset, int lastEpoch)
    {
        LeadCompactedLog(start: 5);

        var result = Fetch(replica, offset, lastEpoch);

        Assert.Equal((ErrorCode.None, null), (result.Error, result.DivergingEpoch));
    }

    [Fact]
    public void Follower_keeps_messages_of_an_old_format_before_the_first_epoch()
    {
        Copy(_leader, LegacyConverter.DownConvert(Batch(0, (int)FirstOffset, FirstEpoch), magic: 1, fetchOffset: 0, maxBytes: 10_000));
        LeadCompactedLog(start: 0);

        Assert.Equal((OldEpoch, FirstOffset), Fetch(Returning, FirstOffset + 1, OldEpoch).DivergingEpoch);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(8)]
    public void Returning_follower_keeps_neither_records_nor_producers_whatever_its_high_watermark(long highWatermark)
    {
        byte[] batches = [.. Enumerable.Range(0, 8).SelectMany(static offset => Batch(offset, 1, OldEpoch, producerId: 100 + offset))];
        Assert.Equal(ErrorCode.None, _follower.AsFollower.Append(batches, FirstEpoch, highWatermark, logStart: 0));
        _follower.Follow(State(leader: 1, Epoch));
        LeadCompactedLog(start: 5);
        var followed = FollowerLog.Begin(_follower, Epoch);

        var (epoch, end) = Assert.NotNull(Fetch(Returning, followed.Offset, followed.LastEpoch).DivergingEpoch);
        Assert.Equal(ErrorCode.None, FollowerLog.Take(_follower, followed, new() { LogStartOffset = 5, DivergingEpoch = new() { Epoch = epoch, EndOffset = end } }));
        followed = FollowerLog.Begin(_follower, Epoch);
        Assert.Equal(ErrorCode.OffsetOutOfRange, Fetch(Returning, followed.Offset, followed.LastEpoch).Error);
        Assert.Equal(ErrorCode.None, FollowerLog.AlignStart(_follower, followed, leaderStart: 5));

        Assert.Equal((5, 5), (_follower.Log.LogStartOffset, _follower.Log.LogEndOffset));
        Assert.Empty(_follower.Log.ActiveProducers());
    }

    private static Partition Open(int broker)
    {
        var log = PartitionLog.Open(new()
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(TimeProvider.System, new Random(1)) { Disk = new MemoryDisk(TimeProvider.System), Background = static work => work() },
        });
        var partition = new Partition(new("t", 0), Guid.NewGuid(), log, 0, StandaloneReplication.Of(broker, TimeProvider.System, Threads.System));
        partition.Follow(State(leader: 3, FirstEpoch));
        return partition;
    }

    private static PartitionRegistration State(int leader, int epoch) =>
        new() { Replicas = [1, 2, 3], Directories = [Guid.Empty, Guid.Empty, Guid.Empty], Isr = [leader], Leader = leader, LeaderEpoch = epoch, PartitionEpoch = epoch };

    private static byte[] Batch(long baseOffset, int count, int epoch, long producerId = -1)
    {
        RecordBatchOptions options = new() { BaseOffset = baseOffset, PartitionLeaderEpoch = epoch };
        using var batch = new RecordBatchBuilder(producerId < 0 ? options : options with { ProducerId = producerId, ProducerEpoch = 0, BaseSequence = 0 });
        for (int i = 0; i < count; i++)
        {
            batch.Append(1, null, new byte[5]);
        }

        return batch.ToArray();
    }

    private static void Copy(Partition partition, byte[] batches) =>
        Assert.Equal(ErrorCode.None, partition.AsFollower.Append(batches, FirstEpoch, highWatermark: 0, logStart: 0));

    private void LeadCompactedLog(long start)
    {
        if (start > 0)
        {
            Assert.Equal(ErrorCode.None, _leader.AsFollower.StartOver(start, FirstEpoch));
        }

        Copy(_leader, Batch(FirstOffset, 3, FirstEpoch));
        _leader.Lead(State(leader: 1, Epoch));
    }

    private FetchPartitionResult Fetch(int replica, long offset, int lastEpoch)
    {
        var asked = new FetchedPartition(FetchKey.ByName("t", 0)) { CurrentLeaderEpoch = Epoch, FetchOffset = offset, LastFetchedEpoch = lastEpoch };
        var result = _leader.Read(asked, 0, atLeastOneBatch: false, new FetchLimits(0, 0, IsolationLevel.ReadUncommitted, AtLeastOneBatch: false, replica));
        FetchReader.ReleaseRecords([(asked, result)]);
        return result;
    }
}
