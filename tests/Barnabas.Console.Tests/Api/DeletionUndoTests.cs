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
    public async Task Without_a_backup_there_is_no_undo()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync("orders", 1, 3, Shop.Order);

        Assert.Null((await site.CallAsync("DELETE topic/records?topic=orders"))["undo"]);
        Assert.Null((await site.CallAsync("DELETE topic?topic=orders"))["undo"]);
    }
}
