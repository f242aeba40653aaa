using System.Text.Json.Nodes;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Status;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Testing;

namespace Barnabas.Tools.Tests.Status;

/// <summary>What others see of a topic that a killed restore has left behind.</summary>
public sealed class RestoreProblemTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_held_topic_is_a_problem_that_blocks_no_restart_and_producers_are_told_why(bool isOriginal)
    {
        await using var cluster = await KafkaCluster.StartAsync();
        var person = new OnCall(cluster.BootstrapServers);
        var hold = new MirrorSetting(MirrorSetting.Backup, "cluster", Guid.Empty).AsOriginalIf(isOriginal);
        await cluster.CreateTopicAsync("orders", 1, (MirrorSetting.Key, $"{hold}"));

        JsonNode problem = await person.SeesAsync("restore-unfinished");
        Assert.Contains("orders", $"{problem}");
        Assert.Contains("barnabas undo TOPIC", $"{problem["fix"]}");
        Assert.Contains("restore-unfinished", await person.RunAsync("cluster status --wait 30s"));

        // A broker's query for a controller's report does not ask for restores.
        var inspection = new Inspection(nodeId: 1, nowMs: 0, new StatusQuery());
        RestoreCheck.Run(inspection, cluster.Broker.Image);
        Assert.Empty(inspection.Problems);

        // The producer retries until its timeout, which may pass before the first response on a busy machine.
        var hurried = new ProducerOptions { LingerMs = 0, RequestTimeoutMs = 500, DeliveryTimeoutMs = 500 };
        await using var producer = cluster.CreateProducer<string, string>(hurried);
        string told = "";
        await Poll.UntilAsync("the broker's reason", TimeSpan.FromMinutes(1), async () =>
        {
            told = (await Assert.ThrowsAnyAsync<KafkaException>(() => producer.SendAsync(new("orders", "key", "value")))).Message;
            return told.Contains("`barnabas undo orders --config FILE`", StringComparison.Ordinal);
        });
        Assert.DoesNotContain("mirror", told);

        await person.RunAsync($"topics set orders {MirrorSetting.Key}=default");
        await person.SeesNoProblemAsync();
    }
}
