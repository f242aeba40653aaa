using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Copying;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class CopyTests
{
    [Fact]
    public async Task A_copy_is_marked_with_its_age_and_its_hold_and_one_that_has_ended_is_not()
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync("copied", 1, (MirrorSetting.Key, "copying:old/new"));
        await site.Cluster.CreateTopicAsync("moved", 1, (MirrorSetting.Key, MirrorSetting.Ended));
        var unknown = (await site.CallAsync("GET topic?topic=copied"))["copy"]!;
        Assert.Null(unknown["ageMs"]);

        long since = TimeProvider.System.GetUtcNow().AddHours(-1).ToUnixTimeMilliseconds();
        var commits = (await site.Cluster.Admin.DescribeTopicsAsync(["copied", "moved"])).EnsureSuccess().ToDictionary(
            static topic => new TopicPartition(topic.Key, 0),
            topic => new OffsetAndMetadata(0, $"{new MirrorProgress(topic.Value.Id, 0, since) { WasComplete = true, LastingHold = "It differs." }}"));
        (await site.Cluster.Admin.AlterConsumerGroupOffsetsAsync(MirrorProgress.Group, commits)).EnsureSuccess();

        await site.UntilAsync("GET topics", static list => list["copies"]!.AsArray().Count > 0);
        var copy = Assert.Single((await site.CallAsync("GET topics"))["copies"]!.AsArray())!;
        Assert.Equal(("copied", "It differs.", false), ((string?)copy["topic"], (string?)copy["hold"], (bool?)copy["isFirstCopy"]));
        Assert.InRange((long)(await site.CallAsync("GET topic?topic=copied"))["copy"]!["ageMs"]!, 3_600_000, 7_200_000);
        Assert.Null((await site.CallAsync("GET topic?topic=moved"))["copy"]);
    }

    [Theory]
    [InlineData("copying:backup/here", true)]
    [InlineData("copying:backup-site/here", false)]
    public async Task A_restore_is_told_from_a_mirror(string setting, bool isRestore)
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync("held", 1, (MirrorSetting.Key, setting));
        Assert.Equal(isRestore, (bool?)(await site.CallAsync("GET topic?topic=held"))["isHeldByRestore"]);
    }
}
