using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Copying;
using static Barnabas.Tools.Tests.Restoring.UndoBench;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>An undo that is killed, or meets another, at each of its steps.</summary>
[Slow]
public sealed class InterruptedUndoTests
{
    /// <summary>What an earlier release has left if it was killed between deleting the held topic and creating the new one.</summary>
    private const string Deleted = "deleted";

    private static readonly (long, string)[] All = [(0, "a0"), (1, "a1"), (2, "b0"), (3, "b1")];

    public static TheoryData<string, bool> Steps() => new MatrixTheoryData<string, bool>(
        [FrozenUndo.Confirmed, FrozenUndo.Held, FrozenUndo.Saved, Deleted, FrozenUndo.Created, FrozenUndo.Copied], [false, true]);

    [Theory]
    [MemberData(nameof(Steps))]
    public async Task The_same_command_finishes_and_the_first_run_then_harms_nothing(string step, bool wasDeleted)
    {
        await using var site = await MistakeAsync(wasDeleted);
        await using var first = await (step == Deleted ? KillAfterDeletionAsync(site) : FrozenUndo.StartAsync(site, "orders", step));

        await site.NextPointAsync();
        (await site.UndoAsync()).Succeeded();

        Assert.Equal(All, await site.ReadAsync(Orders));
        Assert.Equal(3, await site.CommittedAsync());
        await site.WriteAsync(Orders, "next");
        await site.CommitAsync(5);
        (await first.ThawAsync()).Failed();
        await site.WriteAsync(Orders, "last");
        Assert.Equal([.. All, (4, "next"), (5, "last")], await site.ReadAsync(Orders));
        Assert.Equal(5, await site.CommittedAsync());
        await site.UntilSetAsync("retention.ms", "86400000");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_half_copied_topic_is_continued(bool hasMarkOfEarlierRelease)
    {
        await using var site = await LostCluster.StartAsync(1);
        string[] keys = [.. Enumerable.Range(0, 14).Select(static offset => $"a{offset}")];
        await site.Kafka.CreateTopicAsync("orders", 1);
        await WriteLargeAsync(keys[..7]);
        await site.DeleteOrdersAsync();
        await WriteLargeAsync(keys[7..]);
        await using var killed = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.MostlyCopied);

        // The frozen run may have a round in flight.
        await Wait.UntilAsync(async () => await site.EndAsync(Orders) >= 8);
        Assert.InRange(await site.EndAsync(Orders), 8, 13);
        if (hasMarkOfEarlierRelease)
        {
            RestoreMark mark = RestoreMark.Parse(site.Kafka.Broker.Image.Configurations.OfTopic("orders")[MirrorSetting.Key])!;
            await site.SetAsync(MirrorSetting.Key, $"{mark with { Since = null }}");
            await site.NextPointAsync();
        }

        (await site.UndoAsync()).Succeeded();

        Assert.Equal(keys.Select(static (key, offset) => ((long)offset, key)), await site.ReadAsync(Orders));

        // The copy is written in rounds of 4 MiB.
        async Task WriteLargeAsync(string[] some)
        {
            await using var producer = site.Kafka.CreateProducer<string, string>();
            foreach (string key in some)
            {
                await producer.SendAsync(new("orders", 0, null, key, new string('.', 900_000)));
            }
        }
    }

