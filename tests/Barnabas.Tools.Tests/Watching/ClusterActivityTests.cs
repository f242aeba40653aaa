using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Clusters;
using Barnabas.Tools.Watching;

namespace Barnabas.Tools.Tests.Watching;

public sealed class ClusterActivityTests
{
    [Fact]
    public void Records_in_are_what_ends_moved_by_between_the_last_two_looks()
    {
        var activity = ClusterActivity.Of(
            [Look(0, ("a-0", 1000), ("a-1", 0), ("b-0", 7)), Look(10, ("a-0", 1000), ("a-1", 500), ("b-0", 7)), Look(12, ("a-0", 1100), ("a-1", 600), ("b-0", 7))], withInternal: false);
        Assert.Equal(["a", "b"], activity.Topics.Select(static topic => topic.Name));
        Assert.Equal(100, activity.Topics[0].In);
        Assert.Equal(0, activity.Topics[1].In);
        Assert.Equal(100, activity.In);
    }

    [Fact]
    public void A_first_look_has_no_rates()
    {
        var activity = ClusterActivity.Of([Look(0, ("a-0", 1000)) with { Groups = Groups(("g", "a-0", 5, 995)) }], withInternal: false);
        Assert.Null(activity.In);
        Assert.Null(activity.Out);
        Assert.Null(Assert.Single(activity.Groups).Out);
        Assert.Equal(995, activity.Groups[0].Lag);
    }

    [Fact]
    public void A_partition_that_is_new_or_went_back_does_not_count_as_moved()
    {
        var activity = ClusterActivity.Of([Look(0, ("a-0", 1000)), Look(1, ("a-0", 10), ("a-1", 5000))], withInternal: false);
        Assert.Equal(0, activity.Topics[0].In);
        var fresh = ClusterActivity.Of([Look(0), Look(1, ("a-0", 10))], withInternal: false);
        Assert.Null(fresh.Topics[0].In);
    }

    [Fact]
    public void Records_out_are_what_groups_committed_over_all_looks()
    {
        var activity = ClusterActivity.Of(
            [
                Look(0, ("a-0", 1000)) with { Groups = Groups(("g", "a-0", 100, 900)) },
                Look(5, ("a-0", 1000)) with { Groups = Groups(("g", "a-0", 100, 900), ("late", "a-0", 0, 1000)) },
                Look(10, ("a-0", 1000)) with { Groups = Groups(("g", "a-0", 600, 400), ("late", "a-0", 50, 950)) },
            ],
            withInternal: false);
        Assert.Equal(["late", "g"], activity.Groups.Select(static group => group.Name));
        Assert.Equal([10.0, 50.0], activity.Groups.Select(static group => group.Out));
        Assert.Equal(60, activity.Topics[0].Out);
        Assert.Equal([950L, 400L], activity.Groups.Select(static group => group.Lag));
    }

