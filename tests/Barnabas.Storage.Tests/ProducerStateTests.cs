using Barnabas.Protocol.Errors;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class ProducerStateTests
{
    private const long Producer = 42;

    [Fact]
    public void Producers_of_a_log_that_started_over_are_known_after_a_clean_stop()
    {
        using var fixture = new LogFixture();
        fixture.Add(9);
        fixture.Log.Roll();
        fixture.Log.TruncateFullyAndStartAt(0);
        byte[] Batched() => Batch.Of(1, producerId: 7, epoch: 0, sequence: 0);
        Assert.Equal(0, fixture.Append(Batched()).BaseOffset);

        fixture.ReopenAfterCleanStop();

        Assert.True(fixture.Append(Batched()).IsDuplicate);
    }

    [Fact]
    public void Repeated_batch_gets_the_offsets_of_the_first_time()
    {
        using var fixture = new LogFixture();
        for (int i = 0; i < 7; i++)
        {
            Send(fixture, sequence: i * 2, records: 2);
        }

        // The last five batches are remembered: 2 to 6.
        for (int i = 2; i < 7; i++)
        {
            AppendResult again = Send(fixture, sequence: i * 2, records: 2);
            Assert.Equal((ErrorCode.None, true, i * 2L, (i * 2L) + 1), (again.ErrorCode, again.IsDuplicate, again.BaseOffset, again.LastOffset));
        }

        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Send(fixture, sequence: 2, records: 2).ErrorCode);
        Assert.Equal(14, fixture.Log.LogEndOffset);
    }

    [Theory]
    [InlineData(0, 0, 5, ErrorCode.OutOfOrderSequenceNumber)] // a gap
    [InlineData(0, 0, 2, ErrorCode.OutOfOrderSequenceNumber)] // overlaps
    [InlineData(0, 0, 3, ErrorCode.None)]
    [InlineData(0, 1, 0, ErrorCode.None)] // a new epoch starts at 0
    [InlineData(0, 1, 3, ErrorCode.OutOfOrderSequenceNumber)] // a new epoch must start at 0
    [InlineData(1, 0, 3, ErrorCode.InvalidProducerEpoch)] // an old epoch
    [InlineData(1, 0, 0, ErrorCode.InvalidProducerEpoch)]
    public void Next_batch_after_sequences_0_to_2(short epochBefore, short epoch, int sequence, ErrorCode expected)
    {
        using var fixture = new LogFixture();
        Send(fixture, sequence: 0, records: 3, epochBefore);

        AppendResult result = Send(fixture, sequence, records: 1, epoch);

        Assert.Equal(expected, result.ErrorCode);
        Assert.Equal(expected == ErrorCode.None ? 4 : 3, fixture.Log.LogEndOffset);
    }

    [Fact]
    public void Unknown_producer_may_start_with_any_sequence()
    {
        using var fixture = new LogFixture();

        Assert.Equal(ErrorCode.None, Send(fixture, sequence: 17, records: 1).ErrorCode);
    }

    [Fact]
    public void Sequence_wraps_from_the_largest_to_zero()
    {
        using var fixture = new LogFixture();
        Send(fixture, sequence: int.MaxValue - 1, records: 4);

        AppendResult again = Send(fixture, sequence: int.MaxValue - 1, records: 4);

        Assert.Equal((true, 0L), (again.IsDuplicate, again.BaseOffset));
        Assert.Equal(ErrorCode.None, Send(fixture, sequence: 2, records: 1).ErrorCode);
    }

    [Fact]
    public void Missing_sequence_is_an_invalid_record()
    {
        using var fixture = new LogFixture();

        Assert.Equal(ErrorCode.InvalidRecord, fixture.Append(Batch.Of(1, producerId: Producer, epoch: 0, sequence: -1)).ErrorCode);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Producers_survive_a_restart(bool clean)
    {
        using var fixture = new LogFixture();
        Send(fixture, sequence: 0, records: 3, epoch: 2);

        PartitionLog log = clean ? fixture.ReopenAfterCleanStop() : fixture.OpenAfterKill();

        Assert.Equal([new ActiveProducer(Producer, 2, 2, Batch.Time + 2, -1, -1)], log.ActiveProducers());
        Assert.True(log.AppendAsLeader(Batch.Of(3, producerId: Producer, epoch: 2, sequence: 0), 0).IsDuplicate);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, log.AppendAsLeader(Batch.Of(1, producerId: Producer, epoch: 2, sequence: 9), 0).ErrorCode);
        log.CloseHandles();
    }

    [Fact]
    public void Silent_producers_expire()
    {
        using var fixture = new LogFixture();
        Send(fixture, sequence: 0, records: 1);

        fixture.Log.ExpireProducers(Batch.Time + fixture.Context.ProducerIdExpirationMs() - 1);
        Assert.Single(fixture.Log.ActiveProducers());
        fixture.Log.ExpireProducers(Batch.Time + fixture.Context.ProducerIdExpirationMs());

        Assert.Empty(fixture.Log.ActiveProducers());
    }

    [Fact]
    public void Producer_of_old_records_expires_by_when_it_wrote_last()
    {
        using var fixture = new LogFixture();
        byte[] Old() => Batch.Of(1, timestamp: 1000, producerId: Producer, epoch: 0, sequence: 0);
        fixture.Append(Old());

        fixture.Log.ExpireProducers(fixture.Now + fixture.Context.ProducerIdExpirationMs() - 1);
        Assert.True(fixture.Append(Old()).IsDuplicate);
        fixture.Log.ExpireProducers(fixture.Now + fixture.Context.ProducerIdExpirationMs());

        Assert.Empty(fixture.Log.ActiveProducers());
    }

    [Fact]
    public void Producer_that_is_known_only_from_a_marker_expires_by_its_timestamp()
    {
        using var fixture = new LogFixture();
        fixture.Append(Batch.Marker(commit: false, Producer, 3), origin: AppendOrigin.Coordinator);

        fixture.ReopenAfterCleanStop().ExpireProducers(Batch.Time + 1);

        Assert.Equal(ErrorCode.InvalidProducerEpoch, Transactional(fixture, Producer, sequence: 0, records: 1, epoch: 2).ErrorCode);
    }

    [Fact]
    public void Producer_is_known_after_its_records_are_deleted()
    {
        using var fixture = new LogFixture();
        Send(fixture, sequence: 0, records: 2);
        fixture.Log.Roll();

        fixture.Log.DeleteRecords(2);

        Assert.Equal(1, fixture.Log.DeleteOldSegments(fixture.Now));
        Assert.True(Send(fixture, sequence: 0, records: 2).IsDuplicate);
    }

    [Fact]
    public void Abort_marker_keeps_its_offset_and_its_effect_if_the_transaction_index_has_no_room()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        Transactional(fixture, Producer, sequence: 0, records: 1);
        byte[] marker = Batch.Marker(commit: false, Producer, 0);

        disk.Free = marker.Length;
        Assert.Equal(1, fixture.Append(marker, origin: AppendOrigin.Coordinator).BaseOffset);
        disk.Free = long.MaxValue;

        Assert.Equal(2, fixture.Add(1).BaseOffset);
        Assert.Equal(2, Assert.Single(fixture.Log.Committed()).Offset);
    }

    [Fact]
    public void Last_stable_offset_is_within_the_log()
    {
        using var fixture = new LogFixture();
        Transactional(fixture, Producer, sequence: 0, records: 2);
        fixture.Add(3);

        Assert.Equal(ErrorCode.None, fixture.Log.DeleteRecords(4));

        Assert.Equal(4, fixture.Log.LastStableOffset);
    }

    [Fact]
    public void Open_transaction_holds_the_last_stable_offset()
    {
        using var fixture = new LogFixture();
        fixture.Add(2);
        Transactional(fixture, Producer, sequence: 0, records: 2);
        fixture.Add(1);
        Assert.Equal(2, fixture.Log.LastStableOffset);

        AppendResult plain = fixture.Append(Batch.Of(1, producerId: Producer, epoch: 0, sequence: 2));
        AppendResult marker = fixture.Append(Batch.Marker(commit: true, Producer, 0), origin: AppendOrigin.Coordinator);

        Assert.Equal(ErrorCode.InvalidTxnState, plain.ErrorCode);
        Assert.Equal(ErrorCode.None, marker.ErrorCode);
        Assert.Equal(6, fixture.Log.LastStableOffset);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Aborted_transactions_are_found_again(int restart)
    {
        using var fixture = new LogFixture();
        Transactional(fixture, 1, sequence: 0, records: 2);
        Transactional(fixture, 2, sequence: 0, records: 1);
        fixture.Append(Batch.Marker(commit: false, 1, 0), origin: AppendOrigin.Coordinator);
        fixture.Append(Batch.Marker(commit: false, 2, 0), origin: AppendOrigin.Coordinator);
        fixture.Add(1);

        PartitionLog log = restart switch
        {
            0 => fixture.Log,
            1 => fixture.ReopenAfterCleanStop(),
            _ => fixture.OpenAfterKill(),
        };

        using FileRecords records = log.Read(0, 1 << 20, true, long.MaxValue).Records!;
        Assert.Equal([new AbortedTransaction(1, 0, 3, 2), new AbortedTransaction(2, 2, 4, 5)], log.AbortedTransactions(0, records));
        Assert.Equal([new AbortedTransaction(2, 2, 4, 5)], log.AbortedTransactions(4, records));
        log.CloseHandles();
    }

    [Fact]
    public void Markers_of_old_epochs_and_coordinators_are_fenced()
    {
        using var fixture = new LogFixture();
        Transactional(fixture, Producer, sequence: 0, records: 1, epoch: 3);
        fixture.Append(Batch.Marker(true, Producer, 3, coordinatorEpoch: 5), origin: AppendOrigin.Coordinator);

        Assert.Equal(ErrorCode.InvalidProducerEpoch, fixture.Append(Batch.Marker(true, Producer, 2, 5), origin: AppendOrigin.Coordinator).ErrorCode);
        Assert.Equal(ErrorCode.TransactionCoordinatorFenced, fixture.Append(Batch.Marker(true, Producer, 3, 4), origin: AppendOrigin.Coordinator).ErrorCode);
    }

    [Fact]
    public void A_marker_that_comes_again_does_not_end_the_next_transaction()
    {
        using var fixture = new LogFixture();
        Transactional(fixture, Producer, sequence: 0, records: 1);
        Assert.Equal(ErrorCode.None, fixture.Append(Batch.Marker(true, Producer, 1), origin: AppendOrigin.EpochEnd).ErrorCode);
        Assert.Equal(ErrorCode.None, fixture.Append(Batch.Marker(true, Producer, 1), origin: AppendOrigin.EpochEnd).ErrorCode);

        Transactional(fixture, Producer, sequence: 0, records: 1, epoch: 1);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, fixture.Append(Batch.Marker(true, Producer, 1), origin: AppendOrigin.EpochEnd).ErrorCode);
        Assert.Equal(ErrorCode.None, fixture.Append(Batch.Marker(false, Producer, 2), origin: AppendOrigin.EpochEnd).ErrorCode);
    }

    [Fact]
    public void A_transaction_begins_only_with_a_consent_that_still_holds()
    {
        using var fixture = new LogFixture();
        long early = fixture.Log.Producers.AskForTransaction(Producer, 0, firstSequence: 0)!.Value;
        Assert.Equal(ErrorCode.InvalidTxnState, Transactional(fixture, Producer, sequence: 0, records: 1).ErrorCode);

        // The transaction ends while the consent is on its way.
        fixture.Append(Batch.Marker(false, Producer, 0), origin: AppendOrigin.Coordinator);
        Assert.False(fixture.Log.Producers.AdmitTransaction(Producer, early));
        Assert.Equal(ErrorCode.InvalidTxnState, Transactional(fixture, Producer, sequence: 0, records: 1).ErrorCode);

        long next = fixture.Log.Producers.AskForTransaction(Producer, 0, firstSequence: 0)!.Value;
        Assert.Equal(next, fixture.Log.Producers.AskForTransaction(Producer, 0, firstSequence: 0));
        fixture.Log.Producers.AdmitTransaction(Producer, next);
        Assert.Equal(ErrorCode.None, Transactional(fixture, Producer, sequence: 0, records: 1).ErrorCode);
        Assert.Null(fixture.Log.Producers.AskForTransaction(Producer, 0, firstSequence: 0));
    }

    [Fact]
    public void A_batch_that_its_marker_overtakes_opens_no_transaction()
    {
        using var fixture = new LogFixture();
        Transactional(fixture, Producer, sequence: 0, records: 1);
        Assert.Null(fixture.Log.Producers.AskForTransaction(Producer, 0, firstSequence: 1));
        fixture.Append(Batch.Marker(false, Producer, 0), origin: AppendOrigin.Coordinator);
        Assert.Equal(ErrorCode.InvalidTxnState, Transactional(fixture, Producer, sequence: 1, records: 1).ErrorCode);
    }

    [Fact]
    public void A_request_of_another_epoch_does_not_void_a_consent()
    {
        using var fixture = new LogFixture();
        fixture.Log.Producers.AdmitTransaction(Producer, fixture.Log.Producers.AskForTransaction(Producer, 0, firstSequence: 0)!.Value);
        fixture.Log.Producers.AskForTransaction(Producer, 7, firstSequence: 0);
        Assert.Equal(ErrorCode.None, Transactional(fixture, Producer, sequence: 0, records: 1).ErrorCode);
    }

    [Fact]
    public void The_first_records_of_a_new_producer_have_the_first_sequence_numbers()
    {
        using var fixture = new LogFixture();
        fixture.Log.Producers.AdmitTransaction(Producer, fixture.Log.Producers.AskForTransaction(Producer, 0, firstSequence: 0)!.Value);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Transactional(fixture, Producer, sequence: 5, records: 1).ErrorCode);
        Assert.Equal(ErrorCode.None, Transactional(fixture, Producer, sequence: 0, records: 1).ErrorCode);
    }

    [Fact]
    public void Marker_with_a_bumped_epoch_makes_the_next_sequence_zero()
    {
        using var fixture = new LogFixture();
        Transactional(fixture, Producer, sequence: 0, records: 1);
        fixture.Append(Batch.Marker(true, Producer, 1), origin: AppendOrigin.Coordinator);

        Assert.Equal(ErrorCode.InvalidProducerEpoch, Send(fixture, sequence: 1, records: 1, epoch: 0).ErrorCode);
        Assert.Equal(ErrorCode.None, Transactional(fixture, Producer, sequence: 0, records: 1, epoch: 1).ErrorCode);
    }

    [Fact]
    public void Truncation_forgets_what_it_took_away()
    {
        using var fixture = new LogFixture();
        Send(fixture, sequence: 0, records: 2);
        Send(fixture, sequence: 2, records: 2);

        Assert.Equal(ErrorCode.None, fixture.Log.TruncateTo(2));

        Assert.Equal(1, fixture.Log.ActiveProducers().Single().LastSequence);
        Assert.False(Send(fixture, sequence: 2, records: 2).IsDuplicate);
        Assert.Equal(4, fixture.Log.LogEndOffset);
    }

    [Fact]
    public void A_transaction_stays_open_if_all_snapshots_are_deleted_after_a_clean_stop()
    {
        using var fixture = new LogFixture();
        Transactional(fixture, Producer, sequence: 0, records: 2);
        Assert.Equal(ErrorCode.None, fixture.Log.Close());
        Array.ForEach(Directory.GetFiles(fixture.Path, "*.snapshot"), File.Delete);

        PartitionLog log = fixture.Open(clean: true);
        log.CloseHandles();

        Assert.Equal(0, Assert.Single(log.ActiveProducers()).CurrentTransactionStartOffset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_last_five_batches_are_duplicates_after_a_clean_stop(bool hasRolled)
    {
        using var fixture = new LogFixture();
        for (int batch = 0; batch < 7; batch++)
        {
            Send(fixture, sequence: 2 * batch, records: 2);
        }

        if (hasRolled)
        {
            fixture.Log.Roll();
        }

        Assert.Equal(ErrorCode.None, fixture.Log.Close());
        PartitionLog log = fixture.Open(clean: true);
        AppendResult[] retries =
            [.. Enumerable.Range(1, 6).Select(batch => log.AppendAsLeader(Batch.Of(2, producerId: Producer, epoch: 0, sequence: 2 * batch), 0))];
        log.CloseHandles();

        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, retries[0].ErrorCode);
        Assert.Equal([4, 6, 8, 10, 12], retries.Where(static retry => retry.IsDuplicate).Select(static retry => retry.BaseOffset));
        Assert.Equal(13, Assert.Single(log.ActiveProducers()).LastSequence);
    }

    [Fact]
    public void Corrupt_snapshot_is_passed_over()
    {
        using var fixture = new LogFixture();
        Send(fixture, sequence: 0, records: 2);

        PartitionLog log = fixture.OpenAfterKill(damage: directory =>
            SharedFile.WriteAllBytes(Path.Combine(directory, "00000000000000000002.snapshot"), [0, 1, 2, 3]));

        Assert.Equal(1, log.ActiveProducers().Single().LastSequence);
        log.CloseHandles();
    }

    [Theory]
    [InlineData(0, 2, false)]
    [InlineData(2, 2, false)]
    [InlineData(2, 3, false)]
    [InlineData(2, 2, true)]
    public void A_transaction_whose_segment_is_deleted_stays_open_after_a_restart_and_a_kill(int laterRecords, long start, bool isCut)
    {
        using var fixture = new LogFixture();
        Transactional(fixture, Producer, sequence: 0, records: 2);
        fixture.Log.Roll();
        for (int i = 0; i < laterRecords; i++)
        {
            fixture.Add();
        }

        fixture.Log.DeleteRecords(start);
        fixture.Log.DeleteOldSegments(fixture.Now);
        Assert.Equal(1, fixture.Log.SegmentCount);
        if (isCut)
        {
            Assert.Equal(ErrorCode.None, fixture.Log.TruncateTo(3));
        }

        Assert.Single(fixture.ReopenAfterCleanStop().ActiveProducers());
        PartitionLog log = fixture.OpenAfterKill();
        log.CloseHandles();

        Assert.Equal(0, Assert.Single(log.ActiveProducers()).CurrentTransactionStartOffset);
    }

    [Fact]
    public void A_producer_whose_records_are_deleted_is_known_after_a_kill_and_a_restart()
    {
        using var fixture = new LogFixture();
        Send(fixture, sequence: 0, records: 2);
        fixture.Log.DeleteRecords(2);
        fixture.Log.CloseHandles();
        Assert.Equal(ErrorCode.None, fixture.Open(clean: false, logStartOffset: 2).Close());

        PartitionLog log = fixture.Open(clean: true, logStartOffset: 2);
        log.CloseHandles();

        Assert.Equal(1, Assert.Single(log.ActiveProducers()).LastSequence);
    }

    [Fact]
    public void A_cut_at_the_log_start_forgets_the_producers_of_deleted_records()
    {
        using var fixture = new LogFixture();
        Transactional(fixture, Producer, sequence: 0, records: 2);
        fixture.Log.Roll();
        fixture.Add();
        fixture.Log.DeleteRecords(2);
        fixture.Log.DeleteOldSegments(fixture.Now);

        Assert.Equal(ErrorCode.None, fixture.Log.TruncateTo(2));

        Assert.Empty(fixture.ReopenAfterCleanStop().ActiveProducers());
    }

    /// <summary>Some versions of Apache Kafka let a transaction begin in this epoch, and its marker cannot have a higher one.</summary>
    [Fact]
    public void A_transaction_in_the_highest_epoch_can_be_ended()
    {
        using var fixture = new LogFixture();
        Assert.Equal(ErrorCode.None, Transactional(fixture, Producer, sequence: 0, records: 1, epoch: short.MaxValue).ErrorCode);

        Assert.Equal(ErrorCode.None, fixture.Append(Batch.Marker(false, Producer, short.MaxValue), origin: AppendOrigin.EpochEnd).ErrorCode);
    }

    [Fact]
    public void An_open_transaction_does_not_admit_the_records_of_the_next_epoch()
    {
        using var fixture = new LogFixture();
        Transactional(fixture, Producer, sequence: 0, records: 1);
        long? early = fixture.Log.Producers.AskForTransaction(Producer, 1, firstSequence: 0);
        Assert.NotNull(early);

        fixture.Append(Batch.Marker(true, Producer, 1), origin: AppendOrigin.EpochEnd);

        Assert.Equal(ErrorCode.InvalidTxnState, Transactional(fixture, Producer, sequence: 0, records: 1, epoch: 1).ErrorCode);
        Assert.True(fixture.Log.Producers.AdmitTransaction(Producer, early.Value));
        Assert.Equal(ErrorCode.None, Transactional(fixture, Producer, sequence: 0, records: 1, epoch: 1).ErrorCode);
    }

    [Theory]
    [InlineData(1, 2, true)]
    [InlineData(1, 1, false)]
    [InlineData(short.MaxValue, short.MaxValue, true)]
    public void A_marker_that_may_be_of_its_transaction_voids_a_consent(short epoch, short markerEpoch, bool endsEpoch)
    {
        using var fixture = new LogFixture();
        long ticket = fixture.Log.Producers.AskForTransaction(Producer, epoch, firstSequence: 0)!.Value;

        fixture.Append(Batch.Marker(false, Producer, markerEpoch), origin: endsEpoch ? AppendOrigin.EpochEnd : AppendOrigin.Coordinator);

        Assert.False(fixture.Log.Producers.AdmitTransaction(Producer, ticket));
    }

    private static AppendResult Send(LogFixture fixture, int sequence, int records, short epoch = 0) =>
        fixture.Append(Batch.Of(records, producerId: Producer, epoch: epoch, sequence: sequence));

    private static AppendResult Transactional(LogFixture fixture, long producer, int sequence, int records, short epoch = 0) =>
        fixture.Append(Batch.Of(records, producerId: producer, epoch: epoch, sequence: sequence, transactional: true));
}
