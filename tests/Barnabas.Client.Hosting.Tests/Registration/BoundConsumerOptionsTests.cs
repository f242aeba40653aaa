using Barnabas.Client.Consuming;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Hosting.Tests.Registration;

public sealed class BoundConsumerOptionsTests
{
    /// <summary>Programs from before <c>StoreOffset</c> may have the key from Confluent.Kafka, and would commit nothing.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_binder_does_not_turn_off_the_commits_of_positions(bool commitsAutomatically)
    {
        Dictionary<string, string?> keys = new() { ["EnableAutoCommit"] = $"{commitsAutomatically}", ["EnableAutoOffsetStore"] = "false" };

        ConsumerOptions bound = new ConfigurationBuilder().AddInMemoryCollection(keys).Build().Get<ConsumerOptions>()!;

        Assert.Equal((commitsAutomatically, true), (bound.EnableAutoCommit, bound.EnableAutoOffsetStore));
    }
}
