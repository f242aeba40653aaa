using System.Globalization;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Assignors;

namespace Barnabas.Client.Tests.Consuming.Groups;

/// <summary>Members of all kinds, alone and mixed, through <see cref="GroupSimulation"/>.</summary>
public sealed class GroupSimulationTests
{
    private const int Steps = 1500;

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Eager_members_share_a_group(int seed) => Run(seed, static random =>
        (GroupSimulation.Classic(random.Next(2) == 0 ? [new StickyConsumerAssignor(), new RangeConsumerAssignor()] : [new RangeConsumerAssignor(), new StickyConsumerAssignor()]), false));

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Cooperative_members_share_a_group(int seed) => Run(seed, static _ => (GroupSimulation.Classic(new CooperativeStickyConsumerAssignor()), false));

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Members_on_the_way_from_eager_to_cooperative_share_a_group(int seed) => Run(
        seed,
        static random => (GroupSimulation.Classic(random.Next(2) == 0 ? [new RangeConsumerAssignor(), new CooperativeStickyConsumerAssignor()] : [new CooperativeStickyConsumerAssignor()]), false),
        // A coordinator that takes over knows of each member only the protocol that was chosen, which may be range.
        moves: false);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Members_by_the_consumer_protocol_share_a_group(int seed) => Run(seed, static _ => (GroupSimulation.Options, true));

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Members_by_both_protocols_share_a_group(int seed) => Run(
        seed,
        static random => (GroupSimulation.Classic(new CooperativeStickyConsumerAssignor()), random.Next(2) == 0),
        // A group that becomes one of consumers takes what classic members were assigned for all that they have: what they are giving up then is another's too early.
        checksReaders: false);

    /// <summary>More than CI has time for: <c>BARNABAS_GROUP_SEEDS=200</c>.</summary>
    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(1, int.TryParse(Environment.GetEnvironmentVariable("BARNABAS_GROUP_SEEDS"), CultureInfo.InvariantCulture, out int seeds) ? seeds : Tier.Choose(1, 6, 6))];

    private static void Run(int seed, Func<Random, (ConsumerOptions, bool)> kind, bool moves = true, bool checksReaders = true)
    {
        var simulation = new GroupSimulation(seed, kind) { Moves = moves, ChecksReaders = checksReaders };
        simulation.Run(Steps);
        simulation.Settle();
        Assert.True(simulation.Changes > Steps / 50, $"The group changed {simulation.Changes} times only.");
    }
}
