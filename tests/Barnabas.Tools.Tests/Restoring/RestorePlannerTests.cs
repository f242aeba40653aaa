using System.Text;
using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Record = Barnabas.Protocol.Records.Record;

namespace Barnabas.Tools.Tests.Restoring;

public sealed class RestorePlannerTests
{
    private static readonly Guid Orders = IdOf(1);
    private static readonly Guid Plain = IdOf(2);
    private static readonly RestoreTarget Target = new("new", IdOf(9), null, 5000);

    private static readonly ClusterBackup Cluster = new()
    {
        WriterEpoch = 0,
        ClusterId = "old",
        Features = new Dictionary<string, short> { ["metadata.version"] = 30 },
        Brokers = [1, 2, 3],
        NextProducerId = 2000,
        Topics =
        [
            Topic("orders", Orders) with { Settings = new Dictionary<string, string> { ["remote.storage.enable"] = " TRUE " } },
            Topic("plain", Plain),
            Topic("__consumer_offsets", IdOf(3)),
            Topic("__remote_log_metadata", IdOf(4)),
            Topic("__transaction_state", IdOf(5)),
            Topic("_schemas", IdOf(6)),
        ],
        BrokerSettings = new Dictionary<string, string>(),
        GroupSettings = [],
        ClientMetrics = [],
        Acls = [],
        Quotas = [],
        Omitted = [],
    };

    /// <summary>The copy has segments up to offset 50 and packs up to 90. A deletion of records may be removing the damaged segment.</summary>
    [Theory]
    [InlineData(20, 20, true)]
    [InlineData(20, 60, false)]
    [InlineData(56, 20, false)]
    public void Damaged_segment_counts_only_if_a_point_lacks_offsets_that_it_may_have(long segment, long hole, bool counts)
    {
        string key = ObjectKeys.Of(new SegmentKey(new RemotePartition("orders", Orders, 0), segment, IdOf(7), ObjectSuffix.Log));
        var log = new PlannedLog(Orders, 0, 0, 50, []) { Packed = new LogCopy(1, 0, 50, 90) };
        var report = new PartitionReport("orders", 0, true, 0, 90, [new Hole(hole, hole + 10)], 10);
        var facts = new RestoreFacts(Cluster) { DamagedObjects = [key] };

        var damage = RestoreWarnings.OfDamage(facts, [new PartitionPlan(log, 0, new EpochHistory([], 50), report, [])], isCopy: true);

        Assert.Equal(counts, damage.Any(sentence => sentence.StartsWith(key, StringComparison.Ordinal)));
    }

    [Fact]
    public void Overlapping_segments_come_back_up_to_the_last_and_the_rest_counts_as_lost()
    {
        RestorePlan plan = Plan(Facts([(0, 0), (1, 150)], Segment(0, 99, (0, 0)), Segment(80, 199, (0, 80), (1, 150))) with
        {
            Positions = [new(Orders, 0, 1, 10, 250), new(Orders, 0, 1, 0, 240)],
        });
        Assert.Equal((10, 200, 50), Summary(plan));
        Assert.Empty(plan.Report.Partitions[0].Holes);
        Assert.Equal(80, plan.Logs[0].After!.StartOffset);
    }

    /// <summary>Otherwise Apache Kafka would find no segment for offsets 60 to 99.</summary>
    [Fact]
    public void A_segment_within_another_is_recorded_before_it()
    {
        RemoteSegment outer = Segment(0, 99, (0, 0));
        RemoteSegment inner = Segment(40, 59, (0, 40));
        RestorePlan plan = Plan(Facts([(0, 0)], outer, inner));
        byte[] batch = Assert.Single(plan.Logs.Single(static log => log.TopicId == Target.MetadataTopicId).Batches);
        Assert.InRange(PlaceOf(inner), 0, PlaceOf(outer));

        int PlaceOf(RemoteSegment segment) => batch.AsSpan().IndexOf(RemoteMetadataRecords.Added(segment));
    }

