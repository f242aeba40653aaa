using Barnabas.Storage.Disk;
using Barnabas.Testing;

namespace Barnabas.Tools.Tests.Status;

/// <summary>The steps of docs/operate/lost-majority.md with which a node goes back to the copy of its metadata.</summary>
[Slow]
public sealed class HeldOffsetsTests
{
    private const string Metadata = "__cluster_metadata-0";

    [Fact]
    public async Task Missing_topic_returns_with_its_offsets_although_a_new_topic_had_its_name()
    {
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        var person = new OnCall(cluster.BootstrapServers);
        var node = cluster.Node(1);
        await WriteAndCommitAsync("a\nb\nc\n", offset: 2);
        Guid topicId = node.Broker.Image.Topics.Find("orders")!.Id;
        await node.StopAsync();
        string copy = PathOf($"{Metadata}.{Guid.NewGuid():N}-stray");
        CopyMetadata(node.Disk, PathOf(Metadata), copy, topicId);
        await node.StartAgainAsync();

        // To the node, a deletion looks like the rollback that loses a topic.
        await person.RunAsync("topics --delete --topic orders");
        await WriteAndCommitAsync("new\n", offset: 1);
        await node.StopAsync();
        node.Disk.MoveDirectory(PathOf(Metadata), $"{node.DataDirectory}.outdated-metadata");
        node.Disk.MoveDirectory(copy, PathOf(Metadata));
        node.Disk.MoveDirectory(PathOf("orders-0"), $"{node.DataDirectory}.new-orders");
        string stray = node.Disk.Directories(node.DataDirectory).Single(static name => name.StartsWith("orders-0.", StringComparison.Ordinal));
        node.Disk.MoveDirectory(PathOf(stray), PathOf("orders-0"));
        await node.StartAgainAsync();

        Assert.Equal("c\n", await person.RunAsync("console-consumer --topic orders --group billing --max-messages 1"));

        string PathOf(string name) => Path.Combine(node.DataDirectory, name);

        async Task WriteAndCommitAsync(string lines, long offset)
        {
            await person.RunAsync("topics --create --topic orders --partitions 1");
            await person.RunAsync("console-producer --topic orders", lines);
            await person.RunAsync($"consumer-groups --reset-offsets --group billing --topic orders:0 --to-offset {offset} --execute");
        }
    }

    /// <summary>Makes the copy that a node keeps when its leader's metadata lacks a topic.</summary>
    private static void CopyMetadata(IDisk disk, string log, string copy, Guid topicId)
    {
        disk.CreateDirectory(copy);
        foreach (string name in disk.Files(log))
        {
            using var file = disk.Open(Path.Combine(copy, name), create: true);
            file.Write(disk.ReadFile(Path.Combine(log, name)), 0);
        }

        using var findings = disk.Open(Path.Combine(copy, "unverified-changes.json"), create: true);
        string held = $$"""{ "id": "{{topicId}}", "name": "orders", "reason": "Missing", "retentionMs": -1, "retentionBytes": -1 }""";
        findings.Write(System.Text.Encoding.UTF8.GetBytes($$"""{ "differences": ["topic orders is missing"], "heldTopics": [{{held}}] }"""), 0);
    }
}
