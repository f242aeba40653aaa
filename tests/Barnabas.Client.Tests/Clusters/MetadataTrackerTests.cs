using Barnabas.Client.Clusters;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Tests.Clusters;

public sealed class MetadataTrackerTests
{
    private const long MaxAge = 300_000;

    private static readonly Guid Id = new("11111111-0000-4000-8000-000000000000");

    private readonly MetadataTracker _tracker = new(MaxAge, new Backoff(100, 1000, new Random(1)), allowAutoCreation: true);

    [Fact]
    public void First_request_is_due_at_once_and_the_next_when_the_answer_is_old()
    {
        Assert.Equal(5, _tracker.NextRequestMs(5));
        Answer(Response(), 1000);
        Assert.Equal(1000 + MaxAge, _tracker.NextRequestMs(1000));
    }

    [Fact]
    public void New_topic_makes_a_request_due_at_once()
    {
        Answer(Response(), 1000);
        Assert.True(_tracker.Add("a"));
        Assert.Equal(1000, _tracker.NextRequestMs(1000));
        Assert.Equal(["a"], _tracker.Request().Topics!.Select(topic => topic.Name!));

        Assert.False(Answer(Response(Topic("a", leader: 1, epoch: 0)), 1200));
        Assert.False(_tracker.Add("a"));
        Assert.Equal(1200 + MaxAge, _tracker.NextRequestMs(1200));
    }

    [Fact]
    public void New_topic_skips_the_backoff_only_once_and_not_after_a_failure()
    {
        _tracker.Add("a");
        Assert.Single(_tracker.Request().Topics!);
        Answer(Response(), 1000);
        Assert.True(_tracker.Add("a"));
        Assert.InRange(_tracker.NextRequestMs(1000), 1080, 1120);

        _tracker.OnFailure(2000);
        _tracker.Add("b");
        Assert.InRange(_tracker.NextRequestMs(2000), 2080, 2240);
    }

    [Fact]
    public void Topic_that_is_dropped_before_its_request_does_not_skip_the_backoff_again()
    {
        _tracker.Add("a");
        _tracker.Forget(static _ => true);
        Assert.Empty(_tracker.Request().Topics!);
        Answer(Response(), 1000);

        _tracker.Add("a");

        Assert.InRange(_tracker.NextRequestMs(1000), 1080, 1120);
    }

    [Fact]
    public void Topic_without_a_leader_is_asked_of_again_with_growing_pauses()
    {
        _tracker.Add("a");
        long now = 0;
        List<long> pauses = [];
        for (int i = 0; i < 6; i++)
        {
            Assert.True(Answer(Response(Topic("a", leader: -1, epoch: 3, error: ErrorCode.LeaderNotAvailable)), now));
            pauses.Add(_tracker.NextRequestMs(now) - now);
            now += pauses[^1];
        }

        Assert.InRange(pauses[0], 80, 120);
        Assert.InRange(pauses[1], 160, 240);
        Assert.InRange(pauses[5], 800, 1000);
    }

    [Fact]
    public void Older_leader_epoch_does_not_count_but_that_of_a_topic_made_anew_does()
    {
        _tracker.Add("a");
        Answer(Response(Topic("a", leader: 1, epoch: 5)), 0);
        Answer(Response(Topic("a", leader: 2, epoch: 4)), 0);
        Assert.Equal(1, _tracker.View.LeaderOf(new("a", 0))!.Id);

        Answer(Response(Topic("a", leader: 2, epoch: 6)), 0);
        Assert.Equal(2, _tracker.View.LeaderOf(new("a", 0))!.Id);

        Answer(Response(Topic("a", leader: 1, epoch: 0, id: new("22222222-0000-4000-8000-000000000000"))), 0);
        Assert.Equal(1, _tracker.View.LeaderOf(new("a", 0))!.Id);
    }

    [Fact]
    public void Leader_epochs_of_old_versions_are_not_trusted()
    {
        _tracker.Add("a");
        Answer(Response(Topic("a", leader: 1, epoch: 5)), 0);
        _tracker.OnResponse(Response(Topic("a", leader: 2, epoch: 4)), version: 8, 0);
        Assert.Equal(2, _tracker.View.LeaderOf(new("a", 0))!.Id);
        Assert.Equal(-1, _tracker.View.FindTopic("a")!.Find(0)!.LeaderEpoch);
    }