    [Theory]
    [InlineData(0, 0, 24, true)]
    [InlineData(0, 0, 19, false)]
    [InlineData(1, 0, 24, false)]
    [InlineData(0, 1, 24, false)]
    public void Only_a_different_second_upload_of_one_broker_and_epoch_is_reported(int broker, int epoch, long last, bool isReported)
    {
        RemoteSegment[] first = [Segment(0, 9, (0, 0)), Segment(10, 19, (0, 10)), Segment(20, 59, (0, 20))];
        RemoteSegment second = Segment(10, last, (epoch, 10)) with { Id = IdOf(999), BrokerId = broker, EventTimestampMs = 1 };

        RestorePlan plan = Plan(Facts(epoch == 0 ? [(0, 0)] : [(0, 0), (epoch, 10)], [.. first, second]));

        string? warning = plan.Report.Warnings.SingleOrDefault(static warning => warning.Contains("uploaded twice"));
        Assert.Equal(isReported ? $"{ObjectKeys.StemOf(first[1])} {ObjectKeys.StemOf(first[2])}" : null, warning?.Split(": ")[^1]);
    }

    [Fact]
    public void The_history_of_the_latest_epoch_wins_over_a_longer_one()
    {
        RestorePlan plan = Plan(Facts([(0, 0), (7, 60)], Segment(0, 99, (0, 0)), Segment(100, 499, (0, 100)), Segment(60, 119, (7, 60))));
        Assert.Equal((0, 120, 0), Summary(plan));
        Assert.Empty(plan.Report.Partitions[0].Holes);
        Assert.Contains(plan.Report.Warnings, static warning => warning.StartsWith("orders-0 has 2 segments with records"));
        Assert.Equal(1007, plan.Cluster.Topics[0].Partitions[0].LeaderEpoch);
    }

    [Fact]
    public void A_segment_of_another_history_fills_no_hole_and_the_start_stays_before_it()
    {
        RestorePlan plan = Plan(Facts([(0, 0), (2, 100)], Segment(0, 99, (0, 0)), Segment(100, 199, (1, 100)), Segment(200, 299, (2, 200))));
        Assert.Equal((0, 300, 100), Summary(plan));
        Assert.Equal([new Hole(100, 200)], plan.Report.Partitions[0].Holes);
    }

    [Fact]
    public void Segments_that_expired_after_the_backup_are_no_hole()
    {
        RestorePlan plan = Plan(Facts([(0, 0)], Segment(100, 199, (0, 100))) with { Positions = [new(Orders, 0, 0, 20, 200)] });
        Assert.Equal((100, 200, 80), Summary(plan));
        Assert.Empty(plan.Report.Partitions[0].Holes);
    }

    [Fact]
    public void Deleted_records_stay_deleted_although_their_segment_is_there()
    {
        RestorePlan plan = Plan(Facts([(0, 0)], Segment(0, 99, (0, 0))) with { Positions = [new(Orders, 0, 0, 100, 130)] });
        Assert.Equal((130, 130, 30), Summary(plan));
        Assert.Null(plan.Logs[0].After);
    }

    [Fact]
    public void The_start_of_a_deposed_leader_hides_no_records()
    {
        RestorePlan plan = Plan(Facts([(3, 0)], Segment(0, 99, (3, 0))) with { Positions = [new(Orders, 0, 2, 90, 95), new(Orders, 0, 3, 5, 100)] });
        Assert.Equal((5, 100, 0), Summary(plan));
    }

    [Theory]
    [InlineData(50, 0, 50, 0)]
    [InlineData(60, 0, 60, 0)]
    [InlineData(61, 0, 61, -1)]
    [InlineData(100, 4, 100, 4)]
    [InlineData(100, 5, 100, -1)]
    [InlineData(130, 4, 100, -1)]
    [InlineData(-1, -1, -1, -1)]
    public void A_committed_offset_stays_in_the_log_and_keeps_only_an_epoch_that_the_log_has_there(long offset, int epoch, long restored, int restoredEpoch)
    {
        RestoreFacts facts = Facts([(0, 0), (4, 60)], Segment(0, 99, (0, 0), (4, 60))) with { Offsets = [Committed(Orders, offset, epoch)] };
        SavedOffsets saved = Assert.Single(RestorePlanner.Plan(facts, Target).Offsets[0].Groups);
        Assert.Equal([new SavedOffset(0, restored, restoredEpoch, "note")], saved.Offsets);
    }

