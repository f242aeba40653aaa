using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Consuming.Groups;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Tests.Consuming.Groups;

/// <summary>
/// Consumers' memberships of one group and the broker's own coordinator, in one seeded course of time: requests and answers are lost and late, members come, leave, crash
/// and stall, subscriptions and topics change, the coordinator moves. After every step nobody reads what another member reads.
/// </summary>
internal sealed class GroupSimulation
{
    private static readonly string[] Topics = ["a", "b"];

    private readonly Random _random;
    private readonly SimulatedCoordinator _coordinator;
    private readonly Func<Random, (ConsumerOptions Options, bool IsConsumerProtocol)> _kind;
    private readonly List<SimulatedMember> _members = [];
    private readonly Dictionary<string, int> _partitions = new(StringComparer.Ordinal) { ["a"] = 4, ["b"] = 3 };
    private ClusterView _view = ClusterView.Empty;
    private long _now = 1000;
    private int _names;

    public GroupSimulation(int seed, Func<Random, (ConsumerOptions Options, bool IsConsumerProtocol)> kind)
    {
        _random = new(seed);
        _kind = kind;
        _coordinator = new(seed) { LossPercent = 8 };
        ChangeTopics();
    }

    public static ConsumerOptions Classic(params IConsumerAssignor[] assignors) => Options with { PartitionAssignmentStrategy = assignors };

    public static ConsumerOptions Options { get; } = new() { GroupId = "group", SessionTimeoutMs = 10_000, HeartbeatIntervalMs = 2000, MaxPollIntervalMs = 30_000 };

    /// <summary>Whether the coordinator moves now and then.</summary>
    public bool Moves { get; init; } = true;

    /// <summary>Whether it is looked after each step who reads what, and not only in the end.</summary>
    public bool ChecksReaders { get; init; } = true;

    /// <summary>How often an application took a change over; a run with few would show little.</summary>
    public int Changes { get; private set; }

    public void Run(int steps)
    {
        for (int i = 0; i < 3; i++)
        {
            Add();
        }

        for (int step = 0; step < steps; step++)
        {
            Step();
            Check();
        }
    }

    /// <summary>Nothing fails any more: the group comes to rest, everything is read by one member, and evenly.</summary>
    public void Settle()
    {
        _coordinator.LossPercent = 0;
        _members.ForEach(static member => member.IsStalled = false);
        for (int i = 0; i < 600; i++)
        {
            Pass(100 + _random.Next(200));
            Work(_members);
            while (_coordinator.Deliver(_random, _now))
            {
                Check();
            }

            _members.ForEach(member => Poll(member, takesTime: false));
            Check();
        }

        Assert.All(_members, static member => Assert.Null(member.Machine.Pending));
        Assert.All(_members, static member => Assert.False(member.Machine.Identity.IsOutside, $"{member.Name} is not back in the group."));
        var wanted = Topics.Where(topic => _members.Exists(member => member.Subscription.Topics.Contains(topic)))
            .SelectMany(topic => Enumerable.Range(0, _partitions[topic]).Select(partition => new TopicPartition(topic, partition)));
        Assert.Equal(wanted, _members.SelectMany(static member => member.Held).OrderBy(static held => held.Topic, StringComparer.Ordinal).ThenBy(static held => held.Partition));
        Assert.All(_members, static member => Assert.All(member.Held, held => Assert.Contains(held.Topic, member.Subscription.Topics)));
        if (_members.TrueForAll(member => member.Subscription.Equals(_members[0].Subscription)))
        {
            Assert.InRange(_members.Max(static member => member.Held.Count) - _members.Min(static member => member.Held.Count), 0, _members.Exists(static member => member.IsEager) ? Topics.Length : 1);
        }
    }