    [Fact]
    public void The_clusters_own_topics_are_shown_on_demand()
    {
        var look = Look(0, ("a-0", 1)) with { };
        look = look with { Partitions = look.Partitions.Add(new("__consumer_offsets", 0), new PartitionSample(5, 900, 1, 1, 1, IsInternal: true)) };
        Assert.Equal(["a"], ClusterActivity.Of([look], withInternal: false).Topics.Select(static topic => topic.Name));
        Assert.Equal(["__consumer_offsets", "a"], ClusterActivity.Of([look], withInternal: true).Topics.Select(static topic => topic.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Partitions_go_by_size_and_trouble_is_counted()
    {
        var look = Look(0) with
        {
            Partitions = ImmutableDictionary<TopicPartition, PartitionSample>.Empty
                .Add(new("a", 0), new PartitionSample(1, 10, 1, 2, 1, IsInternal: false))
                .Add(new("a", 1), new PartitionSample(1, 30, 1, 2, 2, IsInternal: false))
                .Add(new("b", 0), new PartitionSample(null, null, null, 1, 0, IsInternal: false)),
        };
        var activity = ClusterActivity.Of([look], withInternal: false);
        Assert.Equal(["a-1", "a-0"], activity.Partitions.Select(static partition => partition.Partition.ToString()));
        Assert.Equal(2, activity.UnderReplicated);
        Assert.Equal(1, activity.WithoutLeader);
        Assert.Equal(40, activity.Topics[0].Bytes);
        Assert.Null(activity.Topics[1].Bytes);
    }

    [Fact]
    public void A_broker_has_its_leaders_and_what_is_on_its_disks()
    {
        var look = Look(0, ("a-0", 1), ("a-1", 1)) with
        {
            Brokers = [new BrokerNode(2, "two", 9092), new BrokerNode(1, "one", 9092)],
            Controller = 2,
            Disks = ImmutableDictionary<int, DiskSample>.Empty.Add(1, new DiskSample(100, 2, 5000)),
        };
        var brokers = ClusterActivity.Of([look], withInternal: false).Brokers;
        Assert.Equal([(1, false, 2, (long?)100), (2, true, 0, null)], brokers.Select(static broker => (broker.Node.Id, broker.IsController, broker.Leaders, broker.Bytes)));
    }

    [Fact]
    public void Text_for_scripts_has_columns_and_a_dash_for_what_is_not_known()
    {
        using var writer = new StringWriter { NewLine = "\n" };
        TopReport.Write(writer, ClusterActivity.Of([Look(0, ("a-0", 1)) with { ClusterId = "me", Notes = ["Groups are not known: no."] }], withInternal: false), rows: 5);
        string[] lines = writer.ToString().Split('\n');
        Assert.Equal("Cluster me: 0 brokers, 1 topics, 1 partitions, 0 under-replicated, 0 without leader, 0 groups, - records/s in, - records/s out", lines[0]);
        Assert.Equal("Groups are not known: no.", lines[1]);
        Assert.Contains("TOPIC  PARTITIONS  IN-PER-SECOND  OUT-PER-SECOND  BYTES", lines);
        Assert.Contains("a               1              -               -     10", lines);
    }

    [Theory]
    [InlineData(false, "1 partitions, 2 under-replicated (1 internal), 1 without leader (1 internal),")]
    [InlineData(true, "2 partitions, 2 under-replicated, 1 without leader,")]
    public void Trouble_in_topics_that_are_not_shown_is_marked(bool withInternal, string summary)
    {
        var partitions = ImmutableDictionary<TopicPartition, PartitionSample>.Empty
            .Add(new("a", 0), new PartitionSample(1, 10, 1, 2, 1, IsInternal: false))
            .Add(new("__consumer_offsets", 0), new PartitionSample(null, null, null, 2, 1, IsInternal: true));
        using var writer = new StringWriter();
        TopReport.Write(writer, ClusterActivity.Of([Look(0) with { Partitions = partitions }], withInternal), rows: 5);
        Assert.Contains(summary, writer.ToString());
    }

    [Theory]
    [InlineData(80, 72, "x")]
    [InlineData(130, 143, "x")]
    [InlineData(80, 40, "김")]
    public void A_long_name_is_shortened_and_the_figures_stay(int width, int length, string letter)
    {
        string name = $"[a]{string.Concat(Enumerable.Repeat(letter, length))}z";
        using var terminal = new StringWriter();
        using (var screen = new TopScreen(terminal, () => (width, 40)))
        {
            var look = Look(1, ("b-0", 5)) with { Groups = Groups((name, "b-0", 1, 4)) };
            look = look with { Partitions = look.Partitions.Add(new(name, 7), new PartitionSample(1234, 10, 1, 1, 1, IsInternal: false)) };
            screen.Draw(ClusterActivity.Of([look with { At = TimeSpan.Zero }, look], withInternal: false), "");
        }

        string text = Regex.Replace(terminal.ToString(), @"\e\[[0-9;?]*[A-Za-z]", "");
        Assert.Matches(@"\nTopic +Partitions +In/s +Out/s +Size", text);
        Assert.Matches(@"\n\[a\]\w+…\w+z +1 +0 +- +10 B", text);
        Assert.Matches(@"\n\[a\]\w+…\w+z +Stable +1 +4 +0", text);
        Assert.Matches(@"\n\[a\]\w+…\w+z-7 +1 +1,234 +10 B", text);
    }

    [Fact]
    public void Names_and_remarks_do_not_control_the_terminal()
    {
        using var terminal = new StringWriter();
        using var screen = new TopScreen(terminal, static () => (120, 40));
        var look = Look(1, ("b-0", 5)) with { Groups = Groups(("shop\e]0;T\a\n", "b-0", 1, 4)) };

        screen.Draw(ClusterActivity.Of([look], withInternal: false), "failed\a");

        Assert.Contains(@"shop\u001b]0;T\u0007\u000a", terminal.ToString());
        Assert.DoesNotContain('\a', terminal.ToString());
    }

    private static ClusterSample Look(int seconds, params (string Partition, long End)[] ends) => new()
    {
        At = TimeSpan.FromSeconds(seconds),
        Partitions = ends.ToImmutableDictionary(static one => Partition(one.Partition), static one => new PartitionSample(one.End, 10, 1, 1, 1, IsInternal: false)),
    };

    private static ImmutableDictionary<string, GroupSample> Groups(params (string Group, string Partition, long Offset, long Lag)[] groups) =>
        groups.ToImmutableDictionary(static one => one.Group, static one => new GroupSample(
            new GroupActivity(one.Group, GroupState.Stable, Members: 1, Topics: 1, one.Lag, Out: null),
            ImmutableDictionary<TopicPartition, long>.Empty.Add(Partition(one.Partition), one.Offset)));

    private static TopicPartition Partition(string text) => new(text[..text.IndexOf('-')], text[^1] - '0');
}
