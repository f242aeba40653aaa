using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Tests.Support;
using static Barnabas.Storage.Tests.Resuming.ResumingLog;

namespace Barnabas.Storage.Tests.Resuming;

public sealed class UncheckedRecordsTests : IDisposable
{
    private const int Batches = 24;
    private const int Payload = 200;

    private readonly ResumingLog _broker = new();

    public UncheckedRecordsTests()
    {
        _broker.Fill(Batches);
        _broker.SavePoint();
    }

    private PartitionLog Log => _broker.Log;

    public void Dispose() => _broker.Dispose();

    /// <summary>Except in the leader epoch, which no CRC covers, and which a whole scan does not check either.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(8)]
    [InlineData(9)]
    [Slow]
    public void No_read_returns_or_skips_a_batch_with_a_changed_bit(int batch)
    {
        const int LeaderEpochAt = 12;
        byte[] intact = SharedFile.ReadAllBytes(_broker.FirstSegment);
        _broker.Crash();
        foreach (int field in Enumerable.Range(0, RecordBatchHeader.Size + 1).Except(Enumerable.Range(LeaderEpochAt, sizeof(int))))
        {
            int position = (batch * BatchBytes) + field;
            for (int bit = 0; bit < 8; bit++)
            {
                Overwrite(_broker.FirstSegment, position, (byte)(intact[position] ^ (1 << bit)));
                for (long offset = 0; offset < 2 * Batches; offset++)
                {
                    AssertIntactOrRefused(intact, offset, maxBytes: offset % 3 == 0 ? 1 : 3 * BatchBytes, damagedBatch: batch);
                }
            }

            Overwrite(_broker.FirstSegment, position, intact[position]);
        }
    }

    [Fact]
    public void Reader_gets_the_records_before_and_after_a_damaged_batch_and_the_replica_knows()
    {
        _broker.Crash(() => Damage(batch: 10));
        int reports = 0;
        Log.Damage.OnFound = () => reports++;

        Assert.Equal((ErrorCode.None, 10 * BatchBytes), _broker.Fetch(0));
        Assert.Equal((ErrorCode.CorruptMessage, 0), _broker.Fetch(20));
        Assert.Equal((ErrorCode.None, 13 * BatchBytes), _broker.Fetch(22));
        Assert.Equal((0, 1), (Log.Damage.From, reports));
    }

    [Fact]
    public void Damage_stays_hidden_after_a_roll_and_a_clean_restart()
    {
        _broker.Crash(() => Damage(batch: 10));
        Log.Roll();
        _broker.Fill(1);

        _broker.Restart();

        Assert.Equal((ErrorCode.CorruptMessage, 0), _broker.Fetch(20));
    }

    [Fact]
    public void Sealed_segment_that_the_point_has_spared_is_checked_too()
    {
        Log.Roll();
        _broker.Fill(1);
        _broker.SavePoint();

        _broker.Crash(() => Damage(batch: Batches - 1));

        Assert.Equal((ErrorCode.CorruptMessage, 0), _broker.Fetch(2 * (Batches - 1)));
    }

    [Fact]
    public void Background_check_finds_damage_that_nobody_reads()
    {
        _broker.Crash(() => Damage(batch: 10));
        Assert.Null(Log.Damage.From);

        _broker.Tick(30);

        Assert.Equal(0, Log.Damage.From);
        Assert.Single(_broker.Files("*.unchecked.deleted"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Next_start_knows_of_found_damage_at_once_unless_the_file_was_replaced(bool isReplaced)
    {
        byte[] intact = SharedFile.ReadAllBytes(_broker.FirstSegment);
        _broker.Crash(() => Damage(batch: 10));
        _broker.Tick(30);
        _broker.Manager.Shutdown(brokerEpoch: 1);

        _broker.Crash(isReplaced ? () => Overwrite(_broker.FirstSegment, 0, intact) : null);

        Assert.Equal(isReplaced ? null : 0, Log.Damage.From);
        Assert.Equal(isReplaced ? 0 : 1, _broker.Files("*.suspect.deleted").Length);
    }

    [Fact]
    public void Compaction_stops_at_a_changed_offset_until_the_repair()
    {
        const int SecondLowestOffsetByte = 6;
        using var broker = new ResumingLog(KeyedLog.Config with { SegmentBytes = 1 << 20 });
        broker.Fill(Batches);
        broker.SavePoint();
        broker.Crash(() => Overwrite(broker.FirstSegment, (10 * BatchBytes) + SecondLowestOffsetByte, 1));

        Assert.False(Compact());
        Assert.Equal(0, broker.Log.Damage.From);

        broker.Log.TruncateTo(0);
        broker.Fill(Batches);
        Assert.True(Compact());

        bool Compact()
        {
            broker.Log.UpdateHighWatermark(broker.Log.LogEndOffset);
            return broker.Log.RollAndCompact(Batch.Time);
        }
    }

    [Fact]
    public void Network_thread_reads_again_once_the_background_check_is_done()
    {
        _broker.Crash();
        using (DiskWaits.Refuse())
        {
            Assert.Throws<DiskWaitException>(() => _broker.Fetch(0));
        }

        _broker.Tick(30);

        Assert.Empty(_broker.Files("*.unchecked.deleted"));
        using (DiskWaits.Refuse())
        {
            Assert.Equal((ErrorCode.None, Batches * BatchBytes), _broker.Fetch(0));
        }
    }

    [Fact]
    public void Records_that_replace_damaged_ones_are_served()
    {
        _broker.Crash(() => Damage(batch: 10));

        Log.TruncateTo(10);
        _broker.Fill(20, prefix: "longer");

        Assert.Equal(50, LogFixture.ReadAll(Log).Count);
        Assert.Null(Log.Damage.From);
    }

    [Fact]
    public void Repair_leaves_nothing_to_check()
    {
        _broker.Crash(() => Damage(batch: 10));
        _broker.Tick(30);

        Log.TruncateTo(Log.Damage.From!.Value);

        Assert.Empty(_broker.Files("*.unchecked.deleted"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deleting_the_offset_index_cuts_the_damage_off(bool isStopClean)
    {
        _broker.Crash(() => Damage(batch: 10));
        if (isStopClean)
        {
            _broker.Manager.Shutdown(brokerEpoch: 1);
        }

        _broker.Crash(() => File.Delete(_broker.Files("*.index").Single()));

        Assert.Equal((20, true), (LogFixture.ReadAll(Log).Count, Log.WasDamaged));
        Assert.Single(Directory.GetDirectories(Log.Home!.DirectoryPath, "*-stray"));
    }

    private void Damage(int batch) => Overwrite(_broker.FirstSegment, (batch * BatchBytes) + Payload, 0xff);

    private void AssertIntactOrRefused(byte[] intact, long offset, int maxBytes, int damagedBatch)
    {
        LogReadResult read = Log.Read(offset, maxBytes, minOneMessage: true, long.MaxValue);
        using FileRecords? records = read.Records;
        if (records is null)
        {
            // The batches that share an index entry with the damaged one are found through its header.
            Assert.Equal(ErrorCode.CorruptMessage, read.ErrorCode);
            Assert.InRange(offset / 2, damagedBatch, damagedBatch + 4);
            return;
        }

        byte[] sent = new byte[records.Length];
        records.Read(0, sent);
        Assert.True(intact.AsSpan((int)(offset / 2) * BatchBytes).StartsWith(sent), $"A read at offset {offset} has returned other bytes.");
    }
}
