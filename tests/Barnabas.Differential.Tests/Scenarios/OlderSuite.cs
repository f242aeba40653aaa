using Barnabas.Differential.Tests.Comparing;
using Barnabas.Protocol.Apis;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>The requests of clients to a broker, in the versions that Apache Kafka dropped after 3.9.</summary>
public sealed class OlderSuite() : ScenarioSuite(apacheVersion: "3.9")
{
    /// <summary>The highest of the versions that were dropped; all of them begin with 0.</summary>
    internal static Dictionary<ApiKey, short> Dropped { get; } = new()
    {
        [ApiKey.Produce] = 2,
        [ApiKey.Fetch] = 3,
        [ApiKey.ListOffsets] = 0,
        [ApiKey.OffsetCommit] = 1,
        [ApiKey.OffsetFetch] = 0,
        [ApiKey.CreateTopics] = 1,
        [ApiKey.DeleteTopics] = 0,
        [ApiKey.OffsetForLeaderEpoch] = 1,
        [ApiKey.WriteTxnMarkers] = 0,
        [ApiKey.AlterReplicaLogDirs] = 0,
        [ApiKey.DescribeConfigs] = 0,
        [ApiKey.DescribeLogDirs] = 0,
        [ApiKey.DescribeAcls] = 0,
        [ApiKey.CreateAcls] = 0,
        [ApiKey.DeleteAcls] = 0,
        [ApiKey.CreateDelegationToken] = 0,
        [ApiKey.RenewDelegationToken] = 0,
        [ApiKey.ExpireDelegationToken] = 0,
        [ApiKey.DescribeDelegationToken] = 0,
    };

    /// <summary>Of these, the highest that Apache Kafka offers always and serves with ZooKeeper only, where such clients had their offsets.</summary>
    private static readonly Dictionary<ApiKey, short> s_needZooKeeper = new() { [ApiKey.OffsetCommit] = 0, [ApiKey.OffsetFetch] = 0 };

    internal static Scenario[] All { get; } =
    [
        .. EveryScenario.All.Where(scenario => Dropped.TryGetValue(scenario.Api, out short highest) && Math.Max(scenario.Lowest, LowestServed(scenario.Api)) <= highest),
        .. OlderScenarios.All,
    ];

    private protected override Scenario[] Scenarios => All;

    private protected override IReadOnlyDictionary<string, string> Deliberate => AllowedDifferences.DeliberateInOlder;

    internal static short LowestServed(ApiKey api) => s_needZooKeeper.TryGetValue(api, out short highest) ? (short)(highest + 1) : (short)0;

    private protected override (short Lowest, short Highest) VersionsOf(ApiKey api) => (LowestServed(api), Dropped[api]);
}
