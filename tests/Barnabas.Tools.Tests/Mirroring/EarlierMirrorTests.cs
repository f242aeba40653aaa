using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;

namespace Barnabas.Tools.Tests.Mirroring;

[Slow]
public sealed class EarlierMirrorTests(TwoClusters clusters) : MirrorTestBase(clusters)
{
    private static readonly string Folder = Repository.Data("released", "mirror");

    public static TheoryData<string> Archives() => [.. Directory.GetFiles(Folder, "*.tar.gz").Select(static path => Path.GetFileName(path)).Order()];

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task A_mirror_of_an_earlier_release_continues_without_copying_again(string archive)
    {
        await using var zipped = new GZipStream(File.OpenRead(Path.Combine(Folder, archive)), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(zipped, Files.Path, overwriteFiles: false);
        JsonNode expected = JsonNode.Parse(await File.ReadAllTextAsync(Files.Combine("expected.json")))!;
        await using KafkaCluster old = Old = await OpenAsync("source-1");
        await using KafkaCluster fresh = New = await OpenAsync("destination-1");
        var orders = new TopicPartition("orders", 0);
        Guid id = (await Old.Admin.DescribeTopicsAsync([orders.Topic]))[orders.Topic].Value.Id;
        var firstCopied = new TaskCompletionSource<long>();
        Old.Replies.On(ApiKey.Fetch, request =>
        {
            // Only the fetches that copy wait for records.
            if (request.Body is FetchRequest { MaxWaitMs: > 0 } fetch && fetch.Topics.Find(topic => topic.TopicId == id) is { } topic)
            {
                firstCopied.TrySetResult(topic.Partitions[0].FetchOffset);
            }

            return FakeReply.Default;
        });
        string to = $"--bootstrap-server {New.BootstrapServers} --topics .*";
        string both = $"{to} --source {FileOf(Old.ClientProperties())}";
        Assert.Matches(@"orders +following +1 +0 +\d+", (await RunAsync($"status {to}")).Succeeded().Out);

        await using RunningMirror run = Start($"run {both}");
        await run.UntilAsync(RunningMirror.Complete);
        (await RunAsync($"finish {both} --execute")).Succeeded();

        Assert.Equal((long)expected["copied orders"]!, await firstCopied.Task);
        Assert.Equal(await ReadAsync(Old, orders), await ReadAsync(New, orders));
        Assert.Equal((int)expected["orders"]!, (await ReadAsync(New, orders)).Count);
        Assert.Equal((int)expected["customers"]!, (await ReadAsync(New, new TopicPartition("customers", 0))).Count);
        Assert.Equal((long)expected["billing"]!, (await New.Admin.ListConsumerGroupOffsetsAsync("billing", [orders]))[orders].Value!.Offset);
    }

    private Task<KafkaCluster> OpenAsync(string directory) => KafkaCluster.StartAsync(
        ("log.dirs", Files.Combine(directory)), ("offsets.retention.minutes", "5256000"), ("offsets.topic.num.partitions", "1"));
}
