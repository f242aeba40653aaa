using Barnabas.Client.Consuming.Assignors;

namespace Barnabas.Client.Tests.Consuming.Assignors;

/// <summary>The sticky assignors by what they promise, for random groups that change.</summary>
public sealed class StickyAssignorTests
{
    private static readonly string[] Names = ["a", "b", "c", "d", "e"];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Whatever_happens_to_the_group_its_assignment_is_even_and_nothing_moves_without_need(bool alike)
    {
        for (int seed = 0; seed < Tier.Choose(25, 50, 150); seed++)
        {
            var random = new Random(seed);
            List<SubscribedTopic> topics = [.. Names.Take(1 + random.Next(Names.Length)).Select(name => new SubscribedTopic(name, 1 + random.Next(9)))];
            List<GroupMember> members = [.. Enumerable.Range(0, 1 + random.Next(6)).Select(i => NewMember($"m{i}", topics, random, alike))];
            for (int generation = 1; generation < 8; generation++)
            {
                var assigned = new StickyConsumerAssignor().Assign(members, topics);
                Evenness.CheckValid(members, topics, assigned);
                Assert.True(Evenness.CannotBeMoreEven(members, assigned));
                if (alike)
                {
                    Assert.Equal(MostThatCanStay(members, topics), Evenness.Kept(members, assigned));
                }

                members = [.. members.Select(member => With(member, assigned[member.MemberId], generation))];
                Assert.Equivalent(assigned, new StickyConsumerAssignor().Assign(members, topics));
                Change(members, topics, random, alike, generation);
            }
        }
    }

    [Fact]
    public void A_member_that_leaves_gives_its_partitions_and_no_others_move()
    {
        SubscribedTopic[] topics = [new("a", 7), new("b", 5)];
        var members = Enumerable.Range(0, 4).Select(static i => new GroupMember($"m{i}", null, ["a", "b"], [], -1, null, null)).ToList();
        var before = new StickyConsumerAssignor().Assign(members, topics);
        members = [.. members.Select(member => With(member, before[member.MemberId], 1))];

        var after = new StickyConsumerAssignor().Assign([.. members.Skip(1)], topics);

        Assert.All(members.Skip(1), member => Assert.Empty(before[member.MemberId].Except(after[member.MemberId])));
        Assert.All(after.Values, static partitions => Assert.Equal(4, partitions.Count));
    }

    [Fact]
    public void Chains_of_hand_overs_are_found_where_no_single_one_helps()
    {
        SubscribedTopic[] topics = [new("a", 3), new("b", 3)];
        GroupMember[] members =
        [
            Owning("m1", ["a"], [new("a", 0), new("a", 1), new("a", 2)], 1),
            Owning("m2", ["a", "b"], [new("b", 0), new("b", 1)], 1),
            Owning("m3", ["b"], [new("b", 2)], 1),
        ];

        var assigned = new StickyConsumerAssignor().Assign(members, topics);

        Assert.All(assigned.Values, static partitions => Assert.Equal(2, partitions.Count));
        Assert.Equal(4, Evenness.Kept(members, assigned));
    }

    [Fact]
    public void A_partition_that_two_claim_belongs_to_the_later_generation_and_to_nobody_in_the_same()
    {
        SubscribedTopic[] topics = [new("a", 2)];
        TopicPartition first = new("a", 0);
        TopicPartition second = new("a", 1);
        var assignor = new CooperativeStickyConsumerAssignor();

        var later = assignor.Assign([Cooperative("m1", [first], 3), Cooperative("m2", [first, second], 4)], topics);
        Assert.Equal([first], later["m2"]);
        // It is to be the other's, who gets it when this one has given it up.
        Assert.Empty(later["m1"]);

        var same = assignor.Assign([Cooperative("m1", [first], 4), Cooperative("m2", [first], 4)], topics);
        Assert.Equal([second], same.Values.SelectMany(static partitions => partitions));
    }

    [Fact]
    public void Partition_of_a_member_that_missed_a_generation_is_revoked_before_another_gets_it()
    {
        GroupMember[] members = [Cooperative("late", [new("a", 0), new("a", 1), new("a", 2)], 3), Cooperative("current", [new("a", 3)], 4)];

        var assigned = new CooperativeStickyConsumerAssignor().Assign(members, [new("a", 4)]);

        Assert.Equal(2, assigned["late"].Count);
        Assert.Equal([new TopicPartition("a", 3)], assigned["current"]);
    }

    [Fact]
    public void Partitions_of_a_deleted_topic_are_dropped()
    {
        GroupMember[] members = [Owning("m1", ["a", "gone"], [new("a", 0), new("gone", 0)], 1), Owning("m2", ["gone"], [new("gone", 1)], 1)];

        var assigned = new StickyConsumerAssignor().Assign(members, [new("a", 1)]);

        Assert.Equal([new TopicPartition("a", 0)], assigned.Values.SelectMany(static partitions => partitions));
    }

