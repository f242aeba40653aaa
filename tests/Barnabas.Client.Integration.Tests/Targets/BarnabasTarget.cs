using Barnabas.Testing;

[assembly: AssemblyFixture(typeof(Barnabas.Client.Integration.Tests.Targets.BarnabasTarget))]

namespace Barnabas.Client.Integration.Tests.Targets;

/// <summary>Our broker, in the test's process.</summary>
public sealed class BarnabasTarget : TargetCluster
{
    private KafkaCluster? _kafka;

    public override string BootstrapServers => _kafka!.BootstrapServers;

    protected override async Task StartAsync() => _kafka = await KafkaCluster.StartAsync(Settings);

    protected override ValueTask StopAsync() => _kafka?.DisposeAsync() ?? ValueTask.CompletedTask;
}
