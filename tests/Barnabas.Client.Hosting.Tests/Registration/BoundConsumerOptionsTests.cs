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

    /// <summary>A chosen <c>latest</c> would skip a backlog after an invalid offset.</summary>
    [Fact]
    public void The_binder_chooses_no_offset_reset() => Assert.Null(
        new ConfigurationBuilder().AddInMemoryCollection([new("GroupId", "g")]).Build().Get<ConsumerOptions>()!.ChosenReset);
}
