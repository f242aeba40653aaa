using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Replicas;

/// <summary>Replicas move from one log directory to another, as <c>log_dirs</c> in the file says.</summary>
public sealed class DirectoryMovesTests : IAsyncLifetime
{
    private readonly ToolsCluster _cluster = ToolsCluster.WithTwoDirectories();

    public async ValueTask InitializeAsync()
    {
        await _cluster.InitializeAsync();
        string target = Path.Combine(_cluster.LogDirectory, "b").Replace(@"\", @"\\");

        // The one in between gets the other directory.
        foreach (string topic in (string[])["by-them", "between", "by-ours"])
        {
            await _cluster.CreateTopicAsync(topic);
            File.WriteAllText(
                Path.Combine(_cluster.LogDirectory, topic + ".json"),
                $$"""{"version":1,"partitions":[{"topic":"{{topic}}","partition":0,"replicas":[1],"log_dirs":["{{target}}"]}]}""");
        }

        await using var producer = new KafkaProducer<string, string>(new ProducerOptions { BootstrapServers = _cluster.BootstrapServers });
        for (int i = 0; i < 6; i++)
        {
            await producer.SendAsync(new ProducerRecord<string, string>(i % 2 == 0 ? "by-them" : "by-ours", "", new('x', 900_000)));
        }
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    [Slow]
    public async Task A_tool_says_what_apaches_tool_says()
    {
        await CompareAsync("execute", "--replica-alter-log-dirs-throttle 1 --throttle 5000000");
        await CompareAsync("verify", "--preserve-throttles", "reassign-directories-verify-moving");
        await CompareAsync("cancel", "");
        await CompareAsync("verify", "", "reassign-directories-verify-cancelled");
        await CompareAsync("execute", "--additional", "reassign-directories-execute-again");
        await Until.ReachedAsync("the replica has moved", async () => (await _cluster.Admin.DescribeReplicaLogDirsAsync([new(new("by-ours", 0), 1), new(new("by-them", 0), 1)])).EnsureSuccess()
            .Where(static replica => Recording.IsOn || replica.Key.Partition.Topic == "by-ours").All(static replica => replica.Value is { FuturePath: null, Path: var path } && path!.EndsWith('b')));
        await CompareAsync("verify", "", "reassign-directories-verify-done");
    }

    private Task CompareAsync(string action, string more, string? name = null) => Comparison.SameAsync(
        _cluster, name ?? $"reassign-directories-{action}", "reassign-partitions", $"--{action} --reassignment-json-file {_cluster.LogDirectory}/by-{{by}}.json {more}".TrimEnd());
}
