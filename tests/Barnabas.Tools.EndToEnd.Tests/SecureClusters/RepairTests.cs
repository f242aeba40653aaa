using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.SecureClusters;

/// <summary>The repairs of docs/operate/bad-day.md with default settings, also after repairs that do not fit.</summary>
public sealed class RepairTests
{
    /// <summary>Lets a leader take records with acks=1 while its followers take none.</summary>
    private const string LeaderAlone = "--config barnabas.replicate.before.ack=false";

    private static readonly string[] PromptRetention =
        ["log.initial.task.delay.ms=0", "log.retention.check.interval.ms=1000", "log.segment.delete.delay.ms=0"];

    /// <summary>Takes seven minutes in the storm, because that is how long the default settings make an operator wait.</summary>
    [Fact]
    public async Task Shorter_retention_frees_three_full_disks_after_repairs_that_do_not_fit()
    {
        await using var site = new RepairSite { Settings = Storm.IsOn ? [] : PromptRetention };
        await site.CreateAsync(diskMegabytes: 64);
        await RepairSite.RunAsync("topics", $"{site.Admin} --create --topic clicks --partitions 3 {LeaderAlone}");
        await OurTool.RunAsync(
            "producer-perf-test",
            $"{site.Admin} --topic clicks --num-records 900 --record-size 100000 --throughput -1 "
            + "--command-property acks=1 request.timeout.ms=20000 delivery.timeout.ms=30000");
        Assert.All(FreeMegabytes(), static free => Assert.InRange(free, 0, 16));

        // The operator takes the failing writes for a lost majority, and then tries to delete beyond another topic's end.
        await site.CutPowerAsync(1);
        Assert.Contains("other controllers are running", (await site.RecoverAsync(1)).Failed().Error);
        await site.StartAsync(1);
        Assert.Contains("outside the range", (await site.DeleteRecordsAsync("orders", offset: 101)).Failed().Out);
        Assert.All(FreeMegabytes(), static free => Assert.InRange(free, 0, 16));

        await RepairSite.RunAsync("configs", $"{site.Admin} --alter --topic clicks --add-config retention.ms=1000");

        await Poll.UntilAsync("the disks are free", TimeSpan.FromMinutes(7), () => FreeMegabytes().Min() > 48);
        await site.RequireWholeAsync(victim: 1);

        long[] FreeMegabytes() => [.. Enumerable.Range(1, 3).Select(node => new DriveInfo(site.DataOf(node)).AvailableFreeSpace >> 20)];
    }

    [Fact]
    public async Task Deletion_frees_a_former_leader_whose_only_segment_ends_with_records_that_nobody_else_has()
    {
        Storm.Require();
        await using var site = new RepairSite();
        await site.CreateAsync(diskMegabytes: 64);
        await RepairSite.RunAsync("topics", $"{site.Admin} --create --topic clicks --replica-assignment 1:2:3 {LeaderAlone}");
        await WriteClicksAsync(400, "acks=all");
        Signal.SendStop(site[2].Id);
        Signal.SendStop(site[3].Id);
        await WriteClicksAsync(140, "acks=1");
        await site.CutPowerAsync(1);
        Signal.SendContinue(site[2].Id);
        Signal.SendContinue(site[3].Id);
        await site.UntilShownAsync("topics", "--describe --topic clicks", "Leader: [23]");
        await site.StartAsync(1);
        await site[1].SeeAsync("stays out of sync until its disk has room");
        string ends = await RepairSite.RunAsync("get-offsets", $"{site.Admin} --topic clicks");
        int shared = int.Parse(ends.Split(':')[^1], CultureInfo.InvariantCulture);

        (await site.DeleteRecordsAsync("clicks", offset: -1)).Succeeded();

        await site.UntilShownAsync("topics", "--describe --topic clicks", @"Isr: \d,\d,\d");
        string stray = Assert.Single(Directory.GetDirectories(site.DataOf(1), "clicks-0.*-stray"));

        // A deleted file loses its name before its space is free.
        await Poll.UntilAsync("the disk is free", TimeSpan.FromSeconds(30), () => new DriveInfo(site.DataOf(1)).AvailableFreeSpace >> 20 >= 40);
        Assert.Empty(Directory.GetFiles(stray, "*.starts-at-*"));
        string files = string.Join(',', Directory.GetFiles(stray, "*.log").Order(StringComparer.Ordinal));
        string dump = await RepairSite.RunAsync("dump-log", $"--deep-iteration --files {files}");
        Assert.Equal(
            Enumerable.Range(shared, 540 - shared).Select(static offset => $"| offset: {offset}"),
            Regex.Matches(dump, @"\| offset: \d+").Select(static match => match.Value));

        // Those records take a fifth of this small disk, so the status advises deleting them.
        await site.UntilShownAsync("cluster status", "", $"strays-large(?s:.*){Regex.Escape(stray)}");
        Directory.Delete(stray, recursive: true);
        await site.RequireWholeAsync(victim: 2);

        Task WriteClicksAsync(int count, string acks) => RepairSite.RunAsync(
            "producer-perf-test",
            $"{site.AdminOf(1)} --topic clicks --num-records {count} --record-size 100000 --throughput -1 --command-property {acks}");
    }

