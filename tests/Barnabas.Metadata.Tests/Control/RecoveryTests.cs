using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>Elections after brokers 1, 2 and 3 have crashed in this order, which makes 3 the last leader.</summary>
public sealed class RecoveryTests
{
    private const int Nobody = PartitionRegistration.NoLeader;

    private TestController _controller = null!;

    private PartitionRegistration Partition => _controller.Image.Topics.Partition("orders", 0)!;

    /// <summary>A log is its end, followed by its epochs with their first offsets, and by ! if it is damaged.</summary>
    [Theory]
    [InlineData("1000 0@0", "900 0@0", "700 0@0", 1)]
    [InlineData("1000 0@0", "1000 0@0", "1000 0@0", 1)]
    [InlineData("1000", "1000", "1000", 3)]
    [InlineData("900 0@0", "1000 0@0", "0", 2)]
    [InlineData("1000 0@0", "850 0@0 1@800", "700 0@0", 2)]
    [InlineData("900 0@0", "1100 0@0 1@900", "1000 0@0", 3)]
    [InlineData("1050 0@0", "1100 0@0 1@900", "1000 0@0", 1)]
    [InlineData("500 1@0", "1000", "0", 2)]
    [InlineData("700 0@0", "1000 1@900", "700 0@0", 2)]
    [InlineData("0", "1000 0@0", "1000 0@0!", 2)]
    [InlineData("0", "900 0@0", "1000 0@0!", 3)]
    public void The_best_log_leads_when_all_have_reported(string first, string second, string third, int leader)
    {
        foreach (bool hasElr in new[] { true, false })
        {
            CrashAll(hasElr);
            Return(3, third);
            Return(1, first);
            Assert.Equal(Nobody, Partition.Leader);
            Return(2, second);

            Assert.Equal((leader, PartitionRegistration.Recovering), (Partition.Leader, Partition.LeaderRecoveryState));
            Assert.Equal(leader, Assert.Single(Partition.Isr));
            Assert.Empty(Partition.LastKnownElr);
            Assert.Empty(ThroughSnapshot(Partition).Unclean.PassedOver);
            Assert.Empty(_controller.Warnings);
        }
    }

    [Fact]
    public void A_log_from_before_a_rollback_of_the_metadata_leads_in_a_later_epoch_than_its_own()
    {
        CrashAll();
        Return(1, "700 0@0");
        Return(2, "700 0@0");
        Return(3, "900 0@0 40@800");

        Assert.Equal((3, 41), (Partition.Leader, Partition.LeaderEpoch));
    }

