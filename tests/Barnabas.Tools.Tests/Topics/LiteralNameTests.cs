using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Tests.Topics;

public sealed class LiteralNameTests
{
    private static readonly string[] Topics = ["a.b", "a-b", "c1", "c2"];

    [Theory]
    [InlineData("a.b", "a.b")]
    [InlineData("'a.b, c1'", "a.b c1")]
    [InlineData("c.*|a.b", "a.b c1 c2")]
    [InlineData("c(1|2),a.b", "a.b c1 c2")]
    [InlineData("a.*b", "a.b a-b")]
    [InlineData("(x|a.b|y)", "a.b a-b")]
    public void Only_a_legal_name_is_literal(string text, string meant) => Assert.Equal(
        meant.Split(' '), Topics.Where(topic => TopicSelection.Expression("--topic", TopicSelection.WithLiteralNames(text)).IsMatch(topic)));

    [Fact]
    public async Task A_change_spares_the_neighbours_of_a_name_with_a_dot()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        await kafka.CreateTopicAsync("orders-eu");
        string named = $"--bootstrap-server {kafka.BootstrapServers} --topic orders.eu";
        foreach (string change in new[] { "--alter --partitions 5", "--alter --replication-factor 1", "--delete" })
        {
            (await OurTool.RunAsync("topics", $"{named} {change}")).Failed();
        }

        await kafka.CreateTopicAsync("orders.eu");
        Assert.Equal("Deleted topic orders.eu.", (await OurTool.RunAsync("topics", $"{named} --delete", isTerminal: true)).Succeeded().Out.Trim());
    }
}
