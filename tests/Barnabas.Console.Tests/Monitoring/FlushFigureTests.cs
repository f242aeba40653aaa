using Barnabas.Storage.Disk.Watching;
using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Monitoring;

public sealed class FlushFigureTests
{
    [Fact]
    public async Task The_cluster_page_and_the_metrics_have_the_wait_and_the_syncs_of_a_directory()
    {
        await using var site = await Site.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        await site.Cluster.CreateTopicAsync("orders", 1);
        await site.UntilAsync("GET cluster", _ => site.Cluster.Broker.Logs.Logs.Count > 0);
        DiskActivity disk = site.Cluster.Broker.Logs.Logs.First().Activity;
        Assert.Null((await site.CallAsync("GET cluster"))["brokers"]![0]!["disks"]![0]!["waitMs"]);

        disk.OnFlushWaited(TimeSpan.FromMilliseconds(30));
        disk.OnFlushWaited(TimeSpan.FromMilliseconds(50));

        await site.UntilAsync("GET cluster", static page => (double?)page["brokers"]![0]!["disks"]![0]!["waitMs"] == 40);
        var broker = (await site.CallAsync("GET cluster"))["brokers"]![0]!;
        Assert.Equal((string?)broker["directories"]![0]!["path"], (string?)broker["disks"]![0]!["path"]);
        Assert.True((double)broker["disks"]![0]!["syncsPerSecond"]! > 0);
        Assert.Contains("Writes wait 40 ms", $"{await site.CallAsync("GET why?kind=disks")}");

        string metrics = await site.Http.GetStringAsync($"{site.Url}/metrics");
        Assert.Matches(@"barnabas_log_directory_flushes_total\{directory="".+""} 2\n", metrics);
        Assert.Matches(@"barnabas_log_directory_flush_wait_ms_total\{directory="".+""} 80\n", metrics);
        Assert.Matches(@"barnabas_log_directory_syncs_total\{directory="".+""} [1-9]", metrics);
    }
}
