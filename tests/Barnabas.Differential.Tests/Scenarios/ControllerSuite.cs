using Barnabas.Protocol.Apis;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>The requests of other nodes to the controller, in every version that Apache Kafka 4.4 offers.</summary>
public sealed class ControllerSuite : ScenarioSuite
{
    private protected override ApiListeners Listener => ApiListeners.Controller;

    internal static Scenario[] All { get; } = [.. ControllerScenarios.All, .. PartitionScenarios.All];

    private protected override Scenario[] Scenarios => All;
}