    [Fact]
    public async Task Large_group_with_unequal_subscriptions_is_assigned_well_within_a_rebalance_timeout()
    {
        SubscribedTopic[] topics = [.. Enumerable.Range(0, 100).Select(static i => new SubscribedTopic($"t{i:00}", 100))];
        string[] all = [.. topics.Select(static topic => topic.Name)];
        GroupMember[] members = [.. Enumerable.Range(0, 100).Select(i => Owning($"m{i}", i == 0 ? all[..1] : all, [], -1))];
        var before = new StickyConsumerAssignor().Assign(members[..50], topics);
        members = [.. members.Select(member => With(member, before.GetValueOrDefault(member.MemberId, []), 1))];

        var assigned = await Task.Run(() => new StickyConsumerAssignor().Assign(members, topics)).WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);

        Assert.All(assigned.Values, static partitions => Assert.Equal(100, partitions.Count));
    }

    [Fact]
    public void User_data_without_a_generation_or_of_another_client_is_no_obstacle()
    {
        byte[] withGeneration = new StickyConsumerAssignor().UserData([new("a", 1)], 5)!;

        Assert.Equal(-1, StickyUserData.Decode(withGeneration.AsMemory(..^4)).Generation);
        Assert.Equal([new TopicPartition("a", 1)], StickyUserData.Decode(withGeneration.AsMemory(..^4)).Partitions);
        Assert.Empty(StickyUserData.Decode(new byte[] { 0, 0, 0, 9, 1 }).Partitions);
        Assert.Empty(StickyUserData.Decode(null).Partitions);
        Assert.Null(new StickyConsumerAssignor().UserData([], -1));
        Assert.Equal(-1, StickyUserData.DecodeGeneration(null));
    }

    [Fact]
    public void Members_get_replicas_nearby_without_being_less_even()
    {
        SubscribedTopic topic = new("a", 4, [["east"], ["west"], ["east"], ["west"]]);
        GroupMember[] members =
        [
            new("m1", null, ["a"], [new("a", 0), new("a", 1)], 1, "west", new StickyConsumerAssignor().UserData([new("a", 0), new("a", 1)], 1)),
            new("m2", null, ["a"], [], -1, "east", null),
        ];

        var assigned = new StickyConsumerAssignor().Assign(members, [topic]);

        Assert.Equal([new TopicPartition("a", 1), new("a", 3)], assigned["m1"]);
        Assert.Equal([new TopicPartition("a", 0), new("a", 2)], assigned["m2"]);
    }

    private static GroupMember NewMember(string id, List<SubscribedTopic> topics, Random random, bool alike)
    {
        string[] subscribed = [.. topics.Where(_ => alike || random.Next(2) == 0).Select(static topic => topic.Name)];
        return new(id, random.Next(4) == 0 ? $"instance-{id}" : null, subscribed.Length > 0 ? subscribed : [topics[0].Name], [], -1, null, null);
    }

    private static GroupMember Owning(string id, string[] topics, TopicPartition[] owned, int generation) => With(new(id, null, topics, [], -1, null, null), owned, generation);

    private static GroupMember Cooperative(string id, TopicPartition[] owned, int generation) => new(id, null, ["a"], owned, generation, null, null);

    private static GroupMember With(GroupMember member, IReadOnlyList<TopicPartition> owned, int generation) =>
        member with { Owned = owned, Generation = generation, UserData = new StickyConsumerAssignor().UserData(owned, generation) };

    private static void Change(List<GroupMember> members, List<SubscribedTopic> topics, Random random, bool alike, int generation)
    {
        switch (random.Next(4))
        {
            case 0 when members.Count > 1:
                members.RemoveAt(random.Next(members.Count));
                break;
            case 1:
                int grown = random.Next(topics.Count);
                topics[grown] = new(topics[grown].Name, topics[grown].PartitionCount + 1 + random.Next(3));
                break;
            default:
                members.Add(NewMember($"n{generation}", topics, random, alike));
                break;
        }
    }

    /// <summary>Where all subscribe to the same: everybody can keep its share, and so many one more.</summary>
    private static int MostThatCanStay(List<GroupMember> members, List<SubscribedTopic> topics)
    {
        var (share, extras) = Math.DivRem(topics.Sum(static topic => topic.PartitionCount), members.Count);
        int[] owned = [.. members.Select(static member => member.Owned.Count)];
        return owned.Sum(count => Math.Min(count, share)) + Math.Min(extras, owned.Count(count => count > share));
    }
}
