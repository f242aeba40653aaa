using System.Formats.Tar;
using System.IO.Compression;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Barnabas.Client;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>Today's release opens a tiered node of an earlier one, and restores it from its bucket alone.</summary>
public sealed class EarlierBucketTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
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
        await using var site = await LostCluster.StartAsync(1);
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
            site.Kafka.Node(1).ClusterId = (string)expected["cluster id"]!;
        }

        await site.Kafka.StartAgainAsync();
        (long Offset, string Key)[] records =
        [
            .. from record in expected["records"]!.AsObject()
               let offset = long.Parse(record.Key)
               where !hasLostDisk || offset < (long)expected["restored end"]!
               select (offset, (string)record.Value!),
        ];
        Assert.Equal(records, await site.ReadAsync(Orders));
        string[] jobs = [.. records.Where(record => record.Offset >= (long)expected["workers"]!).Select(static record => record.Key)];
        Assert.Equal(jobs.Order(StringComparer.Ordinal), await site.WorkAsync("workers", "orders", jobs.Length));

        await using var consumer = site.Kafka.CreateConsumer<string, string>("billing");
        Assert.Equal((long)expected["billing"]!, (await consumer.CommittedAsync([Orders]))[Orders].Offset);
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        JsonNode? schema = await http.GetFromJsonAsync<JsonNode>($"{site.Kafka.SchemaRegistryUrl}/schemas/ids/1");
        Assert.Equal((string?)expected["schema"], (string?)schema!["schema"]);
        Assert.Equal("User:bob", Assert.Single(site.Kafka.Broker.Image.Acls.Entries).Value.Principal);
        Assert.Single(site.Kafka.Broker.Image.ClientQuotas.Entities);
    }
}
