using System.Net;
using Barnabas.Operations.Topics;
using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class DeletionUndoTests
{
    [Fact]
    public async Task With_a_backup_a_deletion_saves_a_point_and_says_how_to_undo_it()
    {
        using var store = new TemporaryDirectory();
        await using var site = await Site.StartAsync(new KafkaClusterOptions
        {
            Configuration = new Dictionary<string, string>
            {
                ["barnabas.remote.storage.url"] = new Uri(store.Path).AbsoluteUri,
                ["remote.log.manager.task.interval.ms"] = "100",
                ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1",
            },
        });
        await site.FillAsync("orders", 1, 3, Shop.Order);

        // The backup begins a moment after the broker.
        await site.UntilAsync(
            "DELETE topic/records?topic=orders", static reply => $"{reply["undo"]}".Contains("A restore point was saved"));

        Assert.Contains("barnabas undo orders", $"{(await site.CallAsync("DELETE topic?topic=orders"))["undo"]}");
    }

    [Fact]
    [Slow]
    public async Task An_earlier_point_does_not_count_as_saved_once_its_store_is_gone()
    {
        using var directory = new TemporaryDirectory();
        string store = Directory.CreateDirectory(Path.Combine(directory.Path, "store")).FullName;
        await using var site = await Site.StartAsync(new KafkaClusterOptions
        {
            Configuration = new Dictionary<string, string>
            {
                ["barnabas.remote.storage.url"] = new Uri(store).AbsoluteUri,
                ["remote.log.manager.task.interval.ms"] = "100",
                ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1",
            },
        });
        await site.FillAsync("idle", 1, 3, Shop.Order);
        await using var admin = site.Cluster.CreateAdmin();
        await site.Cluster.UntilAsync(
            async cancellation => (await RestorePoints.SaveAsync(admin, "idle", TimeSpan.FromSeconds(5), TimeProvider.System, cancellation)).IsSaved,
            "a point has the topic");
        var plan = await site.CallAsync("DELETE topic/plan?topic=idle");
        Directory.Move(store, $"{store}-elsewhere");

        var refusal = await site.CallAsync($"DELETE topic?topic=idle&{PlanTests.Shown(plan)}", null, HttpStatusCode.Conflict);

        Assert.Contains("only if the store still has an earlier one", $"{refusal["plan"]!["warnings"]}");
        var deleted = await site.CallAsync($"DELETE topic?topic=idle&{PlanTests.Shown(refusal["plan"]!)}");
        Assert.StartsWith("No restore point was saved first.", $"{deleted["undo"]}");
    }

    [Fact]
    public async Task Without_a_backup_there_is_no_undo()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync("orders", 1, 3, Shop.Order);

        Assert.Null((await site.CallAsync("DELETE topic/records?topic=orders"))["undo"]);
        Assert.Null((await site.CallAsync("DELETE topic?topic=orders"))["undo"]);
    }
}