    [Theory]
    [InlineData(10, 40)]
    [InlineData(55, 55)]
    [InlineData(long.MaxValue, 40)]
    public void An_untiered_topic_goes_on_after_its_old_records_and_its_group_starts_there(long committed, long start)
    {
        RestorePlan plan = Plan(new RestoreFacts(Cluster) { Positions = [new(Plain, 0, 0, 0, 40)], Offsets = [Committed(Plain, committed, 0)] });
        Assert.Equal((start, start), (plan.Logs[1].Start, plan.Logs[1].LocalStart));
        Assert.Equal([new OffsetReport("billing", "plain", 0, committed, start)], plan.Report.Offsets);
    }

    [Fact]
    public void Offsets_of_a_deleted_topic_are_dropped()
    {
        Assert.Empty(Plan(new RestoreFacts(Cluster) { Offsets = [Committed(IdOf(77), 5, 0)] }).Report.Offsets);
    }

    [Fact]
    public void An_open_transaction_is_aborted_after_the_end_and_new_producers_get_higher_ids()
    {
        var open = new ProducerStateEntry(7000) { CurrentTransactionFirstOffset = 90 };
        open.UpdateEpoch(3);
        RestoreFacts facts = Facts([(0, 0)], Segment(0, 99, (0, 0)));
        StoredPartition stored = facts.Stored[(Orders, 0)] with { Producers = [new ProducerStateEntry(12), open] };
        RestorePlan plan = Plan(facts with { Stored = new Dictionary<(Guid, int), StoredPartition> { [(Orders, 0)] = stored } });

        Assert.Equal([new AbortReport("orders", 0, 7000, 90)], plan.Report.Aborted);
        byte[] batch = Assert.Single(plan.Logs[0].Batches);
        var header = new RecordBatchHeader(batch);
        Assert.Equal((100, 7000, 4, 1002), (header.BaseOffset, header.ProducerId, (int)header.ProducerEpoch, header.PartitionLeaderEpoch));
        Assert.True(TransactionMarker.TryRead(batch, out var marker) && !marker.IsCommit);
        Assert.Equal(1_000_007_000, plan.Cluster.NextProducerId);
    }

    [Fact]
    public void Schema_ids_go_on_after_a_gap_in_each_context()
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(
            1,
            """{"keytype":"SCHEMA","subject":":.eu:s","version":1,"magic":1}"""u8.ToArray(),
            """{"subject":":.eu:s","version":1,"id":42,"schema":"\"int\"","deleted":false}"""u8.ToArray());
        RestorePlan plan = Plan(new RestoreFacts(Cluster) { Schemas = new SchemasBackup { WriterEpoch = 0, Batches = builder.ToArray() } });

        List<string> values = [];
        using var records = BatchRecords.Open(Assert.Single(plan.Logs.Single(log => log.TopicId == IdOf(6)).Batches), int.MaxValue);
        foreach (Record record in records)
        {
            values.Add(Encoding.UTF8.GetString(record.ValueSpan));
        }

