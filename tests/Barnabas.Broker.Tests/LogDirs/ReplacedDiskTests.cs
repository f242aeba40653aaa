using Barnabas.Broker.Tests.Embedding;
using Barnabas.Raft.Quorum;

namespace Barnabas.Broker.Tests.LogDirs;

/// <summary>The only replica is in /b, which is then lost.</summary>
[Slow]
public sealed class ReplacedDiskTests : TwoDisksBench
{
    [Fact]
    public async Task Only_replica_starts_empty_on_a_replaced_disk_and_waits_for_a_disk_that_is_lost_later()
    {
        await LoseDiskAsync();
        ReplacementMark.Write(Disk, "/b");

        await StartAsync();

        Assert.Equal(0, await ProduceAsync());
        Assert.Equal(1, await ProduceAsync("survivor"));
        Assert.DoesNotContain(ReplacementMark.FileName, Disk.Files("/b"));
        await UntilReportedAsync(Topic);
        await Node.StopAsync();
        Disk.MoveDirectory("/b", "/unmounted");
        await StartAsync();
        AssertWaits();
    }

    [Fact]
    public async Task Records_are_kept_aside_if_the_replaced_disk_returns()
    {
        await LoseDiskAsync();
        ReplacementMark.Write(Disk, "/b");
        await StartAsync();
        Assert.Equal(0, await ProduceAsync());
        await UntilReportedAsync(Topic);
        await Node.StopAsync();

        await StartAsync("/a,/b,/hidden");

        Assert.Equal(1, await ProduceAsync());
        Assert.Contains("unclean", Disk.Files($"/hidden/{Assert.Single(StraysIn("/hidden"))}"));
    }

    [Fact]
    public async Task Only_replica_waits_while_another_directory_may_be_unmounted()
    {
        await LoseDiskAsync();
        ReplacementMark.Write(Disk, "/c");

        await StartAsync("/a,/b,/c");

        AssertWaits();
    }

    [Fact]
    public async Task Only_replica_waits_after_a_recovery_of_the_quorum()
    {
        await PauseCleanupAsync();
        await LoseDiskAsync();
        ReplacementMark.Write(Disk, "/b");

        await StartAsync();

        AssertWaits();
        await ElectUncleanlyAsync(Node, Topic);
        Assert.Equal(0, await ProduceAsync());
    }

    private void AssertWaits()
    {
        Assert.Null(Node.Partitions.FindTopic(Topic, Guid.Empty)!.Find(0));
        Assert.Equal(-1, Site.PartitionOf(Topic).Leader);
    }

    private async Task LoseDiskAsync()
    {
        await MoveAndReportAsync();
        await ProduceAsync();
        await QuorumSite.CreateTopicAsync(Node, "survivor", 1);
        await ProduceAsync("survivor");
        await UntilReportedAsync("survivor");
        Assert.True(Disk.DirectoryExists("/a/survivor-0"));
        await Node.StopAsync();
        Disk.MoveDirectory("/b", "/hidden");
    }
}
