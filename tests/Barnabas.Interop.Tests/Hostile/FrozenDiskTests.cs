using Barnabas.Interop.Tests.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.Hostile;

/// <summary>One of two log directories is frozen, as during a snapshot of its volume, while the threads that poll the sockets write to it.</summary>
public sealed class FrozenDiskTests
{
    private const short Version = 9;

    [Fact]
    public async Task Frozen_disk_delays_only_its_partitions_and_is_named()
    {
        BrokerTarget.SkipOnApache("it does not name a stalled disk.");
        Assert.SkipUnless(OperatingSystem.IsLinux() && Tool.OnPath("fsfreeze") && Tool.OnPath("mkfs.ext4"), "There is no fsfreeze or mkfs.ext4 here.");
        using var work = new TemporaryDirectory();
        string image = Path.Combine(work.Path, "disk.img");
        string disk = Directory.CreateDirectory(Path.Combine(work.Path, "disk")).FullName;
        (await Tool.RunAsync("mkfs.ext4", ["-q", image, "64M"])).Succeeded();
        var mounted = await Tool.RunAsync("mount", ["-o", "loop", image, disk]);
        Assert.SkipUnless(mounted.ExitCode == 0, $"Mounting a loop device is not allowed: {mounted.Error.Trim()}");
        try
        {
            await FreezeAsync(Path.Combine(work.Path, "good"), disk);
        }
        finally
        {
            (await Tool.RunAsync("umount", [disk])).Succeeded();
        }
    }

    private static async Task FreezeAsync(string good, string disk)
    {
        string frozen = Path.Combine(disk, "data");
        await using var broker = await BrokerProcess.StartAsync(BrokerTarget.Kind, ("log.dirs", $"{good},{frozen}"));
        foreach (string topic in new[] { "one", "two" })
        {
            await TopicAdmin.CreateAsync(broker.Port, topic, 1);
            await Poll.UntilAsync($"{topic} is written", TimeSpan.FromSeconds(30), async () => (await ProduceAsync(broker, topic)).ErrorCode == ErrorCode.None);
        }

        var (served, stalled) = Directory.Exists(Path.Combine(good, "one-0")) ? ("one", "two") : ("two", "one");
        await using var connection = await WireConnection.ConnectAsync(broker.Port);

        // After its first request, a connection is served by a polling thread.
        await connection.AskAsync(Batches.Request(stalled, Batches.Of("before")), Version);
        (await Tool.RunAsync("fsfreeze", ["--freeze", disk])).Succeeded();
        Task<ProduceResponse> waiting;
        try
        {
            waiting = connection.AskAsync(Batches.Request(stalled, Batches.Of("waits")), Version);
            await Poll.UntilAsync("the disk is named", TimeSpan.FromSeconds(20), () => broker.Log.Contains($"The disk of {frozen} is stalled", StringComparison.Ordinal));
            for (int i = 0; i < 2 * Environment.ProcessorCount; i++)
            {
                Assert.Equal(ErrorCode.None, (await ProduceAsync(broker, served)).ErrorCode);
            }

            Assert.False(waiting.IsCompleted);
        }
        finally
        {
            (await Tool.RunAsync("fsfreeze", ["--unfreeze", disk])).Succeeded();
        }

        Assert.Equal(2, (await waiting).Responses[0].PartitionResponses[0].BaseOffset);
        Assert.Equal(3, (await ProduceAsync(broker, stalled)).BaseOffset);
        await broker.StopAsync();
    }

    private static async Task<ProduceResponse.PartitionProduceResponse> ProduceAsync(BrokerProcess broker, string topic)
    {
        await using var connection = await WireConnection.ConnectAsync(broker.Port);
        await connection.AskAsync(new ApiVersionsRequest(), 0);
        return (await connection.AskAsync(Batches.Request(topic, Batches.Of("x")), Version)).Responses[0].PartitionResponses[0];
    }
}
