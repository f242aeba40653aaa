using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Groups.Streams.Topologies;
using Barnabas.Coordination.Tests.Support;
using static Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace Barnabas.Coordination.Tests.Groups.Streams;

public sealed class TopologyPartitioningTests
{
    private FakeTopicCatalog _topics = FakeTopicCatalog.Empty.With("two", 2).With("five", 5);

    [Fact]
    public void Internal_topics_follow_the_largest_input_through_a_chain()
    {
        Subtopology last = Part("0", "r2", "");
        last.StateChangelogTopics = [new() { Name = "log", ReplicationFactor = 3, TopicConfigs = [new() { Key = "cleanup.policy", Value = "compact" }] }];

        ConfiguredTopology configured = Configure(last, Part("1", "r1", "r2"), Part("2", "two five", "r1"));

        Assert.Equal("log=5 r1=5 r2=5", Missing(configured));
        Assert.Equal([-1, 3, -1], configured.MissingTopics.Select(static topic => (int)topic.ReplicationFactor));
        Assert.Equal("compact", configured.MissingTopics[1].Configs.Single().Value);
    }

    [Fact]
    public void A_repartition_topic_adapts_to_the_topic_that_it_is_joined_with_unless_its_count_is_fixed()
    {
        Assert.Equal("r1=2", Missing(Configure(Part("0", "five", "r1"), Joined(Part("1", "two r1", "")))));
        Assert.Equal("r1=5 r2=5", Missing(Configure(Part("0", "five", "r1"), Part("1", "two", "r2"), Joined(Part("2", "r1 r2", "")))));
        Assert.Equal("r1=3 r2=3", Missing(Configure(Part("0", "five", "r1 r2"), Joined(Part("1", "r1:3 r2", "")))));
        Assert.Equal(StreamsStatus.IncorrectlyPartitionedTopics, Configure(Part("0", "five", "r1"), Joined(Part("1", "two r1:3", ""))).NotReadyReason?.Status);
        Assert.Equal(StreamsStatus.IncorrectlyPartitionedTopics, Configure(Joined(Part("0", "two five", ""))).NotReadyReason?.Status);
    }

    [Fact]
    public void Joined_repartition_topics_take_a_fixed_count_from_elsewhere_unless_a_classic_client_has_created_them()
    {
        Subtopology[] parts = [Part("0", "five", "r1 r2 r3"), Joined(Part("1", "r1 r2", "")), Part("2", "r3:3", "")];
        Assert.Equal("r1=3 r2=3 r3=3", Missing(Configure(parts)));

        _topics = _topics.With("r1", 5).With("r2", 5).With("r3", 3);
        Assert.True(Configure(parts).IsReady);
    }

    [Fact]
    public void Subtopologies_are_visited_in_the_order_of_a_Java_hash_map()
    {
        // Java visits "11" before "2", and "2" before "10".
        Assert.Equal("r1=5 r2=5", Missing(Configure(Part("2", "two r1", "r2"), Part("11", "five", "r1"), Part("3", "r2", ""))));
        Assert.Equal("r1=5 r2=2", Missing(Configure(Part("10", "five", "r1"), Part("2", "two r1", "r2"), Part("3", "r2", ""))));
    }

    [Fact]
    [Slow]
    public void Loops_and_excessive_work_are_refused()
    {
        Assert.Contains("no source topic leads", Configure(Part("0", "r1", "r2"), Part("1", "r2", "r1")).Error);
        Assert.Contains("the limit is 250000", Configure(Part("0", "two", "r1"), Part("1", $"r1:{int.MaxValue}", "")).NotReadyReason?.Detail);

        // Ids of one character are visited in their order, so each pass decides only one topic.
        Assert.Contains(
            "too long", Configure([.. Enumerable.Range(1, 4000).Select(static n => Part($"{(char)n}", n == 4000 ? "two" : $"r{n}", $"r{n - 1}"))]).Error);
    }

    /// <summary>Inputs that begin with r are repartition topics, with their fixed count after a colon.</summary>
    private static Subtopology Part(string id, string inputs, string sinks) => new()
    {
        SubtopologyId = id,
        SourceTopics = [.. inputs.Split(' ').Where(static input => input[0] != 'r')],
        RepartitionSourceTopics =
        [
            .. inputs.Split(' ').Where(static input => input[0] == 'r').Select(static input => input.Split(':'))
                .Select(static input => new TopicInfo { Name = input[0], Partitions = input.Length > 1 ? int.Parse(input[1], provider: null) : 0 }),
        ],
        RepartitionSinkTopics = [.. sinks.Split(' ', StringSplitOptions.RemoveEmptyEntries)],
    };

    private static Subtopology Joined(Subtopology part)
    {
        part.CopartitionGroups =
        [
            new() { SourceTopics = Indexes(part.SourceTopics.Count), RepartitionSourceTopics = Indexes(part.RepartitionSourceTopics.Count) },
        ];
        return part;

        static List<short> Indexes(int count) => [.. Enumerable.Range(0, count).Select(static index => (short)index)];
    }

    private static string Missing(ConfiguredTopology configured) =>
        string.Join(' ', configured.MissingTopics.Select(static topic => $"{topic.Name}={topic.NumPartitions}").Order(StringComparer.Ordinal));

    private ConfiguredTopology Configure(params Subtopology[] parts) =>
        TopologyPartitioning.Of(StreamsTopology.Of(new() { Subtopologies = [.. parts] }), _topics);
}