    [Fact]
    public async Task Upgrade_is_rolled_back_also_on_a_node_that_has_crashed()
    {
        Storm.Require();
        string earlier = await Release.Last.BuildAsync();
        await using var site = new RepairSite();
        await site.CreateAsync();

        site.Executable = earlier;
        await site.CutPowerAsync(3);
        await site.ReplayJournalAsync(3);
        await site.StartAsync(3);
        await site.RestartAsync(2);
        await site.RestartAsync(1);

        await site.RequireWholeAsync(victim: 2);
    }

    [Fact]
    public async Task Power_failure_that_takes_a_node_and_then_a_lost_disk_are_repaired()
    {
        await using var site = new RepairSite();
        await site.CreateAsync();

        await site.CutPowerAsync(1, 2, 3);
        await site.StartAsync(1, 2);
        await site.ReplaceNodeAsync(3);
        await site.StartAsync(3);
        await site.RequireWholeAsync(victim: 1);

        Assert.Contains("other controllers are running", (await site.RecoverAsync(1)).Failed().Error);
        await site.ReplaceDiskAsync(1, "--replace");
        Assert.Contains("has no metadata", (await site.RecoverAsync(1)).Failed().Error);
        await site.StartAsync(1);
        await site.RequireWholeAsync(victim: 2);
    }

    [Fact]
    public async Task Lost_majority_is_recovered_after_its_nodes_were_replaced_in_vain()
    {
        Storm.Require();
        await using var site = new RepairSite();
        await site.CreateAsync();
        await site.CutPowerAsync(1, 2, 3);

        await Task.WhenAll(site.ReplaceNodeAsync(2), site.ReplaceNodeAsync(3));
        await Task.WhenAll(Enumerable.Range(1, 3).Select(node => site.Launch(node).SeeAsync("is waiting for an active controller")));
        await site.CutPowerAsync(1, 2, 3);
        Assert.Contains("has no metadata", (await site.RecoverAsync(2)).Failed().Error);

        (await site.RecoverAsync(1)).Succeeded();
        await site.StartAsync(1, 2, 3);
        await site.ResumeRetentionAsync();
        await site.RequireWholeAsync(victim: 1);

        // The log names the voters now, so the lost disk has to give up its vote.
        await site.ReplaceNodeAsync(1);
        await site.StartAsync(1);
        await site.RequireWholeAsync(victim: 2);
    }

    [Fact]
    public async Task Lost_majority_is_recovered_after_its_nodes_have_founded_an_empty_cluster()
    {
        Storm.Require();
        await using var site = new RepairSite();
        await site.CreateAsync();
        await site.CutPowerAsync(1, 2, 3);

        await Task.WhenAll(site.ReplaceDiskAsync(2, ""), site.ReplaceDiskAsync(3, ""));
        await site.StartAsync(2, 3);
        await site.Launch(1).SeeAsync("recover-quorum");
        await site.CutPowerAsync(1, 2, 3);

        (await site.RecoverAsync(1)).Succeeded();
        await Task.WhenAll(site.ReplaceNodeAsync(2), site.ReplaceNodeAsync(3));
        await site.StartAsync(1, 2, 3);
        await site.ResumeRetentionAsync();
        await site.RequireWholeAsync(victim: 1);
    }

