using Barnabas.Metadata.Images;
using Barnabas.Raft.Log;
using Barnabas.Raft.Tests.Support;

namespace Barnabas.Apache.Tests.Metadata;

/// <summary>Metadata directories go both ways between Apache Kafka 4.3 and us.</summary>
public sealed class ApacheMetadataTests(SharedTools tools) : IClassFixture<SharedTools>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_file_we_write_is_read_by_Kafkas_dump_log(bool standalone)
    {
        using var directory = new TemporaryDirectory();
        MetadataNode node = await MetadataNode.StartAsync(directory.Path, maxBytesBetweenSnapshots: 500, standalone: standalone);
        for (int i = 0; i < 5; i++)
        {
            await node.CreateAsync("topic-" + i, 2, ("retention.ms", "1000"));
        }

        // A stop discards a snapshot that is still being written.
        string log = MetadataLog.PathIn(directory.Path);
        await Wait.UntilAsync(() => Task.FromResult(Directory.GetFiles(log, "*.checkpoint").Any(static file => !file.Contains("00000000000000000000-"))));
        await node.StopAsync();
        string[] snapshots = Directory.GetFiles(log, "*.checkpoint");
        Assert.NotEmpty(snapshots);
        string files = string.Join(',', [directory.Combine("bootstrap.checkpoint"), .. Directory.GetFiles(log, "*.log"), .. snapshots.Order().TakeLast(2)]);
        string dump = (await tools.RunAsync("dump-log", $"--cluster-metadata-decoder --files {files}")).Succeeded().Out;
        Assert.DoesNotContain("isvalid: false", dump);
        Assert.DoesNotContain("xception", dump);
        Assert.Contains("LeaderChange: {\"version\":0,\"leaderId\":1,\"voters\":[{\"voterId\":1}],\"grantingVoters\":[{\"voterId\":1}]}", dump);
        Assert.Contains("\"type\":\"TOPIC_RECORD\",\"version\":0,\"data\":{\"name\":\"topic-4\"", dump);
        Assert.Contains("SnapshotFooter", dump);
        Assert.Equal(standalone, dump.Contains("KRaftVoters"));
    }

    [Fact]
    public async Task Directory_of_Kafka_loads_with_the_same_metadata()
    {
        await using BrokerProcess kafka = new(BrokerKind.Apache, null, ("metadata.log.max.record.bytes.between.snapshots", "3000"));
        await kafka.StartAsync();
        await RunAsync(kafka, "topics", "--create --topic alpha --partitions 3 --config retention.ms=5000");
        await RunAsync(kafka, "topics", "--create --topic beta.x");
        await RunAsync(kafka, "configs", "--alter --entity-type users --entity-name u --add-config SCRAM-SHA-256=[iterations=4096,password=p]");
        await kafka.KillAsync();

        await RequireAlphaAsync(kafka.DataDirectory, kafka.Port);
    }

    [Fact]
    public async Task Directory_that_we_wrote_starts_under_Kafka_and_comes_back()
    {
        await using BrokerProcess kafka = new(BrokerKind.Apache);
        Directory.CreateDirectory(kafka.DataDirectory);
        MetadataNode ours = await MetadataNode.StartAsync(kafka.DataDirectory, kafka.Port, maxBytesBetweenSnapshots: 2000);
        await ours.CreateAsync("alpha", 3, ("retention.ms", "5000"));
        await ours.CreateAsync("beta.x");
        await ours.StopAsync();

        await kafka.StartAsync();

        string described = await RunAsync(kafka, "topics", "--describe");
        Assert.Contains("Topic: alpha\t", described);
        Assert.Contains("retention.ms=5000", described);
        Assert.Matches("Topic: alpha\tPartition: 2\tLeader: 1\tReplicas: 1\tIsr: 1", described);
        Assert.Contains("Topic: beta.x\t", described);
        await RunAsync(kafka, "topics", "--delete --topic beta.x");
        await RunAsync(kafka, "topics", "--create --topic beta.x");
        await kafka.StopAsync();
        await RequireAlphaAsync(kafka.DataDirectory, kafka.Port);
    }

    private async Task<string> RunAsync(BrokerProcess kafka, string tool, string arguments) =>
        (await tools.RunAsync(tool, $"--bootstrap-server {kafka.Bootstrap} {arguments}")).Succeeded().Out;

    private static async Task RequireAlphaAsync(string data, int port)
    {
        await using MetadataNode ours = await MetadataNode.StartAsync(data, port, seed: 3);
        MetadataImage image = ours.Image;
        Assert.Equal("4.3-IV0", image.Features.MetadataVersion.Name);
        Assert.Equal(["alpha", "beta.x"], image.Topics.ByName.Keys.Order(StringComparer.Ordinal));
        Assert.Equal("5000", image.Configurations.OfTopic("alpha")["retention.ms"]);
        Assert.Equal(3, image.Topics.Find("alpha")!.Partitions.Length);
        Assert.All(image.Topics.Find("alpha")!.Partitions, p =>
        {
            Assert.Equal(1, p.Leader);
            Assert.Equal([1], p.Isr);
        });
        await ours.CreateAsync("ours");
    }
}