    [Fact]
    public async Task A_run_that_fails_does_not_release_the_topic_that_another_has_taken()
    {
        await using var site = await MistakeAsync(wasDeleted: false);
        await using var first = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.Held);
        await using var second = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.Held);

        Assert.Contains("Another command has changed orders", (await first.ThawAsync()).Failed().Error);

        (await second.ThawAsync()).Succeeded();
        Assert.Equal(All, await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_topic_that_a_client_creates_just_before_the_undo_follows_the_deleted_one()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1);
        await site.WriteAsync(Orders, "a0", "a1");
        await site.DeleteOrdersAsync();
        await using var undo = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.Previewed);
        await site.WriteAsync(Orders, "b0", "b1");

        Assert.Contains("A client has created orders again", (await undo.ThawAsync()).Succeeded().Error);

        Assert.Equal(All, await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_controller_that_cannot_replace_a_topic_is_refused_before_any_change()
    {
        await using var site = await MistakeAsync(wasDeleted: false);
        site.ImitateOtherController();

        string error = (await site.UndoAsync()).Failed().Error;

        Assert.Contains("The active controller cannot replace a topic", error);
        Assert.DoesNotContain(FrozenUndo.Confirmed, error);
        await site.WriteAsync(Orders, "next");
        Assert.Equal([.. All[2..], (4, "next")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_run_that_stalls_after_its_last_check_does_not_replace_a_released_topic()
    {
        await using var site = await MistakeAsync(wasDeleted: false);
        await using var stalled = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.Saved);
        (await site.UndoAsync("--cancel --yes")).Succeeded();
        await site.WriteAsync(Orders, "next");

        Assert.Contains("Another command has changed orders", (await stalled.ThawAsync()).Failed().Error);

        Assert.Equal([.. All[2..], (4, "next")], await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_producer_waits_for_the_undo_and_its_error_names_it()
    {
        await using var site = await MistakeAsync(wasDeleted: false);
        await using var undo = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.Created);
        await using var patient = site.Kafka.CreateProducer<string, string>();
        await using var hasty = site.Kafka.CreateProducer<string, string>(new ProducerOptions { EnableIdempotence = false, Retries = 0 });
        Task waiting = LostCluster.SendAsync(patient, Orders, "next");

        await Poll.UntilAsync("the refusal", LostCluster.Bound, async () =>
            (await Assert.ThrowsAnyAsync<KafkaException>(() => LostCluster.SendAsync(hasty, Orders, "refused"))).Message.Contains("barnabas undo orders"));

        (await undo.ThawAsync()).Succeeded();
        await waiting;
        Assert.Equal([.. All, (4, "next")], await site.ReadAsync(Orders));
        Assert.NotEqual(0, site.Kafka.Broker.Image.Topics.Find("orders")!.Partitions[0].LeaderEpoch);
    }

    [Fact]
    public async Task Restore_leaves_a_held_topic_to_undo()
    {
        await using var site = await MistakeAsync(wasDeleted: true);
        await using var killed = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.Held);

        var refused = await UndoPageTests.RunAsync(site, "restore --topic orders --yes --config config/server.properties");

        Assert.Contains("Finish the restore with barnabas undo orders", refused.Failed().Error);
        (await site.UndoAsync()).Succeeded();
        Assert.Equal(All, await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task Restore_also_brings_back_the_later_topic_that_a_killed_undo_has_deleted()
    {
        await using var site = await MistakeAsync(wasDeleted: true);
        await using var killed = await KillAfterDeletionAsync(site);

        (await UndoPageTests.RunAsync(site, "restore --topic orders --since start --config config/server.properties")).Succeeded();

        Assert.Equal(All, await site.ReadAsync(Orders));
    }

    [Fact]
    public async Task A_held_topic_is_released_by_cancel_and_a_replaced_one_is_not_deleted()
    {
        await using var site = await MistakeAsync(wasDeleted: false);
        await using var held = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.Held);

        Assert.Contains("takes records again", (await site.UndoAsync("--cancel --yes")).Succeeded().Out);
        await site.WriteAsync(Orders, "next");
        (await held.ThawAsync()).Failed();
        Assert.Equal([.. All[2..], (4, "next")], await site.ReadAsync(Orders));

        await using var filling = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.Created);
        Assert.Contains("orders was not deleted", (await site.UndoAsync("--cancel --yes")).Failed().Error);
        (await filling.ThawAsync()).Succeeded();
        Assert.Equal([.. All, (4, "next")], await site.ReadAsync(Orders));
        Assert.Contains("nothing to cancel", (await site.UndoAsync("--cancel --yes")).Succeeded().Out);
    }

    [Fact]
    public async Task A_copy_under_another_name_is_cancelled_or_finished_as_of_its_point()
    {
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "1000"));
        await site.WriteAsync(Orders, "a0");
        await site.NextPointAsync();
        string flags = $"--topic orders --as copy --at {await UndoPageTests.NextMillisecondAsync()}";
        await site.WriteAsync(Orders, "later");
        await site.NextPointAsync();

        await using var cancelled = await FrozenUndo.StartAsync(site, flags, FrozenUndo.Copied, tool: "restore");
        (await site.UndoAsync("--cancel --yes", "copy")).Succeeded();
        await site.UntilGoneAsync("copy");
        await using var killed = await FrozenUndo.StartAsync(site, flags, FrozenUndo.Created, tool: "restore");
        (await site.UndoAsync("--yes", "copy")).Succeeded();

        Assert.Equal([(0, "a0")], await site.ReadAsync(new TopicPartition("copy", 0)));
    }

    [Theory]
    [InlineData(FrozenUndo.Held)]
    [InlineData(Deleted)]
    [InlineData(FrozenUndo.Created)]
    public async Task What_release_0_7_0_has_left_is_finished(string step)
    {
        await using var site = await MistakeAsync(wasDeleted: false);
        string cluster = (await site.Kafka.Admin.DescribeClusterAsync()).ClusterId!;
        var setting = new MirrorSetting("backup", cluster, site.Kafka.Broker.Image.Topics.Find("orders")!.Id);
        await site.SetAsync(MirrorSetting.Key, $"{setting.AsOriginalIf(true)}");
        if (step != FrozenUndo.Held)
        {
            await site.DeleteOrdersAsync();
        }

        if (step == FrozenUndo.Created)
        {
            await site.Kafka.CreateTopicAsync("orders", 1, (MirrorSetting.Key, $"{setting}"), ("retention.ms", "-1"));
        }

        Assert.Contains("An earlier release began that restore", (await site.UndoAsync()).Succeeded().Out);

        await site.WriteAsync(Orders, "next");
        Assert.Equal([.. All, (4, "next")], await site.ReadAsync(Orders));
        Assert.Equal(3, await site.CommittedAsync());
    }

    private static async Task<FrozenUndo> KillAfterDeletionAsync(LostCluster site)
    {
        FrozenUndo undo = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.Saved);
        await site.DeleteOrdersAsync();
        return undo;
    }

    /// <summary>The records a0 and a1 are lost, either with their topic or alone. The group has read b0.</summary>
    private static async Task<LostCluster> MistakeAsync(bool wasDeleted)
    {
        LostCluster site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1, ("retention.ms", "86400000"));
        await site.WriteAsync(Orders, "a0", "a1");
        if (wasDeleted)
        {
            await site.DeleteOrdersAsync();
        }
        else
        {
            await site.NextPointAsync();
            await site.DeleteRecordsAsync(before: 2);
        }

        await site.WriteAsync(Orders, "b0", "b1");
        await site.CommitAsync(wasDeleted ? 1 : 3);
        return site;
    }
}
