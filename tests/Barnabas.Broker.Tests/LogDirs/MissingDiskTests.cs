using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;

namespace Barnabas.Broker.Tests.LogDirs;

/// <summary>A broker starts without /b, or with logs that the metadata does not expect.</summary>
[Slow]
public sealed class MissingDiskTests : TwoDisksBench
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Log_whose_move_was_not_reported_is_not_replaced_by_an_empty_one(bool isGivenUp)
    {
        Site.Network.CutOff($"broker-{Starts}");
        await MoveAsync();
        await Node.KillAsync();
        Disk.MoveDirectory("/b", "/hidden");

        await StartAsync();

        Assert.False(Disk.DirectoryExists("/a/orders-0"));
        await QuorumSite.UntilAsync(() => Node.Image.Topics.Partition(Topic, 0) is { Leader: < 0 } partition
            && !Node.Image.Cluster.Broker(1)!.Directories.Contains(partition.DirectoryOf(1)));
        if (isGivenUp)
        {
            await ElectUncleanlyAsync(Node, Topic);
        }
        else
        {
            await RestartWithDiskAsync();
        }

        Assert.Equal(isGivenUp ? 0 : 1, await ProduceAsync());
        Assert.DoesNotContain(Disk.Files("/a"), static name => name.EndsWith("-moved", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Partition_has_no_leader_and_keeps_its_records_if_the_target_of_its_move_fails_after_the_last_rename(bool isReplaced)
    {
        Failing.Syncing = path =>
        {
            if (path == Path.GetFullPath("/b") && Disk.DirectoryExists("/b/orders-0"))
            {
                throw new IOException("Input/output error", 5);
            }
        };

        await MoveAsync();

        await QuorumSite.UntilAsync(() => Site.PartitionOf(Topic).Leader < 0);

        // The report of this partition's directory follows any further report of the moved one.
        await QuorumSite.CreateTopicAsync(Node, "later", 1);
        await UntilReportedAsync("later");
        Assert.Equal(-1, Site.PartitionOf(Topic).Leader);
        await Node.StopAsync();
        Failing.Syncing = null;
        if (isReplaced)
        {
            Disk.DeleteDirectory("/b");
            await StartAsync();
            await Node.StopAsync();
            string old = Assert.Single(Disk.Directories("/a"), static name => name.EndsWith("-delete", StringComparison.Ordinal));
            Disk.MoveDirectory($"/a/{old}", "/a/orders-0");
        }

        await StartAsync();
        Assert.Equal(1, await ProduceAsync());
    }

    [Fact]
    public async Task Topic_that_was_created_again_meanwhile_keeps_its_new_log_when_the_disk_returns()
    {
        await MoveAndReportAsync();
        await ProduceAsync();
        await Node.StopAsync();
        Disk.MoveDirectory("/b", "/hidden");
        await StartAsync("/a");
        await using (var admin = ZooKeeperSite.AdminOf(Node))
        {
            (await admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
        }

        await QuorumSite.CreateTopicAsync(Node, Topic, 1);
        Assert.Equal(0, await ProduceAsync());

        await RestartWithDiskAsync();

        Assert.Equal(1, await ProduceAsync());
        Assert.Single(Disk.Directories("/b"), static name => name.EndsWith("-stray", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/a,/b")]
    [InlineData("/b,/a")]
    public async Task Log_that_was_given_up_is_set_aside_when_its_disk_returns(string directories)
    {
        await MoveAndReportAsync();
        await ProduceAsync();
        await Node.StopAsync();
        Disk.MoveDirectory("/b", "/hidden");
        await StartAsync("/a");
        await ElectUncleanlyAsync(Node, Topic);
        Assert.Equal(0, await ProduceAsync());

        await RestartWithDiskAsync(directories);

        Assert.Equal(1, await ProduceAsync());
        Assert.Single(StraysIn("/b"));
    }

    [Theory]
    [InlineData("/a,/b")]
    [InlineData("/b,/a")]
    public async Task Log_whose_move_was_not_reported_wins_over_a_copy_where_the_metadata_expects_it(string directories)
    {
        await CopyAsync("/a/orders-0", "/copy");
        Site.Network.CutOff($"broker-{Starts}");
        await MoveAsync();
        await Node.KillAsync();
        Disk.MoveDirectory("/copy", "/a/orders-0");

        await StartAsync(directories);

        Assert.Equal(1, await ProduceAsync());
        Assert.Single(StraysIn("/a"));
        Assert.Empty(StraysIn("/b"));
    }

    [Fact]
    public async Task Only_replica_stays_offline_if_the_log_that_the_metadata_names_is_behind_the_other()
    {
        await CopyAsync("/a/orders-0", "/copy");
        await ProduceAsync();
        await Node.StopAsync();
        Disk.MoveDirectory("/a/orders-0", "/b/orders-0");
        Disk.MoveDirectory("/copy", "/a/orders-0");

        await StartAsync();
        await Node.StopAsync();

        Assert.False(Disk.DirectoryExists("/a/orders-0") || Disk.DirectoryExists("/b/orders-0"));
        Assert.Single(StraysIn("/a"));
        Disk.MoveDirectory($"/b/{Assert.Single(StraysIn("/b"))}", "/b/orders-0");
        await StartAsync();
        Assert.Equal(2, await ProduceAsync());
    }

    [Fact]
    public async Task Old_log_of_a_move_to_a_lost_disk_is_used_when_it_is_renamed_back()
    {
        Site.Network.CutOff($"broker-{Starts}");
        await MoveAsync();
        await Node.KillAsync();
        Disk.MoveDirectory("/b", "/hidden");
        Guid source = Site.PartitionOf(Topic).DirectoryOf(1);
        await StartAsync();
        await QuorumSite.UntilAsync(() => Site.PartitionOf(Topic).DirectoryOf(1) != source);
        await Node.StopAsync();
        string kept = Assert.Single(Disk.Directories("/a"), static name => name.EndsWith("-delete", StringComparison.Ordinal));
        Disk.MoveDirectory($"/a/{kept}", "/a/orders-0");

        await StartAsync();

        Assert.Equal(1, await ProduceAsync());
    }

    [Fact]
    public async Task No_empty_log_is_created_until_a_stray_with_the_records_is_removed()
    {
        string stray = $"/b/orders-0.{Guid.Empty:N}-stray";
        await Node.StopAsync();
        Disk.MoveDirectory("/a/orders-0", stray);

        await StartAsync();

        Assert.False(Disk.DirectoryExists("/a/orders-0") || Disk.DirectoryExists("/b/orders-0"));
        Disk.MoveDirectory(stray, "/hidden");
        Assert.Equal(0, await ProduceAsync());
    }
}
