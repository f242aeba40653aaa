using Barnabas.Samples.Tests.Running;

namespace Barnabas.Samples.Tests;

public sealed class ConsumerSampleTests(SampleCluster cluster)
{
    [Fact]
    public async Task AssignPartitions_reads_all_partitions_to_the_end()
    {
        await cluster.Kafka.CreateTopicAsync("chosen", 2);
        await cluster.SendAsync("chosen", 2, "a", "b", "c");

        string[] lines = await SampleRun.OfAsync("AssignPartitions", cluster.Servers, "chosen");

        Assert.Equal(["chosen-0@0: a", "chosen-0@1: c", "chosen-1@0: b"], lines[..^1].Order(StringComparer.Ordinal));
        Assert.Equal("Read to the end of 2 partitions.", lines[^1]);
    }
}