    [Theory]
    [InlineData(1, true, 0, 2)]
    [InlineData(1, false, 0, Nobody)]
    [InlineData(1, true, 1, Nobody)]
    [InlineData(3, true, 0, Nobody)]
    public void A_fenced_follower_is_not_awaited_if_all_others_cover_its_registration(int absent, bool doAll, int age, int leader)
    {
        CrashAll();
        long epoch = _controller.Image.Cluster.Broker(absent)!.Epoch - age;
        Report(4 - absent, _ => Parse("700 0@0") with { Covered = [(absent, epoch)] });
        Report(2, _ => Parse("900 0@0") with { Covered = doAll ? [(absent, epoch)] : [] });

        Assert.Equal(leader, Partition.Leader);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_absent_replica_is_awaited_until_the_operator_goes_on(bool hasElr)
    {
        CrashAll(hasElr);
        Return(3, "700 0@0");
        Return(2, "900 0@0");
        Tick(24 * 3_600_000);
        Tick(1000);

        Assert.Equal(Nobody, Partition.Leader);
        string warning = Assert.Single(_controller.Warnings);
        Assert.Contains("waits for broker 1,", warning);
        Assert.Contains("broker 1 is down, broker 2 ends at offset 900 in leader epoch 0, broker 3 ends at offset 700", warning);
        Assert.EndsWith("--election-type unclean --topic orders --partition 0", warning);

        _controller.Apply(_controller.Controller.ElectLeaders(new ElectLeadersRequest { ElectionType = 1, TopicPartitions = null }));
        Assert.Equal(2, Partition.Leader);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_election_without_a_replica_is_remembered_until_that_replica_is_in_sync(bool isUnregistered)
    {
        CrashAll();
        Return(3, "700 0@0");
        Return(2, "900 0@0");
        if (isUnregistered)
        {
            _controller.Apply(_controller.Controller.UnregisterBroker(new UnregisterBrokerRequest { BrokerId = 1 }));
            Tick(0);
        }
        else
        {
            _controller.Apply(_controller.Controller.ElectLeaders(new ElectLeadersRequest { ElectionType = 1, TopicPartitions = null }));
        }

        PartitionRegistration later = ThroughSnapshot(Partition)
            .Merge(new PartitionChangeRecord { Isr = [2, 3], LeaderRecoveryState = PartitionRegistration.Recovered })
            .Merge(new PartitionChangeRecord { Leader = 3 });

        Assert.Equal(Partition.LeaderEpoch, ThroughSnapshot(later).Unclean.Epoch);
        Assert.Equal(1, Assert.Single(ThroughSnapshot(later).Unclean.PassedOver));

        PartitionRegistration healed = ThroughSnapshot(later.Merge(new PartitionChangeRecord { Isr = [1, 2, 3] }));
        Assert.Empty(healed.Unclean.PassedOver);
        Assert.Equal(Partition.LeaderEpoch, healed.Unclean.Epoch);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(3, Nobody)]
    public void An_unregistered_broker_is_given_up_unless_it_led_last(int gone, int leader)
    {
        CrashAll();
        Return(2, "900 0@0");
        Return(4 - gone, "700 0@0");
        _controller.Apply(_controller.Controller.UnregisterBroker(new UnregisterBrokerRequest { BrokerId = gone }));
        Tick(0);

        Assert.Equal(leader, Partition.Leader);
    }

    [Theory]
    [InlineData(1, true, 2)]
    [InlineData(1, false, Nobody)]
    [InlineData(3, true, Nobody)]
    public void An_unreadable_log_is_given_up_if_its_disk_is_gone_unless_it_led_last(int unlucky, bool isDiskGone, int leader)
    {
        CrashAll();
        var other = new Guid(9, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9);
        _controller.Register(unlucky, incarnation: other, directories: isDiskGone ? [other] : null);
        Return(unlucky, "-1");
        Return(2, "900 0@0");
        Return(4 - unlucky, "700 0@0");

        Assert.Equal(leader, Partition.Leader);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_report_ends_with_its_broker_or_its_controller(bool isFailover)
    {
        CrashAll();
        Return(1, "1000 0@0");
        if (isFailover)
        {
            _controller.Apply(_controller.Controller.Activate([], _controller.Context));
        }
        else
        {
            _controller.Crash(1);
        }

        Return(2, "900 0@0");
        Return(3, "700 0@0");
        Assert.Equal(Nobody, Partition.Leader);
        Return(1, "800 0@0");
        Assert.Equal(2, Partition.Leader);
    }

    [Theory]
    [InlineData(2, new[] { 3 }, 1)]
    [InlineData(1, new[] { 3 }, Nobody)]
    [InlineData(2, new[] { 2, 3 }, Nobody)]
    public void A_replaced_last_leader_is_given_up_if_every_commit_has_reached_another_log(int minInSync, int[] replaced, int leader)
    {
        Start(hasElr: true);
        _controller.Assign("orders", [1, 2, 3], ("min.insync.replicas", $"{minInSync}"));
        Array.ForEach([1, 2, 3], _controller.Crash);
        foreach (int broker in replaced)
        {
            var disk = new Guid(broker, 9, 9, 9, 9, 9, 9, 9, 9, 9, 9);
            _controller.Register(broker, incarnation: disk, directories: [disk]);
        }

        Array.ForEach([1, 2, 3], id => Report(id, broker => replaced.Contains(broker) ? ReplicaLog.Gone : Parse("900 0@0")));

        Assert.Equal(leader, Partition.Leader);
    }

    [Fact]
    public void Among_equal_logs_the_one_that_knows_a_deletion_leads()
    {
        CrashAll();
        Array.ForEach([1, 2, 3], id => Report(id, broker => Parse("100 0@0") with { DeletedBelow = broker == 2 ? 40 : 0 }));

        Assert.Equal(2, Partition.Leader);
    }

    [Theory]
    [InlineData(40, 1, 60, 1, 60)]
    [InlineData(60, 1, 90, 0, 60)] // The higher start is from a history that the leader has left at offset 50.
    public void A_longer_log_leads_and_is_told_of_the_deletion_that_it_has_missed(long first, int firstEpoch, long second, int secondEpoch, long told)
    {
        CrashAll();
        ReplicaLog[] logs =
        [
            Parse("90 1@60") with { Deletion = new(first, firstEpoch) },
            Parse($"95 {secondEpoch}@90") with { Deletion = new(second, secondEpoch) },
            Parse("100 0@0 1@50"),
        ];
        Array.ForEach([1, 2, 3], id => Report(id, broker => logs[broker - 1]));

        Assert.Equal((3, new RecordDeletion(told, Epoch: 1)), (Partition.Leader, Partition.MissedDeletion));
    }

    [Theory]
    [InlineData(0, 2)]
    [InlineData(1, 1)]
    public void A_longer_log_that_a_leader_has_emptied_loses_to_the_records_of_a_later_leader(int emptiedIn, int leader)
    {
        CrashAll();
        ReplicaLog emptied = Parse("1000") with { EmptiedInEpoch = emptiedIn };
        Array.ForEach([1, 2, 3], id => Report(id, broker => broker == 1 ? emptied : Parse("900 0@0 1@800")));

        Assert.Equal(leader, Partition.Leader);
    }

    [Fact]
    public void One_broker_reports_for_those_that_cannot()
    {
        CrashAll();
        _controller.Reports.Remove(2);
        _controller.Reports.Remove(3);
        Assert.Null(_controller.Heartbeat(3).UnknownTaggedFields);
        _controller.Heartbeat(2);
        Answer(1, broker => broker == 2 ? "1000 0@0" : "700 0@0");

        Assert.Equal(2, Partition.Leader);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Slow]
    public void The_last_leader_leads_if_no_broker_can_report(bool hasElr)
    {
        CrashAll(hasElr);
        _controller.Reports.Clear();
        Array.ForEach([3, 2, 1], id => _controller.Heartbeat(id));

        Assert.Equal(3, Partition.Leader);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unclean_election_takes_the_best_running_replica_that_reports_in_time(bool isFirstSilent)
    {
        Start(hasElr: true);
        _controller.ReportIsr(_controller.Assign("orders", [3, 1, 2], ("unclean.leader.election.enable", "true")), 3);
        _controller.Fence(3);
        Return(2, "900 0@0");
        Tick(4999);
        Assert.Equal(Nobody, Partition.Leader);
        if (isFirstSilent)
        {
            Tick(1);
        }
        else
        {
            Return(1, "700 0@0");
        }

        Assert.Equal(2, Partition.Leader);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nobody_is_asked_if_there_is_no_choice_or_a_complete_replica(bool hasElr)
    {
        Start(hasElr);
        _controller.Assign("orders", [1, 2, 3]);
        Guid single = _controller.Assign("single", [1]);
        _controller.Crash(1);
        Assert.Equal(2, Partition.Leader);

        Assert.Null(_controller.Heartbeat(1).UnknownTaggedFields);
        Assert.Equal(1, _controller.Image.Topics.Partition(single, 0)!.Leader);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_move_that_is_cancelled_uncleanly_leaves_the_best_old_replica_leading(bool hasElr)
    {
        Start(hasElr);
        _controller.Start(4);
        Guid topic = _controller.Assign("orders", [1, 2], ("unclean.leader.election.enable", "true"));
        Move([3, 4]);
        _controller.ReportIsr(topic, 1, 3);
        _controller.Fence(1);
        _controller.Heartbeat(1);

        Move(null);
        Return(1, "700 0@0");
        Return(2, "900 0@0");

        Assert.Equal((2, 2), (Partition.Leader, Assert.Single(Partition.Isr)));

        void Move(List<int>? replicas) => _controller.Apply(_controller.Controller.AlterPartitionReassignments(
            new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "orders", Partitions = [new() { Replicas = replicas }] }] }));
    }

    [Fact]
    [Slow]
    public void More_partitions_than_fit_into_a_heartbeat_all_get_a_leader()
    {
        Start(hasElr: true);
        _controller.Create("orders", SurveyField.MaxEntries + 1, replicas: 3);
        Array.ForEach([1, 2, 3], _controller.Crash);
        Array.ForEach([1, 2, 3, 1, 2, 3], id => Return(id, id == 2 ? "2" : "1"));

        Assert.All(_controller.Image.Topics.Find("orders")!.Partitions, static partition => Assert.Equal(2, partition.Leader));
    }

    [Fact]
    public void A_field_that_is_cut_short_is_refused()
    {
        RawTaggedField field = SurveyField.Of([new LogReport(default, Parse("10 0@0"))])[0];
        Assert.ThrowsAny<ProtocolException>(() => SurveyField.ReportsIn([new RawTaggedField(field.Tag, field.Data[..^1])]));
    }

    private static PartitionRegistration ThroughSnapshot(PartitionRegistration partition) =>
        PartitionRegistration.FromRecord(partition.ToRecord(Guid.Empty, 0, MetadataVersion.Latest));

    private static ReplicaLog Parse(string log)
    {
        int[] numbers = Array.ConvertAll(log.TrimEnd('!').Split(' ', '@'), int.Parse);
        return new ReplicaLog(numbers[0], [.. numbers.Skip(1).Chunk(2).Select(static pair => (pair[0], (long)pair[1]))])
        {
            IsDamaged = log.EndsWith('!'),
        };
    }

    private void Start(bool hasElr)
    {
        _controller = new TestController(brokers: 0, version: hasElr ? null : MetadataVersion.FromLevel(21));
        for (int id = 1; id <= 3; id++)
        {
            _controller.Reports[id] = [];
            _controller.Start(id);
        }
    }

    private void CrashAll(bool hasElr = true)
    {
        Start(hasElr);
        _controller.Assign("orders", [1, 2, 3], ("min.insync.replicas", "2"));
        Array.ForEach([1, 2, 3], _controller.Crash);
    }

    private void Return(int broker, string log) => Answer(broker, _ => log);

    private void Answer(int reporter, Func<int, string> logOf) => Report(reporter, broker => Parse(logOf(broker)));

    private void Report(int reporter, Func<int, ReplicaLog> logOf)
    {
        var questions = SurveyField.QuestionsIn(_controller.Heartbeat(reporter).UnknownTaggedFields);
        _controller.Reports[reporter] = questions.ConvertAll(question => new LogReport(question, logOf(question.BrokerId)));
        _controller.Heartbeat(reporter);
        _controller.Reports[reporter] = [];
    }

    private void Tick(long afterMs)
    {
        _controller.NowMs += afterMs;
        while (_controller.Apply(_controller.Controller.ElectLeadersWhenDue(_controller.Context)))
        {
        }
    }
}
