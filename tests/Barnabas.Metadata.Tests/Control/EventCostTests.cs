using System.Runtime.InteropServices;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Sickness;
using Barnabas.Metadata.Tests.Support;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Tests.Control;

/// <summary>
/// Which partitions an event visits. Brokers 1 to 3 hold the topic "near", and brokers 4 to 6 the topic "far". A test takes
/// out of the image the partitions that the event must not visit, so that a visit throws.
/// </summary>
public sealed class EventCostTests
{
    private const int Partitions = 30;

    private static readonly ReplicaLog Log = new(100, [(0, 0)]);

    private readonly TestController _controller = new(brokers: 0);

    public EventCostTests()
    {
        for (int id = 1; id <= 6; id++)
        {
            _controller.Reports[id] = [];
            _controller.Start(id);
        }

        Create("near", firstBroker: 1, Partitions);
        Create("far", firstBroker: 4, Partitions);
    }

    private TopicImage Near => _controller.Image.Topics.Find("near")!;

    [Fact]
    public void A_broker_that_crashes_and_returns_costs_its_own_replicas()
    {
        Hide("far");
        Array.ForEach([1, 2, 3], _controller.Crash);
        Assert.All(Near.Partitions, static partition => Assert.Equal(PartitionRegistration.NoLeader, partition.Leader));

        Array.ForEach([1, 2, 3], id => _controller.Answer(id, static _ => Log));
        Assert.All(Near.Partitions, static partition => Assert.Equal(partition.Replicas[0], partition.Leader));
    }

    [Fact]
    public void A_shutdown_costs_the_own_replicas_and_waiting_for_its_end_costs_none()
    {
        Hide("far");
        Assert.False(_controller.Heartbeat(1, wantShutDown: true).ShouldShutDown);

        Hide("near");
        Assert.False(_controller.Heartbeat(1, wantShutDown: true).ShouldShutDown);
    }

    [Fact]
    public void A_broker_that_returns_does_not_visit_the_leaderless_partitions_of_others()
    {
        Array.ForEach([1, 2, 3, 4, 5, 6], _controller.Crash);
        _controller.Answer(4, static _ => Log);

        Hide("far");
        Array.ForEach([1, 2, 3], id => _controller.Answer(id, static _ => Log));
        Assert.All(Near.Partitions, static partition => Assert.Equal(partition.Replicas[0], partition.Leader));
    }

    [Fact]
    public void A_report_costs_its_own_partition()
    {
        Array.ForEach([1, 2, 3], _controller.Crash);
        Array.ForEach([1, 2], id => _controller.Answer(id, static _ => Log));
        LogQuestion first = SurveyField.QuestionsIn(_controller.Heartbeat(3).UnknownTaggedFields)[0];

        Hide("far");
        Hide("near", except: first.Partition);
        _controller.Reports[3] = [new LogReport(first, Log)];
        _controller.Heartbeat(3);
        Assert.Equal(1, Near.Partitions[first.Partition].Leader);
    }

    [Fact]
    public void Heartbeats_and_ticks_without_news_visit_nothing_while_partitions_wait()
    {
        Array.ForEach([1, 2, 3], _controller.Crash);
        Array.ForEach([1, 2], id => _controller.Answer(id, static _ => Log));
        _controller.NowMs += RecoveryControl.MaxReportWaitMs;

        Hide("far");
        Hide("near");
        Array.ForEach([1, 2, 4], id => Assert.Null(_controller.Heartbeat(id).UnknownTaggedFields));
        _controller.Assign("other", [4], ("retention.ms", "1000"));
        Assert.False(_controller.Controller.ElectLeadersWhenDue(_controller.Context).Reply);
    }

    [Fact]
    public void The_periodic_elections_visit_only_partitions_without_their_preferred_leader()
    {
        _controller.Fence(1);
        _controller.Heartbeat(1);
        _controller.ReportIsrOf(Near.Id, 0, [1, 2, 3]);

        Hide("far");
        _controller.NowMs += _controller.Controller.Options.LeaderImbalanceCheckIntervalMs;
        _controller.ElectWhenDue();
        Assert.Equal(1, Near.Partitions[0].Leader);
    }

    [Fact]
    public void A_silent_broker_costs_its_own_replicas()
    {
        Hide("far");
        Assert.Equal([Partitions / 3], DecisionsAfterSilenceOf(1));
    }

    [Fact]
    [Slow]
    public void Silent_brokers_with_many_partitions_are_deposed_one_at_a_time()
    {
        foreach (int topic in Enumerable.Range(0, 6))
        {
            Create($"large-{topic}", firstBroker: topic < 3 ? 1 : 4, partitions: 9999);
        }

        Assert.Equal([10_009, 10_009], DecisionsAfterSilenceOf(1, 4));
    }

    [Fact]
    public void Elections_of_the_best_log_are_summarized_and_each_that_may_lose_records_is_named()
    {
        Array.ForEach([1, 2, 3, 4, 5, 6], _controller.Crash);
        Array.ForEach([1, 2, 3, 4], id => _controller.Answer(id, static _ => Log));
        _controller.Apply(_controller.Controller.ElectLeaders(new() { ElectionType = 1, TopicPartitions = null }));
        Assert.Equal(Partitions, _controller.Warnings.Count(static line => line.Contains("Broker 4 is elected, although")));

        _controller.NowMs += 10_000;
        _controller.ElectWhenDue();
        Assert.Equal(11, _controller.Notes.Count);
        Assert.Contains("near-0 has no replica that is known to be complete. Broker 1 is elected for having", _controller.Notes[0]);
        Assert.StartsWith("20 more partitions", _controller.Notes[^1]);
    }

    /// <summary>Returns the number of records in each decision.</summary>
    private List<int> DecisionsAfterSilenceOf(params int[] silent)
    {
        _controller.Vitals = new Vitals(500);
        List<int> sizes = [];
        for (int second = 0; second < 4; second++)
        {
            foreach (int id in Enumerable.Range(1, 6).Where(id => second == 0 || !silent.Contains(id)))
            {
                _controller.Heartbeat(id);
            }

            for (bool hasMore = true; hasMore;)
            {
                var decision = _controller.Controller.Sickness.Review(_controller.Image, _controller.Context);
                sizes.Add(decision.Records.Count);
                hasMore = _controller.Apply(decision);
            }

            _controller.NowMs += 1000;
        }

        return sizes.FindAll(static size => size > 0);
    }

    private void Create(string name, int firstBroker, int partitions) => _controller.Apply(_controller.Controller.CreateTopics(new()
    {
        Topics =
        [
            new()
            {
                Name = name,
                NumPartitions = -1,
                ReplicationFactor = -1,
                Configs = [new() { Name = "min.insync.replicas", Value = "2" }],
                Assignments =
                [
                    .. from index in Enumerable.Range(0, partitions)
                       select new CreateTopicsRequest.CreatableReplicaAssignment
                       {
                           PartitionIndex = index,
                           BrokerIds = [.. Enumerable.Range(index, 3).Select(step => firstBroker + (step % 3))],
                       },
                ],
            },
        ],
    }));

    /// <summary>Lets the controller see the present state first.</summary>
    private void Hide(string topic, int except = -1)
    {
        _controller.ElectWhenDue();
        PartitionRegistration[] partitions = ImmutableCollectionsMarshal.AsArray(_controller.Image.Topics.Find(topic)!.Partitions)!;
        foreach (int index in Enumerable.Range(0, partitions.Length).Where(index => index != except))
        {
            partitions[index] = null!;
        }
    }
}
