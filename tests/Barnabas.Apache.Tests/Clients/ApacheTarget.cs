using Barnabas.Client.Integration.Tests.Targets;

[assembly: AssemblyFixture(typeof(Barnabas.Apache.Tests.Clients.ApacheTarget))]

namespace Barnabas.Apache.Tests.Clients;

/// <summary>Apache Kafka 4.3: the cluster that <c>BARNABAS_KAFKA_BOOTSTRAP</c> names, or a broker that is started for the suites.</summary>
public sealed class ApacheTarget : TargetCluster
{
    private readonly string? _given = Environment.GetEnvironmentVariable("BARNABAS_KAFKA_BOOTSTRAP");
    private BrokerProcess? _broker;

    public override string BootstrapServers => _broker?.Bootstrap ?? _given!;

    protected override async Task StartAsync()
    {
        if (string.IsNullOrEmpty(_given))
        {
            ApacheKafka.Require();
            _broker = new(BrokerKind.Apache, null, Settings);
            await _broker.StartAsync();
        }
    }

    protected override ValueTask StopAsync() => _broker?.DisposeAsync() ?? ValueTask.CompletedTask;
}
