using Barnabas.Storage.Disk.Watching;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Status;

/// <summary>An operator without Prometheus learns that writes wait for a disk, for which one, and why.</summary>
[Slow]
public sealed class SlowWriteTests
{
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task A_slow_disk_is_a_problem_until_it_is_as_quick_as_a_laptops()
    {
        await using var cluster = await StartAsync(brokers: 1);
        var person = new OnCall(cluster.BootstrapServers);
        await cluster.CreateTopicAsync("orders", 1);
        await using var producer = cluster.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "first"));
        string directory = cluster.Broker.Logs.Logs.First().Activity.Directory;

        await WriteAsync(slices: 8, syncMs: 300);
        var problem = await person.SeesAmongOthersAsync("disk-slow", "is slow");
        Assert.Contains($"The disk of {directory} on node 1", $"{problem["text"]}");
        Assert.Matches(@"Writes wait [\d,]+ ms for their flush. A sync takes \d{3} ms, at [\d.]+ syncs a second", $"{problem}");
        await person.ReadsAsync("why partition orders-0", "problem disk-slow", $"the disk of {directory}: Writes wait", "The disk is slow.");
        Assert.Contains("WARNING disk-slow", await person.RunAsync("cluster status --wait 30s"));

        await WriteAsync(slices: 8, syncMs: 19);
        await person.SeesNoProblemAsync();
        Assert.Contains($"the disk of {directory}: Writes wait", await person.RunAsync("why disks"));

        async Task WriteAsync(int slices, int syncMs)
        {
            cluster.Disk.OnFlush = () => cluster.Time.Advance(TimeSpan.FromMilliseconds(syncMs));
            for (int slice = 0; slice < slices; slice++)
            {
                await producer.SendAsync(new("orders", "key", "value"));
                cluster.Time.Advance(Slice);
            }

            cluster.Disk.OnFlush = null;
        }
    }

    [Fact]
    public async Task A_volume_at_its_limit_is_named_only_for_its_broker_and_its_partitions()
    {
        await using var cluster = await StartAsync(brokers: 2);
        var person = new OnCall(cluster.Node(1).Address);
        await person.RunAsync("topics --create --topic orders --replica-assignment 1,2");
        await Until.ReachedAsync("broker 2 has its log", () => Task.FromResult(cluster.Node(2).Broker.Logs.Logs.Count > 0));
        DiskActivity volume = cluster.Node(2).Broker.Logs.Logs.First().Activity;

        for (int slice = 0; slice < 8; slice++)
        {
            for (int sync = 0; sync < 600; sync++)
            {
                volume.Syncs.Add(TimeSpan.FromMilliseconds(8));
                volume.OnFlushWaited(TimeSpan.FromMilliseconds(900));
            }

            cluster.Time.Advance(Slice);
        }

        var problem = await person.SeesAmongOthersAsync("disk-slow", "on node 2 is at its limit");
        Assert.Contains("IOPS", $"{problem["fix"]}");
        string disks = (await person.ReadsAsync("why disks", "broker 1", "broker 2")).Out;
        Assert.Matches("broker 1 .*No write has waited", disks);
        Assert.Matches("broker 2 .*Writes wait 900 ms .*at its limit", disks);
        Assert.Contains("Writes wait 900 ms", await person.RunAsync("why partition orders-1"));
        Assert.DoesNotContain("Writes wait", await person.RunAsync("why partition orders-0"));
    }

    private static Task<KafkaCluster> StartAsync(int brokers) => KafkaCluster.StartAsync(new KafkaClusterOptions
    {
        Brokers = brokers,
        InMemoryDisk = true,
        Configuration = new Dictionary<string, string> { ["broker.session.timeout.ms"] = "600000" },
    });
}
