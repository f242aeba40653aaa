namespace Barnabas.Interop.Tests.Sasl;

/// <summary>Runs the suite against Apache Kafka, which shows that its expectations are Kafka's.</summary>
public sealed class ApacheSaslTests : SaslSuite, IClassFixture<SaslBroker.Apache>
{
    public ApacheSaslTests(SaslBroker.Apache broker)
        : base(broker) => ApacheKafka.Require();
}
