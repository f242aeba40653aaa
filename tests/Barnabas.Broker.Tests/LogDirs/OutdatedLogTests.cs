using System.Collections.Immutable;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.LogDirs;

/// <summary>A broker has to tell an outdated log on a disk that returns from a current log that an operator has moved.</summary>
[Slow]
public sealed class OutdatedLogTests : TwoDisksBench
{
    private const string Pair = "pair";
    private const string Checkpoint = "/a/replication-offset-checkpoint";

    private readonly MemoryDisk _diskOfSecond = new(TimeProvider.System);
    private int _startsOfSecond;

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Outdated_log_does_not_lead_while_the_disk_with_the_current_log_is_missing(bool isGivenUp, bool isUnmounted)
    {
        await LeaveOutdatedLogAsync();
        Guid current = Site.PartitionOf(Topic).DirectoryOf(1);
        if (isUnmounted)
        {
            Disk.MoveDirectory("/b", "/hidden");
        }
        else
        {
            FailSecondDisk();
        }

        await StartAsync();

        // The report of this partition's directory follows any report of the outdated log.
        await QuorumSite.CreateTopicAsync(Node, "later", 1);
        await UntilReportedAsync("later");
        Assert.Equal((-1, current), (Site.PartitionOf(Topic).Leader, Site.PartitionOf(Topic).DirectoryOf(1)));
        if (isGivenUp)
        {
            await ElectUncleanlyAsync(Node, Topic);
        }
        else if (isUnmounted)
        {
            await RestartWithDiskAsync();
        }
        else
        {
            await Node.StopAsync();
            Failing.Using = null;
            await StartAsync();
        }

        Assert.Equal(isGivenUp ? 1 : 2, await ProduceAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Log_whose_move_was_not_reported_leads_without_its_source_disk_unless_another_log_has_led_since(bool hasOtherLed)
    {
        await MoveAndReportAsync();
        await CopyAsync("/b/orders-0", "/original");
        Guid source = Site.PartitionOf(Topic).DirectoryOf(1);
        Site.Network.CutOff($"broker-{Starts}");
        await MoveAsync("/b", "/a");
        await Node.KillAsync();
        if (hasOtherLed)
        {
            Disk.MoveDirectory("/a/orders-0", "/moved");
            Disk.MoveDirectory("/original", "/b/orders-0");
            await StartAsync();
            Assert.Equal(1, await ProduceAsync());
            await Node.StopAsync();
            Disk.MoveDirectory("/moved", "/a/orders-0");
        }

        FailSecondDisk();

        await StartAsync();

        if (hasOtherLed)
        {
            await QuorumSite.CreateTopicAsync(Node, "later", 1);
            await UntilReportedAsync("later");
            Assert.Equal((-1, source), (Site.PartitionOf(Topic).Leader, Site.PartitionOf(Topic).DirectoryOf(1)));
        }
        else
        {
            Assert.Equal(1, await ProduceAsync());
            await QuorumSite.UntilAsync(() => !Disk.Files("/a/orders-0").Any(static name => name.Contains(".moved", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task Current_log_is_reported_as_set_aside_if_it_returns_after_an_outdated_one_was_elected()
    {
        await LeaveOutdatedLogAsync();
        Disk.MoveDirectory("/b", "/hidden");
        await StartAsync();
        await ElectUncleanlyAsync(Node, Topic);
        Assert.Equal(1, await ProduceAsync());

        await RestartWithDiskAsync();

        Assert.Contains("unclean", Disk.Files($"/b/{Assert.Single(StraysIn("/b"))}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Log_that_was_copied_off_aFailing_disk_by_hand_is_used(bool isOverOutdatedLog)
    {
        await LeaveOutdatedLogAsync();
        if (!isOverOutdatedLog)
        {
            Disk.DeleteDirectory("/a/orders-0");
        }

        await CopyAsync("/b/orders-0", "/a/orders-0");
        FailSecondDisk();

        await StartAsync();

        Assert.Equal(2, await ProduceAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Directory_with_a_new_id_is_used_while_another_directory_is_offline(bool hasNote)
    {
        await Node.StopAsync();
        if (!hasNote)
        {
            RemoveNotes("/a/orders-0");
        }

        (MetaProperties.Read(Disk, "/a")! with { DirectoryId = Guid.NewGuid() }).Write(Disk, "/a");
        FailSecondDisk();

        await StartAsync();

        Assert.Equal(1, await ProduceAsync());
    }

    [Fact]
    public async Task Outdated_log_of_other_software_is_used_and_stays_listed_as_unverified()
    {
        await LeaveOutdatedLogAsync();
        RemoveNotes("/a/orders-0");
        Disk.MoveDirectory("/b", "/hidden");

        await StartAsync();
        Assert.Equal(1, await ProduceAsync());
        await RestartWithDiskAsync();

        Assert.Equal((new(Topic, 0), Node.Image.Topics.Find(Topic)!.Id), Assert.Single(UnverifiedLogs.In(Disk, "/a")));
        Assert.Contains("unclean", Disk.Files($"/b/{Assert.Single(StraysIn("/b"))}"));
    }

    [Theory]
    [InlineData("/a,/b")]
    [InlineData("/a,/b,/new")]
    public async Task Log_that_other_software_has_healed_after_an_unclean_election_is_not_taken_for_a_last_copy(string directories)
    {
        KafkaBroker second = await CreatePairAsync();
        await ZooKeeperSite.ProduceAsync(Node, Pair);
        await second.StopAsync();
        await Node.StopAsync();
        second = await StartSecondAsync();
        await ElectUncleanlyAsync(second, Pair);
        await QuorumSite.UntilAsync(() => Site.PartitionOf(Pair).Unclean.IsOpen);
        await HealPairAsync("/a,/b");
        await Node.StopAsync();
        RemoveNotes("/b/pair-0");
        await RemoveFirstReplicaAsync(second);

        await StartAsync(directories);

        Assert.DoesNotContain("unclean", Disk.Files($"/b/{Assert.Single(StraysIn("/b"))}"));
    }

    [Fact]
    public async Task Log_of_other_software_that_missed_the_last_run_is_reported_after_its_replica_was_removed()
    {
        KafkaBroker second = await CreatePairAsync();
        await second.StopAsync();
        await QuorumSite.UntilAsync(() => Site.PartitionOf(Pair).Isr is [1]);
        await ZooKeeperSite.ProduceAsync(Node, Pair);
        await Node.StopAsync();
        RemoveNotes("/b/pair-0");
        Disk.MoveDirectory("/b", "/hidden");
        second = await StartSecondAsync();
        await ElectUncleanlyAsync(second, Pair);
        await HealPairAsync("/a");
        await RemoveFirstReplicaAsync(second);

        await RestartWithDiskAsync("/b");

        Assert.Contains("unclean", Disk.Files($"/b/{Assert.Single(StraysIn("/b"))}"));
    }

    [Theory]
    [InlineData("/a", false)]
    [InlineData("/a", true)]
    [InlineData("/a,/b", true)] // The replica heals on the empty mount point, which the returning disk hides.
    public async Task Records_that_an_unclean_election_gave_up_are_reported_when_their_disk_returns_after_the_replica_has_healed(
        string directories, bool isContinued)
    {
        KafkaBroker second = await CreatePairAsync();
        await second.StopAsync();
        await QuorumSite.UntilAsync(() => Site.PartitionOf(Pair).Isr is [1]);
        await ZooKeeperSite.ProduceAsync(Node, Pair);
        await Node.KillAsync();
        Disk.DeleteFile("/b/replication-offset-checkpoint");
        Disk.MoveDirectory("/b", "/hidden");
        second = await StartSecondAsync();
        await QuorumSite.UntilAsync(() => Site.PartitionOf(Pair).Leader < 0);
        await ElectUncleanlyAsync(second, Pair);
        if (isContinued)
        {
            Assert.Equal(0, await ZooKeeperSite.ProduceAsync(second, Pair));
        }

        await HealPairAsync(directories);

        await RestartWithDiskAsync();

        await QuorumSite.UntilAsync(() => Site.PartitionOf(Pair).Isr.Length == 2);
        Assert.Contains("unclean", Disk.Files($"/b/{Assert.Single(StraysIn("/b"))}"));
    }

    [Fact]
    public async Task Outdated_log_of_a_replica_that_is_out_of_sync_takes_no_part_in_an_election()
    {
        KafkaBroker second = await CreatePairAsync();
        await Node.StopAsync();
        Disk.MoveDirectory("/b", "/hidden");
        await HealPairAsync("/a");
        Guid current = Site.PartitionOf(Pair).DirectoryOf(1);
        await Node.StopAsync();
        await second.StopAsync();
        Disk.MoveDirectory("/hidden", "/b");

        await StartAsync("/b");

        await QuorumSite.CreateTopicAsync(Node, "later", 1);
        await UntilReportedAsync("later");
        Assert.Equal(current, Site.PartitionOf(Pair).DirectoryOf(1));
        await StartSecondAsync();
        await QuorumSite.UntilAsync(() => Site.PartitionOf(Pair).Isr.Length == 2);
    }

    private static async Task RemoveFirstReplicaAsync(KafkaBroker second)
    {
        await using var admin = ZooKeeperSite.AdminOf(second);
        var targets = new Dictionary<Client.TopicPartition, ImmutableArray<int>?> { [new(Pair, 0)] = [2] };
        (await admin.AlterPartitionReassignmentsAsync(targets)).EnsureSuccess();
    }

    /// <summary>Stops the broker with two records in /b. The directory /a is as it was before the log moved, with one record.</summary>
    private async Task LeaveOutdatedLogAsync()
    {
        await Node.StopAsync();
        await CopyAsync("/a/orders-0", "/copy");
        byte[] listing = Disk.ReadFile(Checkpoint);
        await StartAsync();
        await MoveAndReportAsync();
        Assert.Equal(1, await ProduceAsync());
        await Node.StopAsync();
        Disk.MoveDirectory("/copy", "/a/orders-0");
        Disk.ReplaceFile(Checkpoint, listing);
    }

    /// <summary>Apache Kafka and earlier releases do this when they load a log.</summary>
    private void RemoveNotes(string log) =>
        Array.ForEach(Array.FindAll(Disk.Files(log), static name => name.EndsWith(".deleted", StringComparison.Ordinal)), name => Disk.DeleteFile($"{log}/{name}"));

    /// <summary>Returns the second broker. The first broker's log is in /b.</summary>
    private async Task<KafkaBroker> CreatePairAsync()
    {
        KafkaBroker second = await StartSecondAsync();
        await QuorumSite.CreateTopicAsync(Node, Pair, 1, 2);
        await UntilReportedAsync(Pair);
        return second;
    }

    private async Task HealPairAsync(string directories)
    {
        await StartAsync(directories);
        await QuorumSite.UntilAsync(() => Site.PartitionOf(Pair).Isr.Length == 2);
        await UntilReportedAsync(Pair);
    }

    private void FailSecondDisk() => Failing.Using =
        static path => _ = path.StartsWith(Path.GetFullPath("/b"), StringComparison.Ordinal) ? throw new IOException("Input/output error", 5) : path;

    private Task<KafkaBroker> StartSecondAsync() =>
        Site.StartBrokerAsync(2, $"second-{++_startsOfSecond}", options => options with { Disk = _diskOfSecond }, Heartbeats);
}
