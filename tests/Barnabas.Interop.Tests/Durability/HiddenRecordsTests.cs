namespace Barnabas.Interop.Tests.Durability;

/// <summary>A node is killed, and starts on a serial drive, on which the flushes of its logs take seconds.</summary>
public sealed class HiddenRecordsTests
{
    private const int Partitions = 60;
    private const int Writes = 3;

    /// <summary>Such a record does not go through the journal, so no replay makes it durable.</summary>
    private const int LargeRecordBytes = 200_000;

    [Fact]
    public async Task A_killed_node_reports_no_early_end_and_is_ready_only_with_all_records()
    {
        int port = Ports.Next();
        await using var node = new SlowNode(
            ("barnabas.http.listener", $"127.0.0.1:{port}"), ("replica.high.watermark.checkpoint.interval.ms", "3600000"));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await node.StartWithTopicAsync(Partitions);
        await node.WriteToEachAsync(Partitions);
        await node.WriteToEachAsync(Partitions / 2, LargeRecordBytes);
        long?[] acknowledged = [.. Enumerable.Range(0, Partitions).Select(static index => (long?)(index < Partitions / 2 ? Writes : Writes - 1))];

        await node.Process.KillAsync();
        node.Volume.Limit(latencyMs: 19, atOnce: 1);
        await node.StartAsync();

        await Poll.UntilAsync("the node is ready", SlowNode.Patience, async () =>
        {
            using HttpResponseMessage health = await http.GetAsync($"http://127.0.0.1:{port}/health/ready");
            foreach (long?[] ends in new[] { await node.HighWatermarksAsync(Partitions), await node.LatestOffsetsAsync(Partitions) })
            {
                Assert.Equal(acknowledged, health.IsSuccessStatusCode ? ends : ends.Select((end, index) => end ?? acknowledged[index]));
            }

            return health.IsSuccessStatusCode;
        });
    }
}
