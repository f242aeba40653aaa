using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Protocol.Records;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>Today's release opens a tiered node of an earlier one, and restores it from its bucket alone.</summary>
[Slow]
public sealed class EarlierBucketTests
{
    private static readonly string Folder = Repository.Data("released", "tiered");

    public static MatrixTheoryData<string, bool> Archives() =>
        new(Directory.GetFiles(Folder, "*.tar.gz").Select(static path => Path.GetFileName(path)).Order(), [false, true]);

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task A_tiered_node_of_an_earlier_release_comes_back(string archive, bool hasLostDisk)
    {
        using var copy = new TemporaryDirectory();
        await using var zipped = new GZipStream(File.OpenRead(Path.Combine(Folder, archive)), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(zipped, copy.Path, overwriteFiles: false);
        JsonNode expected = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(copy.Path, "expected.json")))!;
        await using var site = await LostCluster.StartAsync(1, ("offsets.topic.num.partitions", "3"));
        await site.LoseDisksAsync();
        Directory.Delete(site.Store, recursive: true);
        Directory.Move(Path.Combine(copy.Path, "store"), site.Store);
        if (hasLostDisk)
        {
            await site.RestoreAllAsync("new");
        }
        else
        {
            Directory.Move(Path.Combine(copy.Path, "data"), site.Kafka.DataDirectory);
            site.Kafka.Node(1).ClusterId = File.ReadLines(Path.Combine(site.Kafka.DataDirectory, "meta.properties"))
                .Single(static line => line.StartsWith("cluster.id=", StringComparison.Ordinal)).Split('=')[1];
        }

        await site.Kafka.StartAgainAsync();
        JsonNode held = expected[hasLostDisk ? "restored" : "opened"]!;
        foreach ((string name, JsonNode? facts) in held["partitions"]!.AsObject())
        {
            var lines = await site.ReadAsync(Parse(name), static record => $"{record.Offset}|{record.Key}|{record.Value}|{record.Timestamp}");
            Assert.Equal((uint)facts!["read_committed"]!["crc"]!, Crc32.Compute(Encoding.UTF8.GetBytes(string.Join('\n', lines))));
        }

        foreach ((string group, JsonNode? offsets) in held["groups"]!.AsObject())
        {
            await using var consumer = site.Kafka.CreateConsumer<string, string>(group);
            foreach ((string name, JsonNode? range) in offsets!.AsObject())
            {
                var committed = Assert.Single(await consumer.CommittedAsync([Parse(name)]));
                Assert.InRange(committed.Value.Offset, (long)range![0]!, (long)range[1]!);
            }
        }

        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        JsonNode? schema = await http.GetFromJsonAsync<JsonNode>($"{site.Kafka.SchemaRegistryUrl}/schemas/ids/2");
        Assert.Equal($"{expected["schemas"]!["2"]}".Replace(" ", ""), $"{schema!["schema"]}".Replace(" ", ""));
        Assert.Single(site.Kafka.Broker.Image.ClientQuotas.Entities);
        Assert.Equal(expected["points"] is not null, site.Files("points.json").Any());
    }

    private static TopicPartition Parse(string name) => new(name.Split('-')[0], int.Parse(name.Split('-')[1]));
}
