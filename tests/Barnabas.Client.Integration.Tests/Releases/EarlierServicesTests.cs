using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json.Nodes;
using Barnabas.Testing;

namespace Barnabas.Client.Integration.Tests.Releases;

/// <summary>Today's broker finds the schemas and the queues that a killed node of an earlier release left.</summary>
public sealed class EarlierServicesTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly string Folder = Repository.Data("released", "services");

    public static TheoryData<string> Archives() => [.. Directory.GetFiles(Folder, "*.tar.gz").Select(static path => Path.GetFileName(path)).Order()];

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Schemas_and_queues_of_an_earlier_release_open_whole(string archive)
    {
        using var copy = new TemporaryDirectory();
        await using var zipped = new GZipStream(File.OpenRead(Path.Combine(Folder, archive)), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(zipped, copy.Path, overwriteFiles: false);
        JsonNode expected = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(copy.Path, "expected.json")))!;
        await using var kafka = await KafkaCluster.StartAsync(
            ("log.dirs", Path.Combine(copy.Path, "data")),
            ("log.retention.ms", "-1"),
            ("offsets.retention.minutes", "5256000"),
            ("offsets.topic.num.partitions", "3"),
            ("share.coordinator.state.topic.num.partitions", "3"));

        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        foreach (var (path, written) in expected["reads"]!.AsObject())
        {
            JsonNode found = (await http.GetFromJsonAsync<JsonNode>(kafka.SchemaRegistryUrl + path))!;
            bool isSame = written is JsonObject fields
                ? fields.All(field => JsonNode.DeepEquals(field.Value, found[field.Key]))
                : JsonNode.DeepEquals(written, found);
            Assert.True(isSame, $"{path}: {found.ToJsonString()}");
        }

        using var registered = await http.PostAsJsonAsync($"{kafka.SchemaRegistryUrl}/subjects/new-value/versions", new { schema = "\"long\"" });
        Assert.True((int)(await registered.Content.ReadFromJsonAsync<JsonNode>())!["id"]! > (int)expected["highest id"]!);
        foreach (var (group, range) in expected["jobs left"]!.AsObject())
        {
            int first = (int)range![0]!;
            int count = (int)range[1]! - first + 1;
            Assert.Equal(Enumerable.Range(first, count), (await WorkAsync(kafka, group, count)).Order());
        }
    }

    private static async Task<List<int>> WorkAsync(KafkaCluster kafka, string group, int count)
    {
        using var bound = new CancellationTokenSource(Bound);
        await using var consumer = kafka.CreateShareConsumer<string?, string>(group);
        consumer.Subscribe(["jobs"]);
        List<int> jobs = [];
        while (jobs.Count < count)
        {
            jobs.AddRange((await consumer.PollAsync(Bound, bound.Token)).Select(static record => int.Parse(record.Value)));
        }

        return jobs;
    }
}
