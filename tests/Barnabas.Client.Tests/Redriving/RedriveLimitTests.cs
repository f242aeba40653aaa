using Barnabas.Client.Redriving;
using Barnabas.Protocol.Records;
using Barnabas.Testing;

namespace Barnabas.Client.Tests.Redriving;

public sealed class RedriveLimitTests
{
    [Fact]
    public async Task A_preview_opens_no_batch_beyond_the_record_at_its_limit()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        await cluster.CreateTopicAsync("batches");
        await using var producer = cluster.CreateProducer<string?, byte[]>();
        for (int i = 0; i < 10; i++)
        {
            await producer.SendAsync(new("batches", null, new byte[100]));
        }

        int opened = 0;
        var redrive = new Redrive(cluster.Admin, new() { BootstrapServers = cluster.BootstrapServers }, "batches")
        {
            Limit = (1000, 200),
            OpenBatch = (batch, maxBytes) =>
            {
                opened++;
                return BatchRecords.Open(batch, maxBytes);
            },
        };
        Assert.True((await redrive.PlanAsync(default)).IsCut);
        Assert.Equal(3, opened);
    }
}