        Assert.Collection(
            values,
            static value => Assert.Contains("\"id\":42", value),
            static value => Assert.Contains("\"highestId\":10000", value),
            static value => Assert.Contains("\"highestId\":10042", value));
        Assert.Equal((1, 1), (plan.Report.Schemas, plan.Report.Subjects));
    }

    [Fact]
    public void Topics_keep_their_ids_except_for_the_one_that_names_the_owner()
    {
        Assert.Equal([Orders, Plain, IdOf(3), IdOf(9), IdOf(6)], Plan(new RestoreFacts(Cluster)).Cluster.Topics.Select(static topic => topic.Id));
    }

    [Fact]
    public void Replicas_of_missing_brokers_spread_over_the_new_ones()
    {
        RestorePlan plan = RestorePlanner.Plan(new RestoreFacts(Cluster), Target with { Brokers = [2, 7, 8, 9, 10, 11] }).Plan;
        var replicas = plan.Cluster.Topics.Select(static topic => topic.Partitions[0].Replicas).ToArray();
        Assert.All(replicas, static some => Assert.Equal((3, 2), (some.Distinct().Count(), some[1])));
        Assert.All(replicas.SelectMany(static some => some).Where(static id => id != 2).CountBy(static id => id), static load => Assert.Equal(2, load.Value));
    }

    [Fact]
    public void Missing_parts_and_fewer_brokers_are_reported()
    {
        RestorePlan plan = RestorePlanner.Plan(new RestoreFacts(Cluster) { Offsets = [null] }, Target with { Brokers = [5] }).Plan;
        Assert.Equal([5], plan.Cluster.Topics[0].Partitions[0].Replicas);
        Assert.Collection(
            plan.Report.Warnings,
            static warning => Assert.Contains("1 of the 1 partitions of __consumer_offsets have no backup", warning),
            static warning => Assert.Contains("all schemas are lost", warning),
            static warning => Assert.Contains("fewer replicas", warning));
    }

    [Theory]
    [InlineData(-5000, true)]
    [InlineData(209_999, true)]
    [InlineData(210_000, false)]
    public void A_cluster_counts_as_running_for_three_intervals_and_half_a_minute(long ageMs, bool isRefused)
    {
        var beat = new Heartbeat { WriterEpoch = 1, BrokerId = 2, WrittenAtMs = 1_000_000, IntervalMs = 60_000, BackedUpAtMs = -1 };
        Assert.Equal(isRefused, RestoreRules.WhyNoTakeover("old", [beat], isRestored: false, 1_000_000 + ageMs) is not null);
    }

    [Fact]
    public void A_backup_whose_topic_would_lie_outside_the_directory_is_unusable()
    {
        Assert.Null(RestoreRules.WhyUnusable(Cluster));
        Assert.Contains("'../x' has an invalid name", RestoreRules.WhyUnusable(Cluster with { Topics = [Topic("../x", Orders)] }));
    }

    [Theory]
    [InlineData(1_100_000, false)]
    [InlineData(1_300_000, true)]
    public void A_broker_that_uploads_without_backing_up_is_reported(long uploadedAtMs, bool isReported)
    {
        var beat = new Heartbeat { WriterEpoch = 1, BrokerId = 2, WrittenAtMs = 1_000_000, IntervalMs = 60_000, BackedUpAtMs = 1 };
        RemoteSegment segment = Segment(0, 99, (0, 0)) with { BrokerId = 2, EventTimestampMs = uploadedAtMs };
        RestorePlan plan = Plan(Facts([(0, 0)], segment) with { Heartbeats = [beat] });
        Assert.Equal(isReported, plan.Report.Warnings.Any(static warning => warning.Contains("segments of broker 2")));
    }

    private static Guid IdOf(int number) => new(number, 1, 1, new byte[8]);

    private static SavedTopic Topic(string name, Guid id) => new(name, id, new Dictionary<string, string>(), [new SavedPartition([1, 2, 3], 2)]);

    private static RestorePlan Plan(RestoreFacts facts) => RestorePlanner.Plan(facts, Target).Plan;

    private static (long Start, long End, long Lost) Summary(RestorePlan plan) =>
        (plan.Report.Partitions[0].Start, plan.Report.Partitions[0].End, plan.Report.Partitions[0].Lost);

    private static OffsetsBackup Committed(Guid topic, long offset, int epoch) =>
        new() { WriterEpoch = 0, Groups = [new SavedOffsets("billing", topic, [new SavedOffset(0, offset, epoch, "note")])] };

    private static RemoteSegment Segment(long start, long last, params (int Epoch, long Start)[] epochs) => new()
    {
        Partition = new RemotePartition("orders", Orders, 0),
        Id = IdOf((int)(1000 + start + last)),
        StartOffset = start,
        EndOffset = last,
        Epochs = [.. epochs.Select(static entry => new EpochEntry(entry.Epoch, entry.Start))],
        SizeInBytes = 100,
        MaxTimestampMs = 1,
    };

    private static RestoreFacts Facts((int Epoch, long Start)[] history, params RemoteSegment[] segments) => new(Cluster)
    {
        Stored = new Dictionary<(Guid, int), StoredPartition>
        {
            [(Orders, 0)] = new(segments, new SegmentEndState(default, default), [.. history.Select(static e => new EpochEntry(e.Epoch, e.Start))], []),
        },
    };
}