    [Fact]
    public async Task Survivor_serves_alone_until_the_lost_nodes_are_replaced()
    {
        Storm.Require();
        await using var site = new RepairSite();
        await site.CreateAsync();
        await site.CutPowerAsync(1, 2, 3);

        (await site.RecoverAsync(1)).Succeeded();
        await site.StartAsync(1);
        await RepairSite.RunAsync("leader-election", $"{site.Admin} --election-type unclean --all-topic-partitions");
        await RepairSite.RunAsync("configs", $"{site.Admin} --alter --broker-defaults --add-config min.insync.replicas=1");
        await site.WriteAsync();
        await site.RequireRecordsAsync();

        await Task.WhenAll(site.ReplaceNodeAsync(2), site.ReplaceNodeAsync(3));
        await site.StartAsync(2, 3);
        await RepairSite.RunAsync("configs", $"{site.Admin} --alter --broker-defaults --add-config min.insync.replicas=2");
        await site.ResumeRetentionAsync();
        await site.RequireWholeAsync(victim: 1);
    }

    [Fact]
    public async Task Backup_is_restored_after_repairs_that_do_not_fit_the_loss_of_all_disks()
    {
        Storm.Require();
        await using var site = new RepairSite();
        await site.CreateAsync(hasBackup: true);
        await site.UntilBackedUpAsync();
        string newId = (await RepairSite.RunAsync("storage", "random-uuid")).Trim();

        // The loss of one node needs no restore.
        await site.CutPowerAsync(1);
        Assert.Contains("needs empty directories", (await site.RestoreAsync(1, newId, "--force")).Failed().Error);
        Directory.Delete(site.DataOf(1), recursive: true);
        Assert.Contains("seems to be running", (await site.RestoreAsync(1, newId, "")).Failed().Error);
        await site.FormatAsync(1, "--replace");
        await site.StartAsync(1);
        await site.RequireRecordsAsync();

        // The operator formats the new disks, and gets an empty cluster with the old id and the old object store.
        await site.CutPowerAsync(1, 2, 3);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(node => site.ReplaceDiskAsync(node, "")));
        Assert.Contains("has no metadata", (await site.RecoverAsync(1)).Failed().Error);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(node => site.Launch(node).SeeAsync("belongs to a cluster with the same id")));
        await site.CutPowerAsync(1, 2, 3);

        // --force saves the wait until the old cluster's last write is old enough.
        for (int node = 1; node <= 3; node++)
        {
            Directory.Delete(site.DataOf(node), recursive: true);
            (await site.RestoreAsync(node, newId, "--force")).Succeeded();
        }

        await RepairSite.RunAsync("cluster", $"set-id {site.Root} --cluster-id {newId}");
        await site.StartAsync(1, 2, 3);
        await site.RequireWholeAsync(victim: 1);
    }

    [Fact]
    public async Task Founder_of_an_empty_cluster_is_replaced_when_the_right_cluster_runs_again()
    {
        Storm.Require();
        await using var site = new RepairSite();
        await site.CreateAsync();
        await site.CutPowerAsync(1, 2, 3);

        // The disk of node 2 is only unmounted.
        string unmounted = Path.Combine(site.Root, "unmounted");
        Directory.Move(site.DataOf(2), unmounted);
        Directory.CreateDirectory(site.DataOf(2));
        await Task.WhenAll(site.ReplaceDiskAsync(2, ""), site.ReplaceDiskAsync(3, ""));
        await site.StartAsync(2, 3);
        await site.CutPowerAsync(2, 3);
        Directory.Delete(site.DataOf(2), recursive: true);
        Directory.Move(unmounted, site.DataOf(2));
        await site.StartAsync(1, 2);
        await site.Launch(3).SeeAsync("Most controllers seem to have lost their disks");
        await site.CutPowerAsync(3);

        Directory.Move(Path.Combine(site.DataOf(3), "__cluster_metadata-0"), Path.Combine(site.Root, "other-history"));
        await site.FormatAsync(3, "--replace");
        await site.StartAsync(3);
        await site.RequireWholeAsync(victim: 1);
    }
}