    [Fact]
    public void Deleted_topic_is_unknown_and_waited_for()
    {
        _tracker.Add("a");
        Answer(Response(Topic("a", leader: 1, epoch: 5)), 0);
        Assert.True(Answer(Response(new MetadataResponse.MetadataResponseTopic { Name = "a", ErrorCode = ErrorCode.UnknownTopicOrPartition }), 0));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, _tracker.View.FindTopic("a")!.Error);
        Assert.Null(_tracker.View.LeaderOf(new("a", 0)));
    }

    [Fact]
    public void Failures_are_counted_from_the_first_and_end_with_an_answer()
    {
        _tracker.OnFailure(100);
        _tracker.OnFailure(300);
        Assert.Equal(100, _tracker.FailingSinceMs);
        Assert.InRange(_tracker.NextRequestMs(300), 460, 540);
        Answer(Response(), 600);
        Assert.Null(_tracker.FailingSinceMs);
    }

    [Fact]
    public void Bootstrapping_again_forgets_the_brokers_and_keeps_the_topics()
    {
        _tracker.Add("a");
        Answer(Response(Topic("a", leader: 1, epoch: 5)), 0);
        _tracker.Rebootstrap(1000);
        Assert.Empty(_tracker.View.Brokers);
        Assert.NotNull(_tracker.View.FindTopic("a"));
        Assert.InRange(_tracker.NextRequestMs(1000), 1000, 1120);
    }

    [Fact]
    public void All_topics_are_asked_of_by_null()
    {
        _tracker.WantAll(true);
        Assert.Null(_tracker.Request().Topics);
    }

    [Fact]
    public void Leader_told_by_the_way_counts_when_its_epoch_is_newer_and_its_address_is_known()
    {
        _tracker.Add("a");
        Answer(Response(Topic("a", leader: 1, epoch: 5)), 0);
        var nodes = new Dictionary<int, BrokerNode> { [3] = new(3, "three", 9092) };

        Assert.False(_tracker.Learn([new(new("a", 0), 2, 5)], nodes));
        Assert.False(_tracker.Learn([new(new("a", 0), 4, 6)], nodes));
        Assert.False(_tracker.Learn([new(new("b", 0), 3, 6), new(new("a", 9), 3, 6)], nodes));
        Assert.Equal(1, _tracker.View.LeaderOf(new("a", 0))!.Id);

        long version = _tracker.View.Version;
        Assert.True(_tracker.Learn([new(new("a", 0), 3, 6)], nodes));
        Assert.Equal("three", _tracker.View.LeaderOf(new("a", 0))!.Host);
        Assert.Equal(version + 1, _tracker.View.Version);
    }

    [Fact]
    public void Topic_that_is_unused_is_not_asked_of_any_more()
    {
        _tracker.Add("a");
        _tracker.Add("b");
        _tracker.Forget(static topic => topic == "a");
        Assert.Equal(["b"], _tracker.Request().Topics!.Select(static topic => topic.Name!));
    }

    [Fact]
    public void What_is_wanted_while_a_question_is_under_way_is_asked_for_after_its_answer()
    {
        Answer(Response(), 0);
        _tracker.Request();
        _tracker.WantAll(true);
        _tracker.OnResponse(Response(), 1000);
        Assert.InRange(_tracker.NextRequestMs(1000), 1080, 1120);

        Answer(Response(), 2000);
        Assert.Equal(2000 + MaxAge, _tracker.NextRequestMs(2000));
    }

    [Fact]
    public void Leader_named_in_a_response_leaves_the_other_partitions_and_topics_in_the_view()
    {
        var wide = Topic("a", leader: 1, epoch: 5);
        wide.Partitions.Add(new() { PartitionIndex = 1, LeaderId = 1 });
        Answer(Response(wide, Topic("b", leader: 1, epoch: 5, id: new("22222222-0000-4000-8000-000000000000"))), 0);

        _tracker.Learn([new(new("a", 0), 2, 6)], new Dictionary<int, BrokerNode>());

        TopicPartition[] all = [new("a", 0), new("a", 1), new("b", 0)];
        Assert.Equal([2, 1, 1], all.Select(partition => _tracker.View.LeaderOf(partition)!.Id));
    }

    [Fact]
    public void Newer_leader_that_a_stale_response_does_not_list_counts_as_none()
    {
        Answer(Response(Topic("a", leader: 2, epoch: 5)), 0);
        MetadataResponse stale = Response(Topic("a", leader: 1, epoch: 4));
        stale.Brokers.RemoveAt(1);

        Answer(stale, 0);

        Assert.Null(_tracker.View.LeaderOf(new("a", 0)));
    }

    /// <summary>The answer to a question that is asked now.</summary>
    private bool Answer(MetadataResponse response, long nowMs)
    {
        _tracker.Request();
        return _tracker.OnResponse(response, nowMs);
    }

    private static MetadataResponse Response(params MetadataResponse.MetadataResponseTopic[] topics) => new()
    {
        ClusterId = "cluster",
        ControllerId = 1,
        Brokers = [new() { NodeId = 1, Host = "one", Port = 9092 }, new() { NodeId = 2, Host = "two", Port = 9092 }],
        Topics = [.. topics],
    };

    private static MetadataResponse.MetadataResponseTopic Topic(string name, int leader, int epoch, ErrorCode error = ErrorCode.None, Guid? id = null) => new()
    {
        Name = name,
        TopicId = id ?? Id,
        Partitions = [new() { PartitionIndex = 0, LeaderId = leader, LeaderEpoch = epoch, ErrorCode = error, ReplicaNodes = [1, 2], IsrNodes = [1] }],
    };
}
