using Barnabas.Tools.Tests.Restoring;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Explaining;

public sealed class WhyRestoreTests
{
    [Fact]
    [Slow]
    public async Task A_replaced_topic_shows_the_steps_of_its_restore()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "value"));
        await site.NextPointAsync();
        string cluster = $"--bootstrap-server {site.Kafka.BootstrapServers}";
        string[] restore = ["--config", site.WriteConfiguration(1), .. OurTool.Words($"--topic orders --since start --yes {cluster}")];
        (await OurTool.RunAsync("restore", restore)).Succeeded();

        string told = "";
        await Poll.UntilAsync("the end of the restore", LostCluster.Bound, async () =>
        {
            told = (await OurTool.RunAsync("why", $"topic orders {cluster}")).Succeeded().Out;
            return told.Contains("the restore ended");
        });

        Assert.Matches("(?s)a restore began.*made way for its restored copy.*began to fill the topic's 1 partition.*the restore ended", told);
        Assert.Matches("(?s)started a restore of topic.*replaced topic \"orders\" during its restore.*ended the restore of topic", told);
        Assert.DoesNotMatch("barnabas.mirror|the topic was deleted|another command", told);
    }
}
