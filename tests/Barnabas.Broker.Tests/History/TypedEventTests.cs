using Barnabas.Broker.History;
using Barnabas.Broker.Replication;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Protocol.History;
using Barnabas.Storage.Context;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.History;

public sealed class TypedEventTests
{
    private readonly NodeHistory _history = new(1, TimeProvider.System);

    [Theory]
    [InlineData(LogLevel.Information, "Group billing: member a leaves")]
    [InlineData(LogLevel.None)]
    public void A_group_event_reaches_the_history_at_every_log_level(LogLevel level, params string[] logged)
    {
        var lines = new LogLines { Lowest = level };

        new GroupEvents(lines, _history.Add).Report(new ConsumerGroupEvent.MemberLeaves("billing", "a"));

        Assert.Equal(logged, lines.Texts);
        Assert.Equal("member a leaves", Assert.Single(_history.Find(new(HistoryKind.Group, "billing"))).Text);
    }

    [Theory]
    [InlineData(LogLevel.Information, "t-0: truncated to offset 9", "t-0: truncated to offset 7", "t-0 has moved to /b")]
    [InlineData(LogLevel.None)]
    public void Partition_events_reach_the_history_which_folds_repeats_of_one_type(LogLevel level, params string[] logged)
    {
        var lines = new LogLines { Lowest = level };
        PartitionEvent[] events = [new LogEvent.TruncatedTo(new("t", 0), 9), new LogEvent.TruncatedTo(new("t", 0), 7), new ReplicationEvent.Moved(new("t", 0), "/b")];

        Array.ForEach(events, happened => happened.Report(lines, _history.Add));

        Assert.Equal(logged, lines.Texts);
        var found = _history.Find(new(HistoryKind.Topic, "t", 0));
        Assert.Equal(["truncated to offset 7", "the replica has moved to /b"], found.Select(static happened => happened.Text));
        Assert.Equal(found[1].Count + 1, found[0].Count);
    }
}
