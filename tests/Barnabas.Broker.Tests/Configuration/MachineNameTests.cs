using Barnabas.Broker.Configuration;

namespace Barnabas.Broker.Tests.Configuration;

public sealed class MachineNameTests
{
    [Theory]
    [InlineData("kafka-0.brokers.shop.test", "kafka-0.brokers.shop.test")]
    [InlineData("localhost", "kafka-0")]
    [InlineData("kafka-0.localdomain", "kafka-0")]
    [InlineData(null, "kafka-0")]
    public void Name_gets_its_domain(string? canonical, string expected) =>
        Assert.Equal(expected, MachineName.Qualify("kafka-0", _ => canonical));
}