    private void Step()
    {
        Pass(_random.Next(400));
        switch (_random.Next(40))
        {
            case 0 when _members.Count < 5:
                Add();
                break;
            case 1 when _members.Count > 1:
                Remove(_members[_random.Next(_members.Count)]);
                break;
            case 2 when _random.Next(4) == 0:
                Any().IsStalled = true;
                break;
            case 3 or 4:
                _members.ForEach(member => member.IsStalled &= _random.Next(3) != 0);
                break;
            case 5 when _random.Next(3) == 0:
                Any().Subscribe(SomeTopics(), _now);
                break;
            case 6 when _random.Next(6) == 0 && _partitions["a"] < 8:
                _partitions["a"]++;
                ChangeTopics();
                break;
            case 7 when Moves && _random.Next(4) == 0:
                _coordinator.MoveAway();
                break;
            case 8 when _random.Next(3) == 0:
                Any().Machine.Rejoin("the application says so");
                break;
            case 9 when _random.Next(8) == 0:
                // A network that is gone for longer than the sessions are.
                Pass(12_000);
                break;
        }

        Work([.. _members.Where(_ => _random.Next(2) == 0)]);
        for (int i = _random.Next(4); i > 0; i--)
        {
            _coordinator.Deliver(_random, _now);
            Check();
        }

        foreach (SimulatedMember member in _members.Where(member => !member.IsStalled && _random.Next(3) == 0))
        {
            Poll(member, takesTime: _random.Next(3) == 0);
        }
    }

    private void Poll(SimulatedMember member, bool takesTime) => Changes += member.Poll(_now, takesTime) ? 1 : 0;

    private void Pass(long ms)
    {
        _now += ms;
        _coordinator.Bench.Advance(ms);
    }

    private void Work(List<SimulatedMember> members)
    {
        foreach (SimulatedMember member in members)
        {
            member.Machine.OnMetadata(_view, _now);
            if (member.Machine.Next(_now) is MembershipStep.Ask ask)
            {
                if (ask.Key == ApiKey.JoinGroup && member.IsEager)
                {
                    Assert.Empty(member.Held);
                }

                _coordinator.Send(member, ask, _random);
            }
        }
    }

    private void Check()
    {
        Dictionary<TopicPartition, SimulatedMember> readers = [];
        foreach (SimulatedMember member in _members)
        {
            if (!ChecksReaders || member.Machine.Identity is not { IsOutside: false } identity || !_coordinator.Knows(identity.MemberId))
            {
                // Thrown out: it may not know yet, and what it commits is refused.
                continue;
            }

            foreach (TopicPartition held in member.Held)
            {
                Assert.True(readers.TryAdd(held, member), $"{held} is read by {member.Name} and {readers[held].Name}.");
            }
        }
    }

    private SimulatedMember Any() => _members[_random.Next(_members.Count)];

    private string[] SomeTopics() => _random.Next(3) == 0 ? [Topics[_random.Next(Topics.Length)]] : Topics;

    private void Add()
    {
        var (options, isConsumerProtocol) = _kind(_random);
        var backoff = new Backoff(50, 500, new Random(_random.Next()));
        string name = $"member-{++_names}";
        IGroupMembership machine = isConsumerProtocol ? new ConsumerProtocolMembership(options, name, backoff) : new ClassicMembership(options, options.PartitionAssignmentStrategy, backoff);
        var member = new SimulatedMember(name, machine, isEager: !isConsumerProtocol && !options.PartitionAssignmentStrategy.All(static assignor => assignor.IsCooperative));
        member.Subscribe(SomeTopics(), _now);
        _members.Add(member);
    }

    /// <summary>Goes, in good order or not.</summary>
    private void Remove(SimulatedMember member)
    {
        _members.Remove(member);
        _coordinator.Forget(member);
        member.Held.Clear();
        if (_random.Next(2) == 0 && member.Machine.Leave(GroupMembershipOperation.Default, "the test ends it") is { } leave)
        {
            _coordinator.Tell(leave, _random);
        }
    }

    private void ChangeTopics()
    {
        foreach (var (topic, count) in _partitions)
        {
            _coordinator.Bench.ChangeTopics(topics => topics.With(topic, count));
        }

        var tracker = new MetadataTracker(1, new Backoff(1, 1, new Random(1)), allowAutoCreation: false);
        tracker.OnResponse(
            new()
            {
                Brokers = [new() { NodeId = 1, Host = "one", Port = 1 }],
                Topics = [.. _partitions.Select(static pair => new MetadataResponse.MetadataResponseTopic
                {
                    Name = pair.Key,
                    TopicId = FakeTopicCatalog.IdOf(pair.Key),
                    Partitions = [.. Enumerable.Range(0, pair.Value).Select(static partition => new MetadataResponse.MetadataResponsePartition { PartitionIndex = partition, LeaderId = 1 })],
                })],
            },
            0);
        _view = tracker.View;
    }
}
