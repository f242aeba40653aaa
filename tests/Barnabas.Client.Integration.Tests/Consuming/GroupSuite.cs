using System.Text.RegularExpressions;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Errors;
using Barnabas.Client.Integration.Tests.Targets;

namespace Barnabas.Client.Integration.Tests.Consuming;

/// <summary>Consumers that share topics, in both protocols.</summary>
public abstract class GroupSuite(TargetCluster target) : ClusterSuite(target)
{
    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Members_come_and_go_and_every_record_is_read_once(GroupProtocol protocol)
    {
        string topic = await CreateTopicAsync("shared", 4);
        string group = NewName("group");
        await using var one = new ObservedMember(Consumer<string?, string?>(Member(group, protocol)), topic);
        await UntilAsync(() => one.Assignment.Count == 4);
        await ProduceAllAsync(topic, 50);

        var other = new ObservedMember(Consumer<string?, string?>(Member(group, protocol)), topic);
        await UntilAsync(() => one.Assignment.Count == 2 && other.Assignment.Count == 2);
        Assert.Empty(one.Assignment.Intersect(other.Assignment));
        await ProduceAllAsync(topic, 50);
        await UntilAsync(() => one.Records.Count + other.Records.Count >= 400);
        await other.DisposeAsync();
        await UntilAsync(() => one.Assignment.Count == 4);
        await ProduceAllAsync(topic, 10);
        await UntilAsync(() => one.Records.Count + other.Records.Count >= 440);

        await one.StopPollingAsync();
        var read = one.Records.Concat(other.Records).ToList();
        Assert.Equal(440, read.Count);
        Assert.Equal(440, read.Distinct().Count());
        foreach (var partition in one.Records.GroupBy(static record => record.Partition))
        {
            Assert.Equal(partition.Select(static record => record.Offset).Order(), partition.Select(static record => record.Offset));
        }

        var committed = await Admin.ListConsumerGroupOffsetsAsync(group, cancellation: Token);
        Assert.All(committed.EnsureSuccess(), static pair => Assert.Equal(110, pair.Value!.Offset));
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Listener_is_told_what_is_given_and_taken(GroupProtocol protocol)
    {
        string topic = await CreateTopicAsync("told", 2);
        string group = NewName("group");
        var one = new ObservedMember(Consumer<string?, string?>(Member(group, protocol)), topic);
        await UntilAsync(() => one.Assignment.Count == 2);
        Assert.Equal(["assigned 0 1"], one.Told.Where(static told => told != "assigned"));
        await using (var other = new ObservedMember(Consumer<string?, string?>(Member(group, protocol)), topic))
        {
            await UntilAsync(() => one.Assignment.Count == 1 && other.Assignment.Count == 1);
            Assert.StartsWith("revoked", one.Told.First(static told => !told.StartsWith("assigned", StringComparison.Ordinal)), StringComparison.Ordinal);
            Assert.DoesNotContain(other.Told, static told => told.StartsWith("revoked ", StringComparison.Ordinal));
        }

        await UntilAsync(() => one.Assignment.Count == 2);
        await one.DisposeAsync();
        Assert.Equal("revoked 0 1", one.Told[^1]);
        Assert.DoesNotContain(one.Told, static told => told.StartsWith("lost", StringComparison.Ordinal));
        await EventuallyAsync(async () => Assert.Equal(GroupState.Empty, (await Admin.DescribeConsumerGroupsAsync([group], cancellation: Token))[group].Value.State));
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Pattern_takes_in_topics_that_come_later(GroupProtocol protocol)
    {
        string word = NewName("pattern");
        string before = await CreateTopicAsync(word), not = await CreateTopicAsync("not-this");
        await using var member = new ObservedMember(Consumer<string?, string?>(Member(NewName("group"), protocol)), new Regex($"^{Regex.Escape(word)}"));
        await UntilAsync(() => member.Assignment.SetEquals([new TopicPartition(before, 0)]));
        string later = await CreateTopicAsync(word, 2);
        await UntilAsync(() => member.Assignment.SetEquals([new(before, 0), new(later, 0), new(later, 1)]));
        await ProduceAsync(later, 1, 3);
        await ProduceAsync(not, 0, 3);
        await UntilAsync(() => member.Records.Distinct().Count() >= 3);
    }

    [Fact]
    public async Task Pattern_of_the_broker_matches_whole_names()
    {
        string word = NewName("broker-side");
        string one = await CreateTopicAsync(word), other = await CreateTopicAsync(word, 2);
        await CreateTopicAsync($"not-{word}");
        await using var member = new ObservedMember(
            Consumer<string?, string?>(Member(NewName("group"), GroupProtocol.Consumer)), (consumer, listener) => consumer.SubscribeByBroker($"{word}.*", listener));
        await UntilAsync(() => member.Assignment.SetEquals([new(one, 0), new(other, 0), new(other, 1)]));
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Static_member_finds_its_partitions_again(GroupProtocol protocol)
    {
        string topic = await CreateTopicAsync("static", 4);
        string group = NewName("group");
        ConsumerOptions Instance(string id) => Member(group, protocol) with { GroupInstanceId = id };
        await using var other = new ObservedMember(Consumer<string?, string?>(Instance("b")), topic);
        var first = new ObservedMember(Consumer<string?, string?>(Instance("a")), topic);
        await UntilAsync(() => first.Assignment.Count == 2 && other.Assignment.Count == 2);
        var had = first.Assignment;
        int toldBefore = other.Told.Count(static told => told != "assigned");
        await first.DisposeAsync();

        await using var second = new ObservedMember(Consumer<string?, string?>(Instance("a")), topic);
        await UntilAsync(() => second.Assignment.Count == 2);
        Assert.True(second.Assignment.SetEquals(had));
        Assert.Equal(2, other.Assignment.Count);
        Assert.Equal(toldBefore, other.Told.Count(static told => told != "assigned"));
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Consumer_that_does_not_poll_loses_its_place_and_cannot_commit(GroupProtocol protocol)
    {
        string topic = await CreateTopicAsync("slow");
        string group = NewName("group");
        await ProduceAsync(topic, 0, 5);
        await using var slow = new ObservedMember(
            Consumer<string?, string?>(Member(group, protocol) with { MaxPollIntervalMs = 1000 }), (consumer, listener) => consumer.Subscribe([topic], listener), commits: false);
        await UntilAsync(() => slow.Records.Count >= 5);
        await slow.StopPollingAsync();
        await using var other = new ObservedMember(Consumer<string?, string?>(Member(group, protocol)), topic);
        await UntilAsync(() => other.Records.Count >= 5);

        await Assert.ThrowsAsync<CommitFailedException>(() => slow.Consumer.CommitAsync(Token));
        // It comes back with its next polls, and there is nothing left for it.
        await EventuallyAsync(async () =>
        {
            Assert.Empty(await slow.Consumer.PollAsync(TimeSpan.FromMilliseconds(100), Token));
            Assert.Contains("lost 0", slow.Told);
        });
    }

    [Theory]
    [InlineData(GroupProtocol.Classic)]
    [InlineData(GroupProtocol.Consumer)]
    public async Task Unsubscribing_leaves_the_group_and_subscribing_again_returns(GroupProtocol protocol)
    {
        string topic = await CreateTopicAsync("left"), other = await CreateTopicAsync("other");
        string group = NewName("group");
        await using var consumer = Consumer<string?, string?>(Member(group, protocol));
        consumer.Subscribe([topic]);
        await ProduceAsync(topic, 0, 1);
        Assert.Equal(topic, (await ReadAsync(consumer, 1))[0].Topic);
        await consumer.UnsubscribeAsync(Token);
        Assert.Empty(consumer.Assignment);
        await EventuallyAsync(async () => Assert.Equal(GroupState.Empty, (await Admin.DescribeConsumerGroupsAsync([group], cancellation: Token))[group].Value.State));

        consumer.Subscribe([other]);
        await ProduceAsync(other, 0, 1);
        Assert.Equal(other, (await ReadAsync(consumer, 1))[0].Topic);
        Assert.Equal([new TopicPartition(other, 0)], consumer.Assignment);
        Assert.Equal([other], consumer.Subscription);
    }

    [Fact]
    public async Task Members_of_a_classic_group_use_the_assignor_that_all_of_them_know()
    {
        string topic = await CreateTopicAsync("assigned", 4);
        string group = NewName("group");
        await using var one = new ObservedMember(
            Consumer<string?, string?>(Member(group, GroupProtocol.Classic) with { PartitionAssignmentStrategy = [new RangeConsumerAssignor(), new RoundRobinConsumerAssignor()] }), topic);
        await using var other = new ObservedMember(
            Consumer<string?, string?>(Member(group, GroupProtocol.Classic) with { PartitionAssignmentStrategy = [new RoundRobinConsumerAssignor()] }), topic);
        await UntilAsync(() => one.Assignment.Count == 2 && other.Assignment.Count == 2);
        Assert.Equal("roundrobin", (await Admin.DescribeConsumerGroupsAsync([group], cancellation: Token))[group].Value.Assignor);
        Assert.Equal(2, Math.Abs(one.Assignment.Min(static partition => partition.Partition) - one.Assignment.Max(static partition => partition.Partition)));
    }

    [Fact]
    public async Task Cooperative_members_give_up_only_what_another_gets_and_nothing_is_read_twice()
    {
        string topic = await CreateTopicAsync("cooperative", 12);
        string group = NewName("group");
        ObservedMember Start() => new(Consumer<string?, string?>(Member(group, GroupProtocol.Classic) with { PartitionAssignmentStrategy = [new CooperativeStickyConsumerAssignor()] }), topic);
        await using ObservedMember one = Start(), two = Start(), three = Start();
        ObservedMember[] owners = [one, two, three];
        await UntilAsync(() => Array.TrueForAll(owners, static member => member.Assignment.Count == 4));
        var had = owners.Select(static member => member.Assignment).ToList();
        var told = owners.Select(static member => member.Told.Count).ToList();

        Task producing = ProduceAllAsync(topic, 30, partitions: 12);
        await using ObservedMember joined = Start();
        await UntilAsync(() => joined.Assignment.Count == 3 && Array.TrueForAll(owners, static member => member.Assignment.Count == 3));
        await producing;
        await ProduceAllAsync(topic, 10, partitions: 12);
        ObservedMember[] all = [.. owners, joined];
        await UntilAsync(() => all.Sum(static member => member.Records.Count) >= 480);

        for (int i = 0; i < owners.Length; i++)
        {
            Assert.True(owners[i].Assignment.IsProperSubsetOf(had[i]));
            string gone = string.Join(' ', had[i].Except(owners[i].Assignment).Select(static partition => partition.Partition).Order());
            Assert.Equal([$"revoked {gone}"], owners[i].Told.Skip(told[i]).Where(static word => word != "assigned"));
        }

        Assert.DoesNotContain(joined.Told, static word => !word.StartsWith("assigned", StringComparison.Ordinal));
        var read = all.SelectMany(static member => member.Records).ToList();
        Assert.Equal(480, read.Count);
        Assert.Equal(480, read.Distinct().Count());
    }

    [Fact]
    public async Task Group_moves_from_eager_to_cooperative_by_two_rounds_of_restarts()
    {
        string topic = await CreateTopicAsync("rolling", 4);
        string group = NewName("group");
        List<ObservedMember> all = [];
        ObservedMember Start(params IConsumerAssignor[] assignors)
        {
            all.Add(new(Consumer<string?, string?>(Member(group, GroupProtocol.Classic) with { PartitionAssignmentStrategy = assignors }), topic));
            return all[^1];
        }

        async Task SettleAsync(params ObservedMember[] members) => await UntilAsync(() => Array.TrueForAll(members, static member => member.Assignment.Count == 2));
        async Task<string> AssignorAsync() => (await Admin.DescribeConsumerGroupsAsync([group], cancellation: Token))[group].Value.Assignor;
        ObservedMember[] members = [Start(new RangeConsumerAssignor()), Start(new RangeConsumerAssignor())];
        await SettleAsync(members);
        Assert.Equal("range", await AssignorAsync());

        foreach (IConsumerAssignor[] round in new IConsumerAssignor[][] { [new CooperativeStickyConsumerAssignor(), new RangeConsumerAssignor()], [new CooperativeStickyConsumerAssignor()] })
        {
            for (int i = 0; i < members.Length; i++)
            {
                await ProduceAllAsync(topic, 5);
                await members[i].DisposeAsync();
                members[i] = Start(round);
                await SettleAsync(members);
            }
        }

        Assert.Equal("cooperative-sticky", await AssignorAsync());
        await UntilAsync(() => all.Sum(static member => member.Records.Count) >= 80);
        await members[0].DisposeAsync();

        // A member that closes during a rebalance cannot commit.
        await UntilAsync(() => members[1].Assignment.Count == 4);
        await members[1].DisposeAsync();
        var read = all.SelectMany(static member => member.Records).ToList();
        Assert.Equal(80, read.Count);
        Assert.Equal(80, read.Distinct().Count());
    }

    [Fact]
    public async Task Group_that_grows_by_partitions_reads_them_too()
    {
        string topic = await CreateTopicAsync("growing");
        await using var member = new ObservedMember(Consumer<string?, string?>(Member(NewName("group"), GroupProtocol.Auto)), topic);
        await UntilAsync(() => member.Assignment.Count == 1);
        (await Admin.CreatePartitionsAsync(new Dictionary<string, Client.Administration.Topics.NewPartitions> { [topic] = new(3) }, cancellation: Token)).EnsureSuccess();
        await UntilAsync(() => member.Assignment.Count == 3);
        await ProduceAsync(topic, 2, 4);
        await EventuallyAsync(() =>
        {
            Assert.Equal([0, 1, 2, 3], member.Records.Select(static record => record.Offset));
            return Task.CompletedTask;
        });
    }

    private static Task UntilAsync(Func<bool> condition) => EventuallyAsync(() =>
    {
        Assert.True(condition());
        return Task.CompletedTask;
    });

    private async Task ProduceAllAsync(string topic, int count, int partitions = 4)
    {
        await using var producer = Producer<string?, string?>();
        await Task.WhenAll(Enumerable.Range(0, count * partitions).Select(i => producer.SendAsync(new(topic, i % partitions, null, null, $"value-{i}"), Token)));
    }
}
