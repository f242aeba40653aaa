using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Barnabas.Client.Administration;
using Barnabas.Client.Clusters;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;

namespace Barnabas.WebConsole.Tests.Releases;

/// <summary>Today's broker finds the Streams group that a killed node of an earlier release left, with its topology, member, tasks and offset.</summary>
public sealed class EarlierStreamsGroupTests
{
    private static readonly string Folder = Repository.Data("released", "streams");

    public static TheoryData<string> Archives() => [.. Directory.GetFiles(Folder, "*.tar.gz").Select(static path => Path.GetFileName(path)).Order()];

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Streams_group_of_an_earlier_release_opens_whole(string archive)
    {
        using var copy = new TemporaryDirectory();
        await using var zipped = new GZipStream(File.OpenRead(Path.Combine(Folder, archive)), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(zipped, copy.Path, overwriteFiles: false);
        await using var kafka = await KafkaCluster.StartAsync(
            ("log.dirs", Path.Combine(copy.Path, "data")), ("offsets.retention.minutes", "5256000"), ("offsets.topic.num.partitions", "3"));

        // This call waits until the coordinator has loaded the group.
        var offsets = (await kafka.Admin.ListConsumerGroupOffsetsAsync("counter")).EnsureSuccess();
        await using var client = new ClusterClient(new AdminOptions { BootstrapServers = kafka.BootstrapServers }, new Random(1));
        using var described = await client.AskAnyAsync(ApiKey.StreamsGroupDescribe, static _ => new StreamsGroupDescribeRequest { GroupIds = ["counter"] }, default);

        var group = Assert.Single(described.Response.Groups);
        var member = Assert.Single(group.Members);
        var found = new
        {
            state = group.GroupState,
            epoch = group.GroupEpoch,
            source = group.Topology!.Subtopologies![0].SourceTopics[0],
            member = member.MemberId,
            process = member.ProcessId,
            memberEpoch = member.MemberEpoch,
            tasks = member.Assignment.ActiveTasks[0].Partitions,
            offset = offsets[new("in", 0)]!.Offset,
        };
        Assert.Equal(await File.ReadAllTextAsync(Path.Combine(copy.Path, "expected.json")), JsonSerializer.Serialize(found));
    }
}
