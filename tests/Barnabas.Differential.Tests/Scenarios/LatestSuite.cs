using Barnabas.Protocol.Apis;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>The requests of clients to a broker, in every version that Apache Kafka 4.4 offers.</summary>
public sealed class LatestSuite : ScenarioSuite
{
    /// <summary>The lowest version that Apache Kafka serves. It offers lower ones for show, because librdkafka looks for Produce v0.</summary>
    private const short LowestServedProduce = 3;

    private protected override Scenario[] Scenarios => EveryScenario.All;

    private protected override (short Lowest, short Highest) VersionsOf(ApiKey api) =>
        api == ApiKey.Produce ? (LowestServedProduce, base.VersionsOf(api).Highest) : base.VersionsOf(api);
}
